using System.Net;
using System.Text;
using System.Text.Json;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Shared.Text;

namespace Concord.Migration.Comparing;

/// <summary>A question got no usable answer. The message quotes neither the request nor the response.</summary>
internal sealed class NoAnswerException(string message, HttpStatusCode? status = null) : Exception(message)
{
    public HttpStatusCode? Status => status;
}

/// <summary>Sends requests to the old server. It follows no redirect, so credentials reach no other address.</summary>
/// <param name="timeout">For one request with its whole response.</param>
public sealed class OldServerClient(Uri address, TimeSpan timeout) : IDisposable
{
    /// <summary>The server is still in production.</summary>
    internal const int RequestsAtOnce = 4;

    private const int ResponseBytesMax = 32 * 1024 * 1024;

    /// <summary>A dead server must not cost a timeout for each name, nor a wrong password lock its account.</summary>
    private const int FailuresInARowMax = 8;

    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false })
    {
        Timeout = timeout,
        MaxResponseContentBufferSize = ResponseBytesMax,
    };

    private int _failuresInARow;
    private volatile NoAnswerException? _final;

    public Uri Address => address;

    /// <summary>Headers for all requests.</summary>
    internal Dictionary<string, string> Headers { get; } = [];

    public void Dispose() => _http.Dispose();

    internal static string Escape(string text) => Uri.EscapeDataString(text);

    internal static string EscapePath(string path) => string.Join('/', path.Split('/').Select(Escape));

    internal static JsonElement Json(string? body, JsonValueKind kind, params string[] required) =>
        Json(body) is var json && json.At(required).ValueKind == kind ? json : throw Unexpected();

    internal static JsonElement Json(string? body)
    {
        try
        {
            return ForeignJson.Parse("", body ?? "");
        }
        catch (MigrationException)
        {
            throw Unexpected();
        }
    }

    internal static NoAnswerException Unexpected() =>
        new("The answer is not one of this system. Check the address of --compare-with.");

    internal HttpRequestMessage Request(string path) =>
        new(HttpMethod.Get, $"{address.AbsoluteUri.TrimEnd('/')}/{path}");

    internal async Task<string?> GetAsync(string path, CancellationToken stop)
    {
        using var request = Request(path);
        return await SendAsync(request, stop);
    }

    /// <returns>Null for 404.</returns>
    /// <exception cref="NoAnswerException">It failed.</exception>
    internal async Task<string?> SendAsync(HttpRequestMessage request, CancellationToken stop)
    {
        if (_final is { } final)
        {
            throw new NoAnswerException(final.Message, final.Status);
        }

        foreach (var (name, value) in Headers)
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        try
        {
            using var response = await SendOrRepeatAsync(request, stop);
            var status = response.StatusCode;
            if (status is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden)
            {
                var refusal = new NoAnswerException(
                    $"The old server refuses access ({(int)status}). Check the credentials for --compare-with.",
                    status
                );
                throw Headers.Count > 0 ? Counted(refusal) : refusal;
            }

            Interlocked.Exchange(ref _failuresInARow, 0);
            if (response.Headers.Contains("X-Consul-Results-Filtered-By-ACLs"))
            {
                throw new NoAnswerException("The token may not read all keys here.");
            }

            return (int)status switch
            {
                200 => Decode(await response.Content.ReadAsByteArrayAsync(stop), response.Content),
                404 => null,
                >= 300 and < 400 => throw new NoAnswerException("The old server redirects. Name its final address."),
                _ => throw new NoAnswerException($"The old server answers with the status {(int)status}.", status),
            };
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw Counted(new("The old server does not answer in time. See --timeout."));
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded)
        {
            throw new NoAnswerException($"The answer has more than {ResponseBytesMax >> 20} MiB.");
        }
        catch (HttpRequestException e)
        {
            throw Counted(new($"The request to the old server failed ({e.HttpRequestError})."));
        }
    }

    /// <summary>A byte order mark stays, because clients get it too.</summary>
    private static string Decode(byte[] bytes, HttpContent content)
    {
        try
        {
            var text = DocumentBytes.Decode(bytes, "text", content.Headers.ContentType?.CharSet?.Trim('"'));
            return bytes.StartsWith(Encoding.UTF8.Preamble) ? $"\uFEFF{text}" : text;
        }
        catch (DocumentEncodingException)
        {
            throw new NoAnswerException("The answer is not text in its charset, or in UTF-8 if it names none.");
        }
    }

    /// <summary>A server may close a connection just as it is used again. A read can be repeated safely.</summary>
    private async Task<HttpResponseMessage> SendOrRepeatAsync(HttpRequestMessage request, CancellationToken stop)
    {
        try
        {
            return await _http.SendAsync(request, stop);
        }
        catch (HttpRequestException e)
            when (e.HttpRequestError == HttpRequestError.ResponseEnded && request.Method == HttpMethod.Get)
        {
            using var again = new HttpRequestMessage(HttpMethod.Get, request.RequestUri);
            foreach (var (name, values) in request.Headers.NonValidated)
            {
                again.Headers.TryAddWithoutValidation(name, values);
            }

            return await _http.SendAsync(again, stop);
        }
    }

    private NoAnswerException Counted(NoAnswerException failure)
    {
        if (Interlocked.Increment(ref _failuresInARow) >= FailuresInARowMax)
        {
            _final = failure;
        }

        return failure;
    }
}

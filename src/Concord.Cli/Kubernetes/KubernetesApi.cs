using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Concord.Protocol;

namespace Concord.Cli.Kubernetes;

/// <param name="status">Null if the API server did not answer.</param>
internal sealed class KubernetesException(HttpStatusCode? status, string message) : Exception(message)
{
    public HttpStatusCode? Status { get; } = status;
}

/// <summary>Calls to the API server. Each failure is a <see cref="KubernetesException"/>. Thread-safe.</summary>
internal sealed class KubernetesApi : IDisposable
{
    /// <summary>A page is in memory as a whole, and an object with 100 release references has 25 KiB.</summary>
    private const int PageItems = 15;

    private const int WatchSeconds = 300;
    private static readonly TimeSpan CallTime = TimeSpan.FromSeconds(30);

    private readonly HttpClient _http;
    private readonly string? _tokenFile;

    /// <param name="account">A directory with <c>token</c> and <c>ca.crt</c>. Null behind a proxy.</param>
    /// <param name="isDirect">Ignores HTTPS_PROXY, as is always done for this host.</param>
    /// <param name="socket">A Unix socket that takes the place of the server's address.</param>
    public KubernetesApi(Uri server, string? account, bool isDirect = false, string? socket = null)
    {
        var handler = OutgoingHttp.Handler(socket is null ? null : (_, stop) => ConnectAsync(socket, stop));
        handler.UseProxy = !isDirect && !server.IsLoopback;
        handler.EnableMultipleHttp2Connections = true;
        // Without pings, a watch on a dead connection looks like one without changes.
        handler.KeepAlivePingDelay = handler.KeepAlivePingTimeout = TimeSpan.FromSeconds(15);
        if (account is not null)
        {
            _tokenFile = Path.Combine(account, "token");
            var trust = handler.SslOptions.CertificateChainPolicy!;
            trust.TrustMode = X509ChainTrustMode.CustomRootTrust;
            trust.CustomTrustStore.ImportFromPemFile(Path.Combine(account, "ca.crt"));
            var anchors = trust.CustomTrustStore;
            handler.SslOptions.RemoteCertificateValidationCallback = (_, _, chain, errors) =>
                errors == SslPolicyErrors.None
                || (errors == SslPolicyErrors.RemoteCertificateChainErrors && Reaches(chain!, anchors));
        }

        _http = new(handler) { BaseAddress = server, Timeout = CallTime };
        // Kubernetes takes this as the name of the field manager.
        _http.DefaultRequestHeaders.UserAgent.ParseAdd("concord-sync");
    }

    public static string PathOf(string space, string resource, string? group = null) =>
        $"{(group is null ? "api" : $"apis/{group}")}/v1/namespaces/{space}/{resource}";

    public async Task<JsonNode> SendAsync(HttpMethod method, string path, JsonNode? body, CancellationToken stop)
    {
        JsonNode? answer = null;
        await ExchangeAsync(
            method,
            path,
            body,
            CallTime,
            async (stream, limit) => answer = await JsonNode.ParseAsync(stream, cancellationToken: limit),
            stop
        );
        return answer!;
    }

    /// <summary>Deletes this object, and not a successor with the same name.</summary>
    public async Task DeleteAsync(string path, string uid, CancellationToken stop)
    {
        try
        {
            var options = new JsonObject { ["preconditions"] = new JsonObject { ["uid"] = uid } };
            await SendAsync(HttpMethod.Delete, path, options, stop);
        }
        catch (KubernetesException error) when (error.Status is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
        {
            // It is gone already.
        }
    }

    public async IAsyncEnumerable<JsonNode> PagesAsync(string path, [EnumeratorCancellation] CancellationToken stop)
    {
        var next = "";
        do
        {
            var page = await SendAsync(HttpMethod.Get, With(path, $"limit={PageItems}&continue={next}"), null, stop);
            next = Uri.EscapeDataString(page["metadata"].Text("continue"));
            yield return page;
        } while (next.Length > 0);
    }

    /// <summary>Passes on the type and the object of each event, until the server ends the watch.</summary>
    public Task WatchAsync(string path, string version, Action<string, JsonNode> handle, CancellationToken stop) =>
        ExchangeAsync(
            HttpMethod.Get,
            With(path, $"watch=true&allowWatchBookmarks=true&timeoutSeconds={WatchSeconds}&resourceVersion={version}"),
            null,
            TimeSpan.FromSeconds(WatchSeconds) + CallTime,
            async (stream, limit) =>
            {
                using var lines = new StreamReader(stream);
                while (await lines.ReadLineAsync(limit) is { } line)
                {
                    var change = JsonNode.Parse(line)!;
                    var (type, item) = (change.Text("type"), change["object"]!);
                    if (type == "ERROR")
                    {
                        throw new KubernetesException((HttpStatusCode)item.Number("code"), item.Text("message"));
                    }

                    handle(type, item);
                }
            },
            stop
        );

    public void Dispose() => _http.Dispose();

    /// <summary>.NET wants a self-signed root. Kubernetes' own programs trust each certificate of ca.crt.</summary>
    private static bool Reaches(X509Chain chain, X509Certificate2Collection anchors)
    {
        const X509ChainStatusFlags NoRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;
        return chain
            .ChainElements.TakeWhile(static link =>
                link.ChainElementStatus.All(static one => (one.Status & ~NoRoot) == 0)
            )
            .Any(link => anchors.Any(one => one.RawDataMemory.Span.SequenceEqual(link.Certificate.RawDataMemory.Span)));
    }

    private static async ValueTask<Stream> ConnectAsync(string path, CancellationToken stop)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), stop);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static string With(string path, string query) =>
        $"{path}{(path.Contains('?', StringComparison.Ordinal) ? '&' : '?')}{query}";

    private async Task ExchangeAsync(
        HttpMethod method,
        string path,
        JsonNode? body,
        TimeSpan time,
        Func<Stream, CancellationToken, Task> read,
        CancellationToken stop
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(time);
        using var request = new HttpRequestMessage(method, path) { Version = HttpVersion.Version20 };
        var type = method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json";
        request.Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, type);
        try
        {
            if (_tokenFile is not null)
            {
                // The kubelet rotates the file.
                request.Headers.Authorization = new("Bearer", (await File.ReadAllTextAsync(_tokenFile, stop)).Trim());
            }

            using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
            await using var stream = await response.Content.ReadAsStreamAsync(limit.Token);
            if (!response.IsSuccessStatusCode)
            {
                var reason =
                    response.Content.Headers.ContentType?.MediaType == "application/json"
                        ? (await JsonNode.ParseAsync(stream, cancellationToken: limit.Token)).Text("message")
                        : response.ReasonPhrase;
                throw new KubernetesException(
                    response.StatusCode,
                    $"Kubernetes answers {response.StatusCode:D}: {reason}"
                );
            }

            await read(stream, limit.Token);
        }
        catch (Exception error)
            when (error is HttpRequestException or IOException or JsonException or OperationCanceledException)
        {
            stop.ThrowIfCancellationRequested();
            var reason = error.GetBaseException() switch
            {
                _ when error is OperationCanceledException => "It timed out.",
                AuthenticationException => "Its certificate has expired, is for another name, or is not from ca.crt.",
                var cause => cause.Message,
            };
            throw new KubernetesException(null, $"A call to Kubernetes at {_http.BaseAddress} failed. {reason}");
        }
    }
}

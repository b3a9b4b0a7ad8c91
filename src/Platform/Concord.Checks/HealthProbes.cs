using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Concord.Admission;
using Concord.Protocol;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;

namespace Concord.Checks;

/// <summary>Runs single checks. Each one makes a new connection, as a new caller would.</summary>
public sealed class HealthProbes(AdmissionControl admission, CheckTargets targets) : IDisposable
{
    /// <summary>A running check has several copies of its URL. Usual web servers accept less than this.</summary>
    public const int TargetCharactersMax = 18_432;

    /// <summary>A longer chain of redirects is probably a loop.</summary>
    private const int RedirectsMax = 3;

    /// <summary>The limit for the headers of an answer, in KiB.</summary>
    private const int HeadersKilobytesMax = 16;

    /// <summary>The answer of the gRPC health service is one number.</summary>
    private const int GrpcAnswerBytesMax = 1024;

    /// <summary>The limits for reading a body. It does not change the result.</summary>
    private const int BodyBytesMax = 64 << 10;
    private static readonly TimeSpan BodyTimeMax = TimeSpan.FromMilliseconds(250);

    /// <summary>The body of a webhook's answer may hold a refusal, so it is worth a longer wait.</summary>
    private static readonly TimeSpan AnswerTimeMax = TimeSpan.FromSeconds(5);

    /// <summary>With these, the target could read the body of a check as a second request.</summary>
    private static readonly string[] FramingHeaders = ["Content-Length", "Transfer-Encoding", "Connection", "Upgrade"];

    private volatile bool _isDisposed;

    /// <summary>Null: the authorities of the system decide. Tests replace it.</summary>
    internal RemoteCertificateValidationCallback? Trusts { get; init; }

    /// <summary>No check can begin afterwards. Running checks close their connections themselves.</summary>
    public void Dispose() => _isDisposed = true;

    /// <summary>Runs one check. If the target cannot be reached, that is a result and not an exception.</summary>
    public Task<ProbeResult> RunAsync(CheckSpec check, CancellationToken cancellation) =>
        RunAsync(check, ProbeRequest.Get, cancellation);

    /// <inheritdoc cref="RunAsync(CheckSpec, CancellationToken)"/>
    public async Task<ProbeResult> RunAsync(CheckSpec check, ProbeRequest request, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(check);
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        if (check.Target.Length > TargetCharactersMax)
        {
            // A stored check may not have been validated, for example after a direct write of the key.
            return ProbeResult.Critical($"the URL of the check has more than {TargetCharactersMax} characters");
        }

        await using var connections = new CheckConnections(admission, targets);
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeLimit.CancelAfter(check.TimeoutMs);
        try
        {
            return check.Kind switch
            {
                CheckKind.Http => await HttpAsync(connections, new(check.Target), request, timeLimit.Token),
                CheckKind.Tcp => await TcpAsync(connections, check.Target, timeLimit.Token),
                CheckKind.Grpc => await GrpcAsync(connections, check, request, timeLimit.Token),
                _ => throw new ArgumentOutOfRangeException(
                    nameof(check),
                    check.Kind,
                    "This kind of check has no probe."
                ),
            };
        }
        catch (Exception) when (timeLimit.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            return ProbeResult.Critical($"no answer within {check.TimeoutMs} ms");
        }
        catch (Exception error)
            when (error
                    is HttpRequestException
                        or SocketException
                        or IOException
                        or ForbiddenTargetException
                        or RpcException
                        or UriFormatException
                        or ArgumentException
            )
        {
            // A URL can have a host that is not a valid name. Without a result, the instance would keep its state.
            return ProbeResult.Critical(ReasonOf(error));
        }
    }

    /// <summary>Makes any request under the rules of a check, but without redirects.</summary>
    /// <returns>The body is empty if it is too long, too slow or cut off.</returns>
    public async Task<(int Status, string Body)> SendAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        await using var connections = new CheckConnections(admission, targets);
        using var http = new HttpMessageInvoker(Handler(connections));
        using var answer = await http.SendAsync(request, cancellation);
        var body = await LoadBodyAsync(answer.Content, AnswerTimeMax, cancellation)
            ? await answer.Content.ReadAsByteArrayAsync(CancellationToken.None)
            : [];
        return ((int)answer.StatusCode, Encoding.UTF8.GetString(body));
    }

    private SocketsHttpHandler Handler(CheckConnections connections, bool trustsAnyCertificate = false)
    {
        var handler = OutgoingHttp.Handler(
            (to, _) => connections.OpenAsync(to.DnsEndPoint.Host, to.DnsEndPoint.Port),
            resumes: false
        );
#pragma warning disable CA5359 // The registration has asked for it, and only a status is taken from the response.
        handler.SslOptions.RemoteCertificateValidationCallback = trustsAnyCertificate
            ? static (_, _, _, _) => true
            : Trusts;
#pragma warning restore CA5359
        handler.MaxResponseHeadersLength = HeadersKilobytesMax;
        handler.RequestHeaderEncodingSelector = static (_, _) => Encoding.UTF8;

        // The check must show whether a new caller can connect.
        handler.PooledConnectionLifetime = handler.ResponseDrainTimeout = TimeSpan.Zero;
        handler.PlaintextStreamFilter = (context, _) =>
        {
            connections.EndHandshake();
            return ValueTask.FromResult(context.PlaintextStream);
        };
        return handler;
    }

    /// <summary>Many programs log an error if their client leaves before it has read the answer.</summary>
    private static async Task<bool> LoadBodyAsync(HttpContent body, TimeSpan limit, CancellationToken cancellation)
    {
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeLimit.CancelAfter(limit);
        try
        {
            await body.LoadIntoBufferAsync(BodyBytesMax, timeLimit.Token);
            return true;
        }
        catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException)
        {
            // The body is too long, too slow or cut off. Only the status counts.
            return false;
        }
    }

    private static HttpRequestMessage Message(Uri url, ProbeRequest request)
    {
        var message = new HttpRequestMessage(new(request.Method), url);
        message.Content = request.Body.Length > 0 ? new ByteArrayContent(Encoding.UTF8.GetBytes(request.Body)) : null;
        foreach (var (name, value) in request.Headers)
        {
            // .NET keeps headers such as Content-Type with the body.
            if (
                !FramingHeaders.Contains(name, StringComparer.OrdinalIgnoreCase)
                && !message.Headers.TryAddWithoutValidation(name, value)
            )
            {
                (message.Content ??= new ByteArrayContent([])).Headers.TryAddWithoutValidation(name, value);
            }
        }

        if (!message.Headers.NonValidated.Contains("User-Agent"))
        {
            message.Headers.UserAgent.ParseAdd("concord-health-check");
        }

        return message;
    }

    private static bool IsSameAddress(Uri one, Uri other) =>
        (one.Scheme, one.Host, one.Port) == (other.Scheme, other.Host, other.Port);

    private async Task<ProbeResult> HttpAsync(
        CheckConnections connections,
        Uri url,
        ProbeRequest sent,
        CancellationToken cancellation
    )
    {
        using var http = new HttpMessageInvoker(Handler(connections, sent.TrustsAnyCertificate));
        for (var redirects = 0; ; redirects++)
        {
            using var request = Message(url, sent);
            using var answer = await http.SendAsync(request, cancellation);
            await LoadBodyAsync(answer.Content, BodyTimeMax, cancellation);
            var status = (int)answer.StatusCode;
            if (status is >= 200 and < 300)
            {
                return ProbeResult.Passing;
            }

            if (answer.StatusCode == HttpStatusCode.TooManyRequests)
            {
                return new(CheckState.Warning, "HTTP 429: the instance is overloaded");
            }

            if (status is not (301 or 302 or 303 or 307 or 308) || answer.Headers.Location is not { } location)
            {
                return ProbeResult.Critical($"HTTP {status}");
            }

            if (!Uri.TryCreate(url, location, out var next))
            {
                return ProbeResult.Critical($"HTTP {status}: a redirect to an address that is not valid");
            }

            var isSameAddress = IsSameAddress(url, next);
            if (!isSameAddress && (!targets.AllowsRedirectTo(next) || next.Scheme is not ("http" or "https")))
            {
                return ProbeResult.Critical(
                    $"HTTP {status}: a redirect to {next.IdnHost}, which --check-redirect-hosts does not name"
                );
            }

            if (redirects == RedirectsMax)
            {
                return ProbeResult.Critical($"more than {RedirectsMax} redirects");
            }

            // Another address gets no credentials. Only 307 and 308 ask for the same method again.
            sent =
                !isSameAddress ? ProbeRequest.Get
                : status is 307 or 308 || sent.Method == "HEAD" ? sent
                : sent with { Method = "GET", Body = "" };
            url = next;
        }
    }

    private static async Task<ProbeResult> TcpAsync(
        CheckConnections connections,
        string target,
        CancellationToken cancellation
    )
    {
        var address = new Uri($"tcp://{target}");
        await connections.ConnectAsync(address.DnsSafeHost, address.Port).WaitAsync(cancellation);
        return ProbeResult.Passing;
    }

    private async Task<ProbeResult> GrpcAsync(
        CheckConnections connections,
        CheckSpec check,
        ProbeRequest request,
        CancellationToken cancellation
    )
    {
        using var channel = GrpcChannel.ForAddress(
            new Uri(check.Target),
            new GrpcChannelOptions
            {
                HttpHandler = Handler(connections, request.TrustsAnyCertificate),
                DisposeHttpClient = true,
                MaxReceiveMessageSize = GrpcAnswerBytesMax,
            }
        );
        var answer = await new Health.HealthClient(channel).CheckAsync(
            new HealthCheckRequest { Service = check.GrpcService },
            cancellationToken: cancellation
        );
        return answer.Status == HealthCheckResponse.Types.ServingStatus.Serving
            ? ProbeResult.Passing
            : ProbeResult.Critical($"it says {answer.Status}");
    }

    private static string ReasonOf(Exception error)
    {
        var cause = error is RpcException { Status.DebugException: { } inner }
            ? inner.GetBaseException()
            : error.GetBaseException();
        return cause switch
        {
            RpcException status => $"gRPC status {status.StatusCode}",

            // These messages would contain the line or the header that could not be read.
            HttpIOException { HttpRequestError: HttpRequestError.InvalidResponse }
            or HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse } => "the answer is not HTTP",
            InvalidOperationException when error is RpcException => "the answer is not gRPC",
            _ => string.Concat(cause.Message.Select(static one => char.IsControl(one) ? ' ' : one)),
        };
    }
}

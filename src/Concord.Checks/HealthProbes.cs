using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;

namespace Concord.Checks;

/// <summary>Runs single checks. Each one makes a new connection, as a new caller would.</summary>
public sealed class HealthProbes(CheckTargets targets) : IDisposable
{
    /// <summary>A longer chain of redirects is probably a loop.</summary>
    private const int RedirectsMax = 3;

    /// <summary>The limit for the headers of an answer, in KiB. The body is not read.</summary>
    private const int HeadersKilobytesMax = 16;

    /// <summary>The answer of the gRPC health service is one number.</summary>
    private const int GrpcAnswerBytesMax = 1024;

    private readonly HttpMessageInvoker _http = new(Handler(targets));

    public void Dispose() => _http.Dispose();

    /// <summary>Runs one check. If the target cannot be reached, that is a result and not an exception.</summary>
    public async Task<ProbeResult> RunAsync(CheckSpec check, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(check);
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeLimit.CancelAfter(check.TimeoutMs);
        try
        {
            return check.Kind switch
            {
                CheckKind.Http => await HttpAsync(new(check.Target), timeLimit.Token),
                CheckKind.Tcp => await TcpAsync(check.Target, timeLimit.Token),
                CheckKind.Grpc => await GrpcAsync(new(check.Target), check.GrpcService, timeLimit.Token),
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
            )
        {
            return ProbeResult.Critical(ReasonOf(error));
        }
    }

    private static SocketsHttpHandler Handler(CheckTargets targets) =>
        new()
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = false,
            MaxResponseHeadersLength = HeadersKilobytesMax,

            // The check must show whether a new caller can connect.
            PooledConnectionLifetime = TimeSpan.Zero,
            ConnectCallback = async (context, cancellation) =>
                new NetworkStream(
                    await targets.ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, cancellation),
                    ownsSocket: true
                ),
        };

    private async Task<ProbeResult> HttpAsync(Uri url, CancellationToken cancellation)
    {
        for (var redirects = 0; ; redirects++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, url);
            request.Headers.UserAgent.ParseAdd("concord-health-check");
            using var answer = await _http.SendAsync(request, cancellation);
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

            if (!targets.AllowsRedirectTo(next) || next.Scheme is not ("http" or "https"))
            {
                return ProbeResult.Critical(
                    $"HTTP {status}: a redirect to {next.IdnHost}, which --check-redirect-hosts does not name"
                );
            }

            if (redirects == RedirectsMax)
            {
                return ProbeResult.Critical($"more than {RedirectsMax} redirects");
            }

            url = next;
        }
    }

    private async Task<ProbeResult> TcpAsync(string target, CancellationToken cancellation)
    {
        var address = new Uri($"tcp://{target}");
        using var socket = await targets.ConnectAsync(address.DnsSafeHost, address.Port, cancellation);
        return ProbeResult.Passing;
    }

    private async Task<ProbeResult> GrpcAsync(Uri url, string service, CancellationToken cancellation)
    {
        using var channel = GrpcChannel.ForAddress(
            url,
            new GrpcChannelOptions
            {
                HttpHandler = Handler(targets),
                DisposeHttpClient = true,
                MaxReceiveMessageSize = GrpcAnswerBytesMax,
            }
        );
        var answer = await new Health.HealthClient(channel).CheckAsync(
            new HealthCheckRequest { Service = service },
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
        var text = cause switch
        {
            RpcException status => $"gRPC status {status.StatusCode}",

            // The message of .NET would contain the line that it could not read.
            HttpIOException { HttpRequestError: HttpRequestError.InvalidResponse }
            or HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse } => "the answer is not HTTP",
            _ => string.Concat(cause.Message.Select(static one => char.IsControl(one) ? ' ' : one)),
        };
        return text.Length <= ProbeResult.ReasonCharactersMax ? text : text[..ProbeResult.ReasonCharactersMax];
    }
}

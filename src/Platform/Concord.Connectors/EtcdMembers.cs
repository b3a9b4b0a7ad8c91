using Concord.Protocol.Etcd;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;

namespace Concord.Connectors;

/// <summary>
/// The members of an etcd. Calls go to the one that has answered last, and after a failure to the next one. It signs in
/// if the address has a user.
/// </summary>
/// <param name="timeLimit">The timeout for one call.</param>
/// <param name="mirrorLimit">The limit for the answers to a mirror. Null for an engine.</param>
internal sealed class EtcdMembers(EtcdAddress address, TimeSpan timeLimit, ReadLimit? mirrorLimit) : IDisposable
{
    /// <summary>
    /// A member is pinged after it was silent for this many timeouts, and has one to answer. Otherwise a dead
    /// connection would stay in use, and keep each call that it could not send. etcd wants 5 seconds between pings.
    /// </summary>
    private const int SilentTimeLimits = 2;

    /// <summary>The longest answer that a server asks of its engine has a few hundred fields.</summary>
    private const int EngineAnswerFieldsMax = 50_000;

    private readonly AnswerParser _answers = mirrorLimit is null
        ? new CountedAnswers(EngineAnswerFieldsMax)
        : new EtcdAnswers(mirrorLimit.Settings);

    /// <summary>There is one channel for each member. A channel connects when it is first used.</summary>
    private readonly GrpcChannel[] _channels =
    [
        .. address.Urls.Select(url =>
            GrpcChannel.ForAddress(
                url,
                new()
                {
                    MaxReceiveMessageSize = mirrorLimit?.Bytes ?? ReadLimit.EngineBytes,
                    // Like the client, it ignores the host's web proxy, which cannot pass HTTP/2 without TLS.
                    HttpHandler = new SocketsHttpHandler
                    {
                        UseProxy = false,
                        // A redirect would take the password and the settings to a host that nobody has allowed.
                        AllowAutoRedirect = false,
                        SslOptions = StoreSocket.TlsOptions(),
                        EnableMultipleHttp2Connections = true,
                        // Many small mirrors read at once, and what arrives is kept before its length is checked.
                        InitialHttp2StreamWindowSize = mirrorLimit is null
                            ? StoreSocket.WindowBytes
                            : Math.Clamp(mirrorLimit.Bytes / 4, ushort.MaxValue, StoreSocket.WindowBytes),
                        ConnectTimeout = 2 * timeLimit,
                        // With this callback, gRPC does not pause between attempts. The callers do that.
                        ConnectCallback = (to, stop) => StoreSocket.ConnectAsync(to.DnsEndPoint, timeLimit, stop),
                        KeepAlivePingDelay = timeLimit * SilentTimeLimits,
                        KeepAlivePingTimeout = timeLimit,
                        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
                    },
                    DisposeHttpClient = true,
                }
            )
        ),
    ];

    /// <summary>The member that has answered last, or the next one to try.</summary>
    private volatile int _member;
    private volatile Metadata? _headers;

    /// <param name="isRead">The call may be repeated, so it goes to the next member if one does not answer. Only the
    /// caller can find out whether an unanswered write was applied.</param>
    /// <param name="callLimit">Replaces the usual timeout.</param>
    /// <exception cref="RpcException">No member has answered, or one refuses.</exception>
    /// <exception cref="OperationCanceledException">The caller does not wait any longer.</exception>
    public async Task<T> RunAsync<T>(
        Func<KV.KVClient, CallOptions, Task<T>> call,
        bool isRead,
        CancellationToken cancellation,
        TimeSpan? callLimit = null
    )
    {
        var limit = callLimit ?? timeLimit;
        var failures = 0;
        while (true)
        {
            var member = _member;
            var calls = _channels[member].Intercept(_answers);
            var headers = _headers;
            var isSignedInBefore = headers is not null;
            try
            {
                var deadline = DateTime.UtcNow + (isRead ? limit / _channels.Length : limit);
                if (address.User.Length > 0 && headers is null)
                {
                    var token = await new Auth.AuthClient(calls).AuthenticateAsync(
                        new() { Name = address.User, Password = address.Password },
                        deadline: deadline,
                        cancellationToken: cancellation
                    );
                    _headers = headers = new() { { EtcdHeaders.Token, token.Token } };
                }

                return await call(new(calls), new(headers, deadline, cancellation)).ConfigureAwait(false);
            }
            catch (RpcException error)
            {
                _headers = null;
                var isAway = IsAway(error.Status) || cancellation.IsCancellationRequested;
                if (isAway)
                {
                    // Also move on from a member that hangs. Otherwise the other members would never be used.
                    _member = (member + 1) % _channels.Length;
                }

                cancellation.ThrowIfCancellationRequested();

                // A call that was refused because of its token has changed nothing, so it is repeated with a new token.
                if (
                    !(isSignedInBefore && IsTokenOver(error.Status))
                    && !(isAway && isRead && ++failures < _channels.Length)
                )
                {
                    throw;
                }
            }
        }
    }

    public void Dispose()
    {
        foreach (var channel in _channels)
        {
            channel.Dispose();
        }
    }

    /// <summary>
    /// Tokens become invalid after some minutes, when the server's process ends, and when users change.
    /// </summary>
    private static bool IsTokenOver(Status status) =>
        status.StatusCode == StatusCode.Unauthenticated
        || status.Detail.Contains("revision of auth store is old", StringComparison.Ordinal);

    /// <summary>True if this member is unavailable, so that another member may answer.</summary>
    private static bool IsAway(Status status) =>
        status.StatusCode is StatusCode.DeadlineExceeded or StatusCode.Unavailable || status.DebugException is not null;
}

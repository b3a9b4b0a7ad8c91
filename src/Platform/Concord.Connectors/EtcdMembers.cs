using Concord.Protocol.Etcd;
using Grpc.Core;

namespace Concord.Connectors;

/// <summary>
/// The members of an etcd. Calls go to the one that has answered last, and after a failure to the next one. It signs in
/// if the address has a user.
/// </summary>
/// <param name="timeLimit">The timeout for one call.</param>
/// <param name="mirrorLimit">The limit for the answers to a mirror. Null for an engine.</param>
internal sealed class EtcdMembers(EtcdAddress address, TimeSpan timeLimit, ReadLimit? mirrorLimit) : IDisposable
{
    /// <summary>There is one channel for each member. A channel connects when it is first used.</summary>
    private readonly EtcdChannel[] _channels =
    [
        .. address.Servers.Select(server => new EtcdChannel(address, server, timeLimit, mirrorLimit)),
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
            var calls = _channels[member].Grpc;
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
                    if (isAway && _channels[member].TlsFailure is { } tls)
                    {
                        throw new RpcException(new(StatusCode.Unavailable, tls.Message, tls));
                    }

                    throw;
                }
            }
        }
    }

    /// <summary>The failure of TLS that gRPC has wrapped, if there is one.</summary>
    public static MirrorException? TlsFailure(Exception? error) =>
        error is null ? null : error as MirrorException ?? TlsFailure(error.InnerException);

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

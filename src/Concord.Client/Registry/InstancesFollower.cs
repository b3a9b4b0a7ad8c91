using Concord.Client.Connection;
using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Registry;

/// <summary>
/// One watch of instances, in the messages of the protocol. It knows the revision that it has reached, and continues
/// from there at another server. Only one reader may use it.
/// </summary>
/// <param name="headers">The headers of each stream.</param>
internal sealed class InstancesFollower(FailoverInvoker invoker, V1.InstanceFilter filter, Metadata headers)
    : ReconnectingStream<V1.WatchServicesResponse>(invoker)
{
    private long _revision;

    /// <summary>
    /// The fingerprint of the view at that revision. A server with another history notices the difference.
    /// </summary>
    private ulong _view;

    /// <summary>Continues from a view that the reader has already. To be called before the first read.</summary>
    public void ContinueFrom(V1.ListServiceInstancesResponse known) =>
        (_revision, _view) = (known.Revision, known.View);

    /// <summary>
    /// Returns the next message, or reports that the connection is lost. In that case, the next call continues at
    /// another server.
    /// </summary>
    /// <exception cref="ConcordException">The servers refuse the watch.</exception>
    public async Task<(V1.WatchServicesResponse? Message, ServiceWatchEvent.Interrupted? Interrupted)> NextAsync(
        CancellationToken cancellationToken
    )
    {
        var (message, lost) = await ReadAsync(cancellationToken).ConfigureAwait(false);
        if (lost is not null)
        {
            return lost.IsFinal
                ? throw lost.Reason
                : (null, new(lost.Reason, lost.Wait) { HaveAllFailed = lost.HaveAllFailed });
        }

        Note(message!);
        return (message, null);
    }

    protected override OpenStream Open(StreamAttempt visit, CancellationTokenSource end, CancellationToken stop)
    {
        var request = new V1.WatchServicesRequest
        {
            Filter = filter,
            KnownRevision = _revision,
            KnownView = _view,
        };
        var options = new CallOptions([.. FailoverInvoker.RequireLeader, .. headers], cancellationToken: end.Token);
        var call = new V1.Registry.RegistryClient(Invoker.At(visit.At)).Watch(request, options);
        return new(call.ResponseStream, call, Task.CompletedTask);
    }

    /// <summary>Remembers the state from which the next stream must continue.</summary>
    private void Note(V1.WatchServicesResponse message) =>
        (_revision, _view) = message.EventCase switch
        {
            V1.WatchServicesResponse.EventOneofCase.Full => (message.Full.Revision, message.Full.View),
            V1.WatchServicesResponse.EventOneofCase.Delta => (message.Delta.Revision, message.Delta.View),
            V1.WatchServicesResponse.EventOneofCase.Heartbeat when _revision > 0 => (
                Math.Max(_revision, message.Heartbeat.Revision),
                _view
            ),
            _ => (_revision, _view),
        };
}

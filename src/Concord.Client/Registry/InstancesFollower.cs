using Concord.Client.Connection;
using Google.Protobuf;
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
    /// <summary>A shorter message is parsed without a question.</summary>
    private const int ShortBytes = 16 << 10;

    /// <summary>A channel keeps each method object that it has seen, so all followers use the same one.</summary>
    private static readonly Method<V1.WatchServicesRequest, V1.WatchServicesResponse> Admitting = new(
        MethodType.ServerStreaming,
        V1.Registry.Descriptor.FullName,
        nameof(V1.Registry.RegistryClient.Watch),
        Marshallers.Create(static request => request.ToByteArray(), V1.WatchServicesRequest.Parser.ParseFrom),
        Marshallers.Create(static response => response.ToByteArray(), Parse)
    );

    /// <summary><see cref="Admits"/> of the follower that is reading.</summary>
    private static readonly AsyncLocal<Func<byte[], bool>?> Reader = new();

    private long _revision;

    /// <summary>
    /// The fingerprint of the view at that revision. A server with another history notices the difference.
    /// </summary>
    private ulong _view;

    /// <summary>Decides whether a long message may be parsed. If not, the watch ends. Null admits all.</summary>
    public Func<byte[], bool>? Admits { get; init; }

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
        Reader.Value = Admits;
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
        var server = Invoker.At(visit.At);
        var call = Admits is null
            ? new V1.Registry.RegistryClient(server).Watch(request, options)
            : server.AsyncServerStreamingCall(Admitting, null, options, request);
        return new(call.ResponseStream, call, Task.CompletedTask);
    }

    private static V1.WatchServicesResponse Parse(byte[] message) =>
        message.Length <= ShortBytes || Reader.Value!(message)
            ? V1.WatchServicesResponse.Parser.ParseFrom(message)
            : throw new RpcException(new(StatusCode.ResourceExhausted, $"{CallErrors.TooLong} the memory."));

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

using Concord.Http.Calls;
using Concord.Http.Http2;
using Concord.Protocol.Etcd;
using Grpc.Core;

namespace Concord.Api.Etcd;

/// <summary>The Watch service of etcd. Each stream has one session with any number of watches.</summary>
internal sealed class WatchService(
    EtcdStore store,
    CallerAuthenticator callers,
    EtcdStreams streams,
    WatchBacklogs backlogs
) : Protocol.Etcd.Watch.WatchBase
{
    public override async Task Watch(
        IAsyncStreamReader<WatchRequest> requestStream,
        IServerStreamWriter<WatchResponse> responseStream,
        ServerCallContext context
    )
    {
        store.CheckLeader(context);
        await streams.RunAsync(context, ServeAsync).ConfigureAwait(false);

        // The store refuses a new stream while it stops. The client gets that error like any other of its stream.
        async Task ServeAsync(CancellationTokenSource ending)
        {
            var http = context.GetHttpContext();
            using var stream = store.Raw.Watches.OpenStream();
            var share = http.Features.Get<RequestMemory>();
            stream.TakeTurn = cancellation => streams.YieldAsync(share?.Address ?? "", cancellation);
            var session = new WatchSession(store, stream, backlogs, DirectBody.For(http), share, () =>
                callers.IdentifyAsync(http)
            );
            await session.RunAsync(requestStream, ending).ConfigureAwait(false);
        }
    }
}

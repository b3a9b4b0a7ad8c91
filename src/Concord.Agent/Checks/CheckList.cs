using Concord.Agent.Forwarding;
using Concord.Client.Connection;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Agent.Checks;

/// <summary>The instances that the servers leave to this agent: the whole list first, then changes.</summary>
internal sealed class CheckList(Upstream upstream) : ReconnectingStream<WatchChecksResponse>(upstream.Servers)
{
    /// <summary>While no server sends the list, the servers run the checks after ten seconds.</summary>
    protected override TimeSpan PauseMax => TimeSpan.FromSeconds(5);

    /// <summary>
    /// The next list or change, put together if it comes in several messages; or how the stream was lost.
    /// </summary>
    public async Task<(WatchChecksResponse? News, LostStream? Lost)> NextAsync(CancellationToken stop)
    {
        WatchChecksResponse? begun = null;
        while (true)
        {
            var (message, lost) = await ReadAsync(stop);
            if (message is null)
            {
                return (null, lost);
            }

            begun = Joined(begun, message);
            if (!begun.More)
            {
                return (begun, null);
            }
        }
    }

    protected override OpenStream Open(EndpointVisit visit, CancellationTokenSource end, CancellationToken stop)
    {
        var call = new Registry.RegistryClient(Invoker.At(visit.At)).WatchChecks(
            new(),
            new CallOptions([.. FailoverInvoker.RequireLeader, .. upstream.Headers], cancellationToken: end.Token)
        );
        return new(call.ResponseStream, call, Task.CompletedTask);
    }

    private static WatchChecksResponse Joined(WatchChecksResponse? begun, WatchChecksResponse next)
    {
        if (begun is null)
        {
            return next;
        }

        begun.Set.Add(next.Set);
        begun.Removed.Add(next.Removed);
        begun.More = next.More;
        return begun;
    }
}

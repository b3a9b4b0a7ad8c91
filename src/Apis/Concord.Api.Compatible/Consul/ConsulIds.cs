using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Views;

namespace Concord.Api.Compatible.Consul;

/// <summary>
/// Heartbeats and deregistrations name no service, and may reach any member. This index finds their instances without a
/// scan of the registry for each. It is only a hint: each hit is read from the store, and a miss rebuilds the index.
/// </summary>
internal sealed class ConsulIds
{
    private static readonly InstanceQuery All = InstanceQuery.From("", "", [], "", "", [], healthy: false, "");

    private volatile Index _index = Index.Of(0, []);

    /// <summary>The instance on the node that has this service id or check id. Null if there is none.</summary>
    /// <remarks>Other nodes never count, because their replicas may have the same id.</remarks>
    public async Task<ConsulInstance?> FindAsync(RegistryStore caller, string node, string id)
    {
        var cancellation = caller.Context!.Cancellation;
        await caller.ReadAsync(cancellation);
        return OnNode(_index) ?? OnNode(await RefreshAsync(caller, cancellation));

        ConsulInstance? OnNode(Index hints) =>
            Read(caller, hints.ByNode[node].Where(one => one.ServiceId == id || one.CheckId == id))
                .Where(one => one.Service.ID == id || one.CheckId == id)
                .MaxBy(static one => one.Instance.Record.Generation);
    }

    /// <summary>The instances that were registered from this address.</summary>
    public async Task<IEnumerable<ConsulInstance>> OnNodeAsync(RegistryStore caller, string node)
    {
        var cancellation = caller.Context!.Cancellation;
        await caller.ReadToServeAsync(cancellation);
        return Read(caller, (await RefreshAsync(caller, cancellation)).ByNode[node]);
    }

    private static IEnumerable<ConsulInstance> Read(RegistryStore caller, IEnumerable<Entry> entries)
    {
        var state = caller.State();
        return ConsulInstance.AllOf(
            entries
                .Select(one => state.Instance(one.Service, one.Id))
                .OfType<RegistryInstance>()
                .Where(state.Rights.MayKnow)
        );
    }

    private ValueTask<Index> RefreshAsync(RegistryStore caller, CancellationToken cancellation)
    {
        return caller.Lists.RunAsync(caller, caller.State(), All, Rebuild, cancellation);

        Index Rebuild(RegistryState state) =>
            _index is var index && index.Revision == state.Revision
                ? index
                : _index = Index.Of(state.Revision, state.InstancesFor(All));
    }

    private sealed record Entry(string Service, string Id, string ServiceId, string CheckId);

    private sealed record Index(long Revision, ILookup<string, Entry> ByNode)
    {
        public static Index Of(long revision, IEnumerable<RegistryInstance> instances) =>
            new(
                revision,
                ConsulInstance
                    .AllOf(instances.Where(static one => one.Record.Source?.Api == ConsulSource.Api))
                    .ToLookup(
                        static one => one.Source.Node,
                        static one => new Entry(one.Instance.Service, one.Instance.Id, one.Service.ID, one.CheckId)
                    )
            );
    }
}

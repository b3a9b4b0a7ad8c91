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
    /// <param name="anywhere">
    /// If the node has none, the only instance of another node counts too. A load balancer has several addresses.
    /// </param>
    public async Task<ConsulInstance?> FindAsync(RegistryStore caller, string node, string id, bool anywhere)
    {
        var cancellation = caller.Context!.Cancellation;
        await caller.ReadAsync(cancellation);
        if (OnNode(_index) is { } known)
        {
            return known;
        }

        var index = await RefreshAsync(caller, cancellation);
        return OnNode(index) ?? (anywhere && Read(caller, index.ById[id]).Take(2).ToList() is [var only] ? only : null);

        ConsulInstance? OnNode(Index hints) =>
            Read(caller, hints.ById[id].Where(one => one.Node == node))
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

    private sealed record Entry(string Service, string Id, string Node, string[] ConsulIds);

    private sealed record Index(long Revision, ILookup<string, Entry> ById, ILookup<string, Entry> ByNode)
    {
        public static Index Of(long revision, IEnumerable<RegistryInstance> instances)
        {
            var entries = ConsulInstance
                .AllOf(instances.Where(static one => one.Record.Source?.Api == ConsulSource.Api))
                .Select(static one => new Entry(
                    one.Instance.Service,
                    one.Instance.Id,
                    one.Source.Node,
                    [one.Service.ID, one.CheckId]
                ))
                .ToList();
            return new(
                revision,
                entries
                    .SelectMany(static one => one.ConsulIds.Distinct(), static (entry, id) => (entry, id))
                    .ToLookup(static one => one.id, static one => one.entry),
                entries.ToLookup(static one => one.Node)
            );
        }
    }
}

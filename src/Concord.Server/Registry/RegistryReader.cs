using Concord.Server.Calls;
using Concord.Server.Configs.Model;
using Concord.Server.Registry.Model;
using Concord.Server.Registry.Views;
using Concord.Store;

namespace Concord.Server.Registry;

/// <summary>Reads the registry with the permissions of one caller.</summary>
internal sealed class RegistryReader(RegistryStore store)
{
    /// <summary>The objects that an answer has for an instance. It shares the texts with the record.</summary>
    private const long InstanceBytes = 512;

    /// <summary>The same for each endpoint and each entry of the metadata.</summary>
    private const long EntryBytes = 100;

    /// <summary>The same for a service.</summary>
    private const long ServiceBytes = 256;

    /// <summary>The same for each tag of a service, which has those of all its instances.</summary>
    private const long TagBytes = 16;

    /// <summary>
    /// Lists the services whose names begin with a prefix. If a tag is given, a service must have an instance with that
    /// tag. Also returns where the page ends.
    /// </summary>
    public async Task<(IReadOnlyList<ServiceView> Services, string Next, long Revision)> ServicesAsync(
        string prefix,
        string tag,
        Page page,
        CancellationToken cancellation
    )
    {
        var query = InstanceQuery.From("", prefix, tag.Length == 0 ? [] : [tag], "", "", [], healthy: false, "");
        var state = await store.ReadToServeAsync(cancellation);
        var (services, next) = page.Of(ResolvedInstances.ServicesOf(state, query), static one => one.Name);
        return TryHold(BytesOf(services))
            ? (services, next, state.Revision)
            : throw new StoreException(
                StoreFailure.TooManyRequests,
                $"{CallGate.Message} A list of fewer than {services.Count} services needs less."
            );
    }

    /// <summary>The zones that have instances, and every zone that is out of service.</summary>
    public async Task<IReadOnlyList<ZoneView>> ZonesAsync(string prefix, CancellationToken cancellation)
    {
        var state = await store.ReadToServeAsync(cancellation);
        return ZoneView.Of(state.InstancesFrom(prefix).Where(one => state.Rights.MaySee(one.Service)), state.ZonesOut);
    }

    public async Task<ResolvedInstances> InstancesAsync(InstanceQuery query, CancellationToken cancellation) =>
        (await InstancesAsync(query, Page.All, cancellation)).Found;

    /// <summary>One page of the instances, and where it ends.</summary>
    public async Task<(ResolvedInstances Found, string Next)> InstancesAsync(
        InstanceQuery query,
        Page page,
        CancellationToken cancellation
    ) => Resolve(await store.ReadToServeAsync(cancellation), query, page);

    public async Task<RegistryInstance> InstanceAsync(string service, string id, CancellationToken cancellation)
    {
        var state = await store.ReadToServeAsync(cancellation);
        state.Rights.RequireSee(service);
        return state.Instance(service, id) ?? throw Planning.RegistryPlanner.Unknown(state, service, id);
    }

    private (ResolvedInstances Found, string Next) Resolve(RegistryState state, InstanceQuery query, Page page)
    {
        if (query.Service.Length > 0)
        {
            state.Rights.RequireSee(query.Service);
        }

        // The answer counts before it is made, because a few long ones at the same time could use up the memory.
        var (found, next) = ResolvedInstances.Of(state, query, page);
        var bytes = found.Instances.Sum(static one =>
            InstanceBytes + (EntryBytes * (one.Record.Endpoints.Count + one.Record.Metadata.Count))
        );
        return TryHold(Math.Max(bytes, BytesOf(found.Services)))
            ? (found, next)
            : throw new StoreException(
                StoreFailure.TooManyRequests,
                $"{CallGate.Message} A list of fewer than {found.Instances.Count} instances needs less."
            );
    }

    private static long BytesOf(IReadOnlyList<ServiceView> services) =>
        services.Sum(static one => ServiceBytes + (TagBytes * one.Tags.Count));

    private bool TryHold(long bytes) => bytes <= CallMemory.BytesPerCall || store.Call?.TryHoldList(bytes) != false;
}

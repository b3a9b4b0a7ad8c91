using Concord.Admission;
using Concord.Documents.Model;
using Concord.Registry.Expiry;
using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Registry.Push;
using Concord.Registry.Views;
using Concord.Store;

namespace Concord.Registry;

/// <summary>Reads the registry with the permissions of one caller.</summary>
public sealed class RegistryReader(RegistryStore store)
{
    /// <summary>The objects that an answer has for an instance. It shares the texts with the record.</summary>
    private const long InstanceBytes = 512;

    /// <summary>The same for each endpoint and each entry of the metadata.</summary>
    private const long EntryBytes = 100;

    /// <summary>The same for a service.</summary>
    private const long ServiceBytes = 256;

    /// <summary>The same for each tag of an instance or a service. A service has those of all its instances.</summary>
    private const long TagBytes = 16;

    /// <summary>The same for a zone.</summary>
    private const long ZoneBytes = 128;

    /// <summary>An instance in a version of a followed view, without the characters of its names.</summary>
    private const long ViewedBytes = 128;

    /// <summary>
    /// Lists the services whose names begin with a prefix. If a tag is given, a service must have an instance with that
    /// tag.
    /// </summary>
    /// <param name="withZones">Also lists lost services, and the zones that have instances or are out.</param>
    public Task<ServicesPage> ServicesAsync(
        string prefix,
        string tag,
        Page page,
        CancellationToken cancellation,
        bool withZones = false
    ) => ServicesAsync(InstanceQuery.OfServices(prefix, tag), page, cancellation, withZones);

    /// <summary>Lists the services that have an instance for the query.</summary>
    public async Task<ServicesPage> ServicesAsync(
        InstanceQuery query,
        Page page,
        CancellationToken cancellation,
        bool withZones = false
    )
    {
        await store.ReadToServeAsync(cancellation);
        return await store.Lists.RunAsync(store, Count, List, cancellation);

        long Count(RegistryState state) => Math.Max(state.CountListedFor(query), withZones ? state.CountZonesOut() : 0);

        ServicesPage List(RegistryState state)
        {
            var all = ResolvedInstances.ServicesOf(state, query);
            var (services, next) = page.Of(all, static one => one.Name);
            var zones = withZones
                ? ZoneView.Of(state.InstancesFor(query).Where(state.Rights.MaySee), state.ZonesOut)
                : [];
            return TryHold(BytesOf(services) + (ZoneBytes * zones.Count))
                ? new(services, zones, next, state.Revision)
                {
                    Lost = withZones ? LostServices.In(state, query.Prefix) : [],
                }
                : throw new StoreException(
                    StoreFailure.TooManyRequests,
                    $"{MemoryBudget.ExhaustedMessage} A list of fewer than {services.Count} services needs less."
                );
        }
    }

    /// <summary>A long poll. It returns as in <see cref="InstancesSubscription.Present"/>.</summary>
    /// <param name="known">The caller's view, as for <see cref="InstancesSubscription.StartAsync"/>.</param>
    /// <param name="derived">What the caller makes of the view. The known fingerprint is that of the result.</param>
    /// <exception cref="StoreException">There is no room.</exception>
    public async Task<(ResolvedInstances View, long Revision)> PollAsync(
        RegistryHub hub,
        InstanceQuery query,
        (long Revision, ulong Fingerprint) known,
        TimeSpan wait,
        CancellationToken cancellation,
        IDerivedView? derived = null
    )
    {
        var (since, fingerprint) = known;
        using var following = await InstancesSubscription.StartAsync(
            hub,
            store,
            query,
            since,
            cancellation,
            fingerprint,
            derived
        );
        try
        {
            await (derived is null ? following.WaitAsync(wait) : following.WaitAsync(wait, derived));
        }
        catch (OperationCanceledException)
            when (hub.Stopping.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            // The server is stopping. The client gets the present state, and then asks another member.
        }

        // One change wakes all polls, and each of them makes its own JSON. So they take turns like lists.
        query = following.Published.View.Query;
        return await store.Lists.RunQueuedAsync(store, store.State(), query, Present, cancellation);

        (ResolvedInstances, long) Present(RegistryState state)
        {
            // The permissions may have changed during the wait.
            state.Rights.RequireSee(query);
            var present = following.Present(since);
            Keep(present.View);
            return present;
        }
    }

    /// <summary>
    /// Counts a version of a followed view from which an answer is written. The hub counts only the newest versions,
    /// and the client may read slowly.
    /// </summary>
    /// <exception cref="StoreException">There is no room.</exception>
    public void Keep(ResolvedInstances view) =>
        Hold(view, view.Instances.Sum(static one => ViewedBytes + NameBytesOf(one)));

    /// <summary>A single read leaves out what the caller may not see. A follower must see everything.</summary>
    public void RequireMayFollow(InstanceQuery query) => store.State().Rights.RequireSee(query);

    public async Task<ResolvedInstances> InstancesAsync(InstanceQuery query, CancellationToken cancellation) =>
        (await InstancesAsync(query, Page.All, cancellation)).Found;

    /// <summary>One page of the instances, and where it ends.</summary>
    public async Task<(ResolvedInstances Found, string Next)> InstancesAsync(
        InstanceQuery query,
        Page page,
        CancellationToken cancellation
    ) =>
        await store.Lists.RunAsync(
            store,
            await store.ReadToServeAsync(cancellation),
            query,
            state => Resolve(state, query, page),
            cancellation
        );

    public async Task<RegistryInstance> InstanceAsync(string service, string id, CancellationToken cancellation)
    {
        var state = await store.ReadToServeAsync(cancellation);
        if (state.Instance(service, id) is { } instance && state.Rights.MaySee(instance))
        {
            return instance;
        }

        state.Rights.RequireSee(service);
        throw RegistryPlanner.Unknown(state, service, id);
    }

    private (ResolvedInstances Found, string Next) Resolve(RegistryState state, InstanceQuery query, Page page)
    {
        // Without an environment, the list has those environments that the caller may see.
        if (
            query.Service.Length > 0
            && (query.Environment.Length > 0 || !state.InstancesFor(query).Any(state.Rights.MaySee))
        )
        {
            state.Rights.RequireSee(query);
        }

        // The answer counts before it is made, because a few long ones at the same time could use up the memory.
        var (found, next) = ResolvedInstances.Of(state, query, page);
        Hold(
            found,
            found.Instances.Sum(static one =>
                InstanceBytes
                + NameBytesOf(one)
                + (TagBytes * one.Record.Tags.Count)
                + (EntryBytes * (one.Record.Endpoints.Count + one.Record.Metadata.Count))
            )
        );
        return (found, next);
    }

    private void Hold(ResolvedInstances found, long instanceBytes)
    {
        if (!TryHold(Math.Max(instanceBytes, BytesOf(found.Services))))
        {
            throw new StoreException(
                StoreFailure.TooManyRequests,
                $"{MemoryBudget.ExhaustedMessage} A list of fewer than {found.Instances.Count} instances needs less."
            );
        }
    }

    /// <summary>Each list decodes these texts for itself.</summary>
    private static long NameBytesOf(RegistryInstance one) =>
        sizeof(char) * (one.Service.Length + one.Id.Length + (one.Maintenance?.Length ?? 0));

    private static long BytesOf(IReadOnlyList<ServiceView> services) =>
        services.Sum(static one => ServiceBytes + (TagBytes * one.Tags.Count));

    private bool TryHold(long bytes) =>
        bytes <= MemoryBudget.BytesPerCall || store.Context?.Memory?.TryResize(bytes) != false;
}

/// <param name="Next">Where the page ends. Empty if nothing follows.</param>
public sealed record ServicesPage(
    IReadOnlyList<ServiceView> Services,
    IReadOnlyList<ZoneView> Zones,
    string Next,
    long Revision
)
{
    public IReadOnlyList<LostService> Lost { get; init; } = [];
}

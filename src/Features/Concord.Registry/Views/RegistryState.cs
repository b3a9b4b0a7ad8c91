using System.Collections.Immutable;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Registry.Model;
using Concord.Registry.Records;

namespace Concord.Registry.Views;

/// <summary>What the registry holds in one state of the store, as one caller may use it.</summary>
/// <param name="revision">An earlier revision, or 0 for the revision of the view.</param>
public sealed class RegistryState(KeySpaceView store, RegistryRights rights, long revision = 0)
{
    /// <summary>
    /// The stored size of the replaced records that an earlier state may decode: some hundred usual ones. Nothing
    /// counts their memory, and many followers may return at once. Beyond this size, a follower gets the whole view.
    /// </summary>
    public const int ReplacedBytesMax = 256 << 10;

    /// <summary>Beyond this work, it is cheaper to read all instances than their changes.</summary>
    private const int ChangesMax = 1_000;
    private const long ChangedBytesMax = 8 << 20;
    private const long ChangesOfAllKeysMax = 50_000;

    private long _replacedBytes;
    private Dictionary<string, MaintenanceRecord>? _zones;
    private Chosen? _chosen;

    public KeySpaceView Store => store;

    public RegistryRights Rights => rights;

    public long Revision => revision == 0 ? store.Revision : revision;

    /// <summary>The zones that are out of service, and why.</summary>
    public IReadOnlyDictionary<string, MaintenanceRecord> ZonesOut =>
        _zones ??= Range(RegistryKeys.Zones)
            .DistinctBy(ZoneOf)
            .ToDictionary(ZoneOf, static item => RegistryRecords.DecodeMaintenance(item.ValueSpan));

    public RegistryInstance? Instance(string service, string id)
    {
        if (Get(RegistryKeys.Instance(service, id)) is not { } item)
        {
            return null;
        }

        var beat = Get(RegistryKeys.Beat(service, id));
        return Instance(service, id, item, beat, Get(RegistryKeys.Maintenance(service, id)));
    }

    /// <summary>The instances of a service, in the order of their ids.</summary>
    public IReadOnlyList<RegistryInstance> Instances(string service) =>
        Join(RegistryKeys.Instances(service), RegistryKeys.Beats(service), RegistryKeys.Maintenances(service));

    /// <summary>
    /// The instances of all services whose names have this prefix, service by service in the order of the keys.
    /// </summary>
    public IReadOnlyList<RegistryInstance> InstancesFrom(string prefix) =>
        Join(RegistryKeys.InstancesFrom(prefix), RegistryKeys.BeatsFrom(prefix), RegistryKeys.MaintenancesFrom(prefix));

    /// <summary>
    /// The instances that a query chooses from. Consecutive queries about the same instances share the list, because
    /// somebody may follow thousands of parts of one service.
    /// </summary>
    public IReadOnlyList<RegistryInstance> InstancesFor(InstanceQuery query)
    {
        if (_chosen is not { } chosen || chosen.Service != query.Service || chosen.Prefix != query.Prefix)
        {
            _chosen = chosen = new(
                query.Service,
                query.Prefix,
                query.Service.Length > 0 ? Instances(query.Service) : InstancesFrom(query.Prefix)
            );
        }

        return chosen.Instances;
    }

    /// <summary>
    /// The instances whose records were written or removed after a revision. Null if they are too many, or if the
    /// history does not tell.
    /// </summary>
    public IEnumerable<(string Service, string Id)>? ChangedSince(long earlier)
    {
        var changes = new List<KeyVersion>();
        var all = RegistryKeys.InstancesFrom("");
        return
            earlier <= Revision
            && store.ReadChanges(all, earlier + 1, ChangesMax, changes, ChangedBytesMax, ChangesOfAllKeysMax) > Revision
            ? changes
                .Where(static one => !RegistryKeys.IsTooLong(one))
                .Select(static one => RegistryKeys.NameOf(one, RegistryKeys.InstancesPrefix))
                .Distinct()
            : null;
    }

    /// <inheritdoc cref="Registration.CheckRequests"/>
    public IReadOnlyDictionary<string, CheckRequest> CheckRequests(string service, string id) =>
        (
            Get(RegistryKeys.CheckRequests(service, id)) is { } item
                ? RegistryRecords.DecodeRequests(item.ValueSpan)
                : null
        ) ?? ImmutableDictionary<string, CheckRequest>.Empty;

    /// <summary>True if the service has ever had an instance in the environment.</summary>
    public bool WasRegistered(string service, string environment) =>
        Get(RegistryKeys.Environment(environment, service)) is not null;

    /// <summary>
    /// Requires the permission to change the present instance with this id. If there is none, any environment of the
    /// service will do: its process must learn that it has to register again.
    /// </summary>
    /// <inheritdoc cref="RegistryRights.RequireRegister"/>
    public IReadOnlyList<RequiredRight> RequireRegister(string service, string id)
    {
        string[] environments =
            rights.MayRegister(service, id) ? []
            : Instance(service, id) is { } known ? [known.Environment]
            : [.. EnvironmentsOf(service)];

        // A refusal does not name the environment, because the caller may not be allowed to see the instance.
        var permitted = Array.Find(environments, one => rights.MayRegister(service, id, one));
        return rights.RequireRegister(service, id, permitted ?? "");
    }

    public long CountZonesOut() => Count(RegistryKeys.Zones);

    public long CountInstances(string service) => Count(RegistryKeys.Instances(service));

    /// <summary>
    /// The length of the longest list that <see cref="InstancesFor"/> makes. Maintenance lasts longer than its
    /// instance, so there may be more of it.
    /// </summary>
    public long CountListedFor(InstanceQuery query) =>
        query.Service.Length > 0
            ? Math.Max(CountInstances(query.Service), Count(RegistryKeys.Maintenances(query.Service)))
            : Math.Max(
                Count(RegistryKeys.InstancesFrom(query.Prefix)),
                Count(RegistryKeys.MaintenancesFrom(query.Prefix))
            );

    public int PanicPercent(string service) =>
        Get(RegistryKeys.Service(service)) is { } item && RegistryRecords.DecodeService(item.ValueSpan) is { } settings
            ? settings.PanicPercent
            : RegistryLimits.PanicPercentDefault;

    public KeyVersion? Get(ReadOnlyMemory<byte> key) =>
        revision == 0 ? store.Get(key.Span)
        : Range(KeyRange.Single(key)) is [var found, ..] ? found
        : null;

    /// <summary>Members that say they run health checks.</summary>
    public IReadOnlyList<string> Checkers() =>
        [.. Range(RegistryKeys.Checkers).Select(static item => RegistryKeys.Tail(item, RegistryKeys.CheckersPrefix))];

    /// <summary>
    /// The rights of those agents of a host to which some server sends their instances. An agent checks only instances
    /// that it may register. Any client can claim to be the agent of a host, so it must not count as the agent of other
    /// instances. Empty if no server has the stream of an agent.
    /// </summary>
    /// <param name="announced">
    /// The user that the agent names in its gossip, or empty if it names none. It counts even without a stream.
    /// </param>
    public IReadOnlyList<RegistryRights> AgentsOf(string node, string? announced = null)
    {
        var agents = new List<RegistryRights>();
        var users = Range(RegistryKeys.Agents(node))
            .Select(static item => RegistryKeys.NameOf(item, RegistryKeys.AgentsPrefix).Id);
        foreach (var user in announced is null ? users : users.Append(announced))
        {
            if (store.Auth.Identify(new(user, long.MaxValue), out var may) == StoreError.None)
            {
                agents.Add(new(may!, user));
            }
        }

        return agents;
    }

    private IEnumerable<string> EnvironmentsOf(string service) =>
        from item in Range(RegistryKeys.Environments)
        let names = RegistryKeys.Tail(item, RegistryKeys.EnvironmentsPrefix).Split('/')
        where names[^1] == service
        select names[0];

    internal long Count(KeyRange range) =>
        store.Range(new RangeOperation(range) { CountOnly = true, Revision = revision }, out var found)
        == StoreError.None
            ? found!.Count
            : 0;

    /// <exception cref="HistoryCompactedException">The state was asked for at a revision that history does not
    /// hold.</exception>
    internal IReadOnlyList<KeyVersion> Range(KeyRange range)
    {
        var error = store.Range(new RangeOperation(range) { Revision = revision }, out var result);
        var items = error == StoreError.None ? result!.Items : throw new HistoryCompactedException();
        return items.Any(RegistryKeys.IsTooLong) ? [.. items.Where(static one => !RegistryKeys.IsTooLong(one))] : items;
    }

    /// <summary>Walks three sorted lists side by side.</summary>
    private List<RegistryInstance> Join(KeyRange instances, KeyRange beats, KeyRange maintenances)
    {
        var items = Range(instances);
        if (items.Count > ListScheduler.InstancesWithoutPermit)
        {
            // The instances of a long list share the reasons of their zones.
            _ = ZonesOut;
        }

        var found = new List<RegistryInstance>(items.Count);
        var (beatsFound, maintenancesFound) = (Range(beats), Range(maintenances));
        var (beat, maintenance) = (0, 0);
        foreach (var item in items)
        {
            var tail = item.KeySpan[RegistryKeys.InstancesPrefix.Length..];
            var (service, id) = RegistryKeys.NameOf(item, RegistryKeys.InstancesPrefix);
            var ownBeat = Find(beatsFound, ref beat, RegistryKeys.BeatsPrefix.Length, tail);
            var ownMaintenance = Find(
                maintenancesFound,
                ref maintenance,
                RegistryKeys.InstanceMaintenancePrefix.Length,
                tail
            );
            if (Instance(service, id, item, ownBeat, ownMaintenance) is { } one)
            {
                found.Add(one);
            }
        }

        return found;
    }

    private static KeyVersion? Find(
        IReadOnlyList<KeyVersion> sorted,
        ref int at,
        int prefixLength,
        ReadOnlySpan<byte> tail
    )
    {
        for (; at < sorted.Count; at++)
        {
            var order = sorted[at].KeySpan[prefixLength..].SequenceCompareTo(tail);
            if (order >= 0)
            {
                return order == 0 ? sorted[at] : null;
            }
        }

        return null;
    }

    /// <summary>
    /// Null if the record is invalid, or the key has no valid names. Several keys that are not text would decode to the
    /// same name.
    /// </summary>
    private RegistryInstance? Instance(
        string service,
        string id,
        KeyVersion item,
        KeyVersion? beat,
        KeyVersion? maintenance
    )
    {
        if (
            !IsName(service)
            || !IsName(id)
            || (revision == 0 ? RecordCache.Instance(item) : Earlier(item)) is not { } record
        )
        {
            return null;
        }

        var own = maintenance is null ? null : RegistryRecords.DecodeMaintenance(maintenance.ValueSpan);
        var kept = own ?? MaintenanceOfZone(record.Zone);
        return new(service, id, record, item.ModRevision, beat?.ModRevision ?? 0, beat?.Lease.Value ?? 0, kept?.Reason)
        {
            StoredBytes = item.KeySpan.Length + item.ValueSpan.Length,
            BoundMaintenanceRevision =
                own is not null && MaintenanceRecord.EndsWithInstance(own.Reason) ? maintenance!.ModRevision : 0,
            MaintenanceSinceUnixMs = kept?.TimeUnixMs ?? 0,
        };
    }

    /// <exception cref="HistoryCompactedException">Too many records were replaced since the revision.</exception>
    private InstanceRecord? Earlier(KeyVersion item)
    {
        _replacedBytes += RecordCache.Has(item) ? 0 : item.ValueSpan.Length;
        return _replacedBytes <= ReplacedBytesMax ? RecordCache.Earlier(item) : throw new HistoryCompactedException();
    }

    private sealed record Chosen(string Service, string Prefix, IReadOnlyList<RegistryInstance> Instances);

    private static bool IsName(string name) => name.Length > 0 && !name.Contains('\uFFFD', StringComparison.Ordinal);

    private static string ZoneOf(KeyVersion item) => RegistryKeys.Tail(item, RegistryKeys.ZoneMaintenancePrefix);

    /// <summary>A single instance reads only its own zone, because decoding a thousand takes milliseconds.</summary>
    private MaintenanceRecord? MaintenanceOfZone(string zone) =>
        zone.Length == 0 ? null
        : _zones is { } all ? all.GetValueOrDefault(zone)
        : Get(RegistryKeys.Zone(zone)) is { } item && !RegistryKeys.IsTooLong(item)
            ? RegistryRecords.DecodeMaintenance(item.ValueSpan)
        : null;
}

/// <summary>The revision that was asked for is compacted, or too much has changed since.</summary>
public sealed class HistoryCompactedException : Exception;

using Concord.Documents.Model;
using Concord.Registry.Model;

namespace Concord.Registry.Views;

/// <summary>What a query finds in one state of the store.</summary>
/// <param name="Revision">The revision of the state that it was resolved from.</param>
/// <param name="Instances">In the order of services and ids.</param>
/// <param name="Services">The services of the instances, or the one that was asked for; in the order of their
/// names.</param>
public sealed record ResolvedInstances(
    InstanceQuery Query,
    long Revision,
    IReadOnlyList<RegistryInstance> Instances,
    IReadOnlyList<ServiceView> Services
)
{
    private readonly Lazy<ulong> _print = new(() => Print(Instances));

    /// <summary>
    /// A fingerprint of the view's content; never 0. Revisions alone do not tell whether a client and this server have
    /// the same history, because a store that was emptied uses the same numbers again.
    /// </summary>
    public ulong Fingerprint => _print.Value;

    /// <summary>True if a caller with this fingerprint has this view, or what it derives from it.</summary>
    public bool Has(ulong fingerprint, IDerivedView? derived) =>
        (derived?.FingerprintOf(this) ?? Fingerprint) == fingerprint;

    /// <exception cref="RegistryException">There are more instances than one answer may hold.</exception>
    public static ResolvedInstances Of(RegistryState state, InstanceQuery query) => Of(state, query, Page.All).Found;

    /// <summary>One page of the instances with their services, and where it ends.</summary>
    /// <inheritdoc cref="Of(RegistryState, InstanceQuery)"/>
    public static (ResolvedInstances Found, string Next) Of(RegistryState state, InstanceQuery query, Page page)
    {
        var (found, services) = Find(state, query);
        var next = "";
        if (page != Page.All)
        {
            // A comma sorts before all characters of a name, so positions have the same order as the instances.
            (found, next) = page.Of(found, static one => $"{one.Service},{one.Id}");
            var names = found.Select(static one => one.Service).ToHashSet();
            services = [.. services.Where(one => one.Name == query.Service || names.Contains(one.Name))];
        }

        if (found.Count > RegistryLimits.InstancesPerView)
        {
            throw new RegistryException(
                RegistryErrorCode.TooMany,
                $"{found.Count} instances match; one answer holds at most {RegistryLimits.InstancesPerView}.",
                "filter",
                "Ask for one service, for a narrower prefix, or for pages with a limit."
            );
        }

        if (services.Count == 0 && query.Service.Length > 0)
        {
            services = [ServiceView.Of(query.Service, [], state.PanicPercent(query.Service))];
        }

        return (new(query, state.Revision, found, services), next);
    }

    /// <summary>The services alone, however many instances they have.</summary>
    public static IReadOnlyList<ServiceView> ServicesOf(RegistryState state, InstanceQuery query) =>
        Find(state, query).Services;

    private static (IReadOnlyList<RegistryInstance> Instances, IReadOnlyList<ServiceView> Services) Find(
        RegistryState state,
        InstanceQuery query
    )
    {
        var found = new List<RegistryInstance>();
        var services = new List<ServiceView>();

        // The order of the keys is not that of the names: one service name may be a prefix of another.
        foreach (
            var (name, all) in ByService(state.InstancesFor(query))
                .OrderBy(static one => one.Service, StringComparer.Ordinal)
        )
        {
            var instances = EnvironmentScope.Of(state.Rights, name, all, query.Environment);
            var service = ServiceView.Of(name, instances.Span, state.PanicPercent(name));
            var before = found.Count;
            foreach (var one in instances.Span)
            {
                if (query.Holds(one, service.IsPanic))
                {
                    found.Add(one);
                }
            }

            if (found.Count > before || query.Service.Length > 0)
            {
                services.Add(service);
            }
        }

        return (found, services);
    }

    /// <summary>
    /// FNV-1a over whole words. It covers three things for each instance. The first is its identity. The second is when
    /// it was written, which differs between any two histories. The third is whether it is held or in maintenance,
    /// which is stored elsewhere.
    /// </summary>
    private static ulong Print(IReadOnlyList<RegistryInstance> instances)
    {
        var hash = 14695981039346656037UL;
        foreach (var one in instances)
        {
            foreach (var letter in one.Service)
            {
                Add(letter);
            }

            foreach (var letter in one.Id)
            {
                Add(letter);
            }

            Add(one.Revision);
            Add(one.Record.RegisteredUnixMs);
            Add(one.Record.StateSinceUnixMs);
            Add((one.IsHeld ? 1 : 0) + (one.Maintenance is null ? 0 : 2));
            foreach (var letter in one.Maintenance ?? "")
            {
                Add(letter);
            }
        }

        return Math.Max(1, hash);

        void Add(long word)
        {
            hash = (hash ^ (ulong)word) * 1099511628211UL;
            hash ^= hash >> 32;
        }
    }

    /// <summary>Consecutive instances of the same service, as slices of the list.</summary>
    public static IEnumerable<(string Service, ReadOnlyMemory<RegistryInstance> Instances)> ByService(
        IReadOnlyList<RegistryInstance> sorted
    )
    {
        ReadOnlyMemory<RegistryInstance> array = sorted is RegistryInstance[] given ? given : sorted.ToArray();
        for (var start = 0; start < array.Length; )
        {
            var end = start + 1;
            while (end < array.Length && array.Span[end].Service == array.Span[start].Service)
            {
                end++;
            }

            yield return (array.Span[start].Service, array[start..end]);
            start = end;
        }
    }
}

/// <summary>The difference between two resolved views of the same query.</summary>
public sealed record InstancesDelta(
    long FromRevision,
    long Revision,
    IReadOnlyList<RegistryInstance> Set,
    IReadOnlyList<(string Service, string Id)> Removed,
    IReadOnlyList<ServiceView> Services
)
{
    /// <summary>Taken from the later view.</summary>
    public ulong Fingerprint { get; init; }

    public bool IsEmpty => Set.Count + Removed.Count + Services.Count == 0;

    public static InstancesDelta Of(ResolvedInstances before, ResolvedInstances after)
    {
        var set = new List<RegistryInstance>();
        var removed = new List<(string, string)>();
        Walk(before.Instances, after.Instances, Order, (old, next) =>
        {
            if (next is null)
            {
                removed.Add((old!.Service, old.Id));
            }
            else if (old is null || !old.LooksLike(next))
            {
                set.Add(next);
            }
        });
        var services = new List<ServiceView>();
        Walk(
            before.Services,
            after.Services,
            static (a, b) => string.CompareOrdinal(a.Name, b.Name),
            (old, next) =>
            {
                if (next is null)
                {
                    // No instance of the service matches any more. Zero counts report that.
                    services.Add(ServiceView.Of(old!.Name, [], old.PanicPercent));
                }
                else if (old is null || !old.LooksLike(next))
                {
                    services.Add(next);
                }
            }
        );
        return new(before.Revision, after.Revision, set, removed, services) { Fingerprint = after.Fingerprint };
    }

    private static int Order(RegistryInstance a, RegistryInstance b) =>
        string.CompareOrdinal(a.Service, b.Service) is not 0 and var byService
            ? byService
            : string.CompareOrdinal(a.Id, b.Id);

    /// <summary>
    /// Walks two sorted lists. The callback gets both items if their keys are equal, and otherwise null for the missing
    /// one.
    /// </summary>
    private static void Walk<T>(
        IReadOnlyList<T> before,
        IReadOnlyList<T> after,
        Comparison<T> order,
        Action<T?, T?> visit
    )
        where T : class
    {
        for (int i = 0, j = 0; i < before.Count || j < after.Count; )
        {
            var comparison =
                i == before.Count ? 1
                : j == after.Count ? -1
                : order(before[i], after[j]);
            visit(comparison <= 0 ? before[i] : null, comparison >= 0 ? after[j] : null);
            i += comparison <= 0 ? 1 : 0;
            j += comparison >= 0 ? 1 : 0;
        }
    }
}

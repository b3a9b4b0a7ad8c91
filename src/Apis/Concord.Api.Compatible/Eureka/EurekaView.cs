using System.Runtime.InteropServices;
using Concord.Registry.Views;

namespace Concord.Api.Compatible.Eureka;

/// <summary>
/// What the callers with one environment and the same rights get of one <see cref="EurekaSnapshot"/>. It holds only
/// names, so a view that nobody asks for again keeps no old instances alive.
/// </summary>
internal sealed class EurekaView
{
    /// <summary>A part with its selection and its counts.</summary>
    private const int ServiceBytes = 192;

    /// <summary>In the order of the snapshot's services.</summary>
    private readonly Part[] _parts;

    /// <summary>The places of the services that have something for a delta.</summary>
    private readonly List<int> _changed = [];

    /// <param name="earlier">The view of another snapshot. Its work on unchanged services is used again.</param>
    public EurekaView(EurekaSnapshot fleet, RegistryState state, string environment, EurekaView? earlier)
    {
        var (known, at) = (earlier?._parts ?? [], 0);
        var counts = new Dictionary<string, int>();
        _parts = new Part[fleet.Ordered.Length];
        for (var i = 0; i < _parts.Length; i++)
        {
            var (name, service) = fleet.Ordered[i];
            while (at < known.Length && string.CompareOrdinal(known[at].Name, name) < 0)
            {
                at++;
            }

            var part = _parts[i] =
                at < known.Length && known[at].Version == service.Version ? known[at] : PartOf(name, service);
            foreach (var (status, count) in part.StatusCounts)
            {
                CollectionsMarshal.GetValueRefOrAddDefault(counts, status, out _) += count;
            }

            if (part.HasDelta)
            {
                _changed.Add(i);
            }
        }

        StatusCounts = EurekaDocument.StatusCounts(counts);

        Part PartOf(string name, EurekaService service)
        {
            var selection = service.SelectionFor(state, name, environment);
            var listing = service.Listing(selection);
            return new(name, service.Version, selection, listing.StatusCounts, listing.Delta.Length > 0);
        }
    }

    public string StatusCounts { get; }

    public long HeldBytes => (long)ServiceBytes * _parts.Length;

    /// <param name="fleet">The snapshot of this view.</param>
    public List<EurekaApplication> All(EurekaSnapshot fleet)
    {
        var all = new List<EurekaApplication>(_parts.Length);
        for (var i = 0; i < _parts.Length; i++)
        {
            all.AddRange(ListingAt(fleet, i).All.AsSpan());
        }

        return all;
    }

    /// <inheritdoc cref="All"/>
    public List<EurekaApplication> Delta(EurekaSnapshot fleet) =>
        [.. _changed.SelectMany(i => ListingAt(fleet, i).Delta)];

    private EurekaListing ListingAt(EurekaSnapshot fleet, int place) =>
        fleet.Ordered[place].Value.Listing(_parts[place].Selection);

    private sealed record Part(
        string Name,
        long Version,
        string Selection,
        KeyValuePair<string, int>[] StatusCounts,
        bool HasDelta
    );
}

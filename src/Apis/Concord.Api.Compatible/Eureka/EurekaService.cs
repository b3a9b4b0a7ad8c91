using System.Collections.Concurrent;
using System.Collections.Immutable;
using Concord.Registry.Model;
using Concord.Registry.Views;
using Notes = System.Collections.Immutable.ImmutableDictionary<
    (string Environment, (string App, string Id) Name),
    (Concord.Api.Compatible.Eureka.EurekaEntry Entry, long At)
>;

namespace Concord.Api.Compatible.Eureka;

/// <summary>What some environments of a service add to the answers.</summary>
internal sealed record EurekaListing(
    EurekaApplication[] All,
    EurekaApplication[] Delta,
    KeyValuePair<string, int>[] StatusCounts
);

/// <summary>One version of a service: its instances, and those that have changed or gone recently. Immutable.</summary>
internal sealed class EurekaService(long version, ImmutableSortedDictionary<string, EurekaEntry> present, Notes recent)
{
    /// <summary>No name of an environment has it.</summary>
    private const char Comma = ',';

    /// <summary>Selections name only environments of this service, so callers cannot invent more of them.</summary>
    private readonly ConcurrentDictionary<string, EurekaListing> _listings = new(1, 1);

    public static EurekaService Empty { get; } =
        new(0, ImmutableSortedDictionary.Create<string, EurekaEntry>(StringComparer.Ordinal), Notes.Empty);

    /// <summary>No other service or version of this member has the same number.</summary>
    public long Version => version;

    /// <summary>By Concord's id.</summary>
    public ImmutableSortedDictionary<string, EurekaEntry> Present => present;

    public bool IsEmpty => present.IsEmpty && recent.IsEmpty;

    /// <param name="entry">Null if the instance has gone.</param>
    /// <param name="now">A timestamp of the clock.</param>
    public EurekaService With(long next, string id, EurekaEntry? entry, long now)
    {
        // The instance's previous state counts too, because it may have had another name or environment.
        var notes = recent;
        foreach (var one in new[] { present.GetValueOrDefault(id), entry }.OfType<EurekaEntry>())
        {
            notes = notes.SetItem((one.Instance.Environment, one.Name), (one, now));
        }

        return new(next, entry is null ? present.Remove(id) : present.SetItem(id, entry), notes);
    }

    /// <summary>This version itself if no change is old.</summary>
    public EurekaService WithoutChanges(long next, Func<long, bool> isOld) =>
        recent.Where(one => isOld(one.Value.At)).Select(static one => one.Key).ToList() is [_, ..] old
            ? new(next, present, recent.RemoveRange(old))
            : this;

    /// <summary>The environments whose instances a caller gets, its own first. Each is followed by a comma.</summary>
    public string SelectionFor(RegistryState state, string service, string environment)
    {
        RegistryInstance[] samples =
        [
            .. present
                .Values.Concat(recent.Values.Select(static one => one.Entry))
                .Select(static one => one.Instance)
                .DistinctBy(static one => one.Environment),
        ];
        return string.Concat(
            EnvironmentScope
                .Of(state.Rights, service, samples, environment)
                .ToArray()
                .OrderBy(one => one.Environment != environment)
                .ThenBy(static one => one.Environment, StringComparer.Ordinal)
                .Select(static one => one.Environment + Comma)
        );
    }

    public EurekaListing Listing(string selection) =>
        _listings.GetOrAdd(selection, static (selection, self) => self.List(selection.Split(Comma)[..^1]), this);

    private EurekaListing List(string[] environments)
    {
        var listed = EurekaEntry.Unique(present.Values.Where(IsSelected), environments.FirstOrDefault()).ToList();
        var gone = recent
            .Values.Select(static one => one.Entry)
            .Where(IsSelected)
            .DistinctBy(static one => one.Name)
            .ToDictionary(static one => one.Name);
        var changed = listed.FindAll(one => gone.Remove(one.Name));
        return new(
            EurekaApplication.Of(listed),
            EurekaApplication.Of(changed, gone.Values),
            [.. listed.CountBy(static one => one.Status)]
        );

        bool IsSelected(EurekaEntry one) => environments.Contains(one.Instance.Environment);
    }
}

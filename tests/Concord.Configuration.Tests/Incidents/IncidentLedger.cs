using System.Collections.Immutable;
using Concord.Configuration.Storage;
using Concord.Documents.Merging;
using Concord.Tests.Configs;

namespace Concord.Tests.Incidents;

/// <summary>A value of one key in a view or a document. Null if the key is not there.</summary>
internal readonly record struct Fact(string Where, string Key, string? Value);

/// <summary>All values of some views or documents at one moment.</summary>
internal sealed class Values(IEnumerable<Fact> facts)
{
    private readonly Dictionary<(string Where, string Key), string?> _values = facts.ToDictionary(
        static one => (one.Where, one.Key),
        static one => one.Value
    );

    public string? this[Fact fact] => _values.GetValueOrDefault((fact.Where, fact.Key));

    /// <summary>The new values of the keys that differ.</summary>
    public List<Fact> Since(Values before) =>
        before == this
            ? []
            :
            [
                .. _values
                    .Keys.Union(before._values.Keys)
                    .Select(key => new Fact(key.Where, key.Key, _values.GetValueOrDefault(key)))
                    .Where(fact => before[fact] != fact.Value),
            ];

    public Values In(string environment) =>
        new(
            _values
                .Where(one => one.Key.Where.StartsWith(environment, StringComparison.Ordinal))
                .Select(static one => new Fact(one.Key.Where, one.Key.Key, one.Value))
        );

    public bool IsSameAs(Values other) => Since(other).Count == 0;
}

/// <summary>What can be seen from outside after a step.</summary>
internal sealed record Observed(Values Stable, Values Canary, Values Documents, long Release)
{
    /// <summary>The revisions of everything that views are read from.</summary>
    private string Stamp { get; init; } = "";

    /// <param name="last">It is returned if only drafts and reviews have changed since.</param>
    public static Observed Of(ConfigCentre centre, Observed? last = null)
    {
        var state = centre.Store.State();
        var stamp =
            $"{state.HistoryRevision} "
            + string.Join(
                ' ',
                state
                    .Items(ConfigKeys.AllHeads)
                    .Concat(state.Items(RolloutKeys.All))
                    .Select(static one => one.ModRevision)
            );
        if (stamp == last?.Stamp)
        {
            return last;
        }

        var stable = Views("stable");
        var documents =
            from head in state.AllHeads()
            from setting in KeyDiff.Settings(head.Path, state.Document(head))
            select new Fact(head.Path.Text, setting.Key, setting.Value.Text);
        return new(
            stable,
            state.ActiveRollouts().Count == 0 ? stable : Views(Incident.Canary),
            new(documents),
            state.LastRelease().Number
        )
        {
            Stamp = stamp,
        };

        Values Views(string instance) =>
            new(
                from view in (string[])["shop/prod", "shop/prod@zone=a", "shop/dev"]
                let path = ConfigCentre.Path(view)
                from setting in centre.Delivered(view, instance, path.Selector.Text)
                select new Fact(view, setting.Key, setting.Value)
            );
    }
}

/// <summary>What the people of an <see cref="IncidentModel"/> know. Immutable, so a backup can keep it.</summary>
/// <param name="Previous">The protected views before they last changed.</param>
internal sealed record IncidentLedger(Observed Now, Values Previous)
{
    /// <summary>What approvers have seen of the protected views, by review.</summary>
    public ImmutableDictionary<long, List<Fact>> Approved { get; init; } = [];

    /// <summary>The new values of the reviews that were rejected or scheduled.</summary>
    public ImmutableDictionary<long, List<string>> Held { get; init; } = [];

    public bool IsHeld(string? value) => Held.Values.Any(values => values.Contains(value!));

    /// <summary>The documents on both sides of each release that reached everybody.</summary>
    public ImmutableSortedDictionary<long, (Values Before, Values After)> Releases { get; init; } =
        ImmutableSortedDictionary<long, (Values, Values)>.Empty;

    /// <summary>The release that gave each key of a view its value.</summary>
    public ImmutableDictionary<(string View, string Key), long> Origins { get; init; } = [];

    public IncidentAuthors Authors { get; init; } = new([]);

    /// <summary>The reviews whose request or schedule has confirmed lock-outs.</summary>
    public ImmutableHashSet<long> ConfirmLockOuts { get; init; } = [];

    /// <summary>The schedules that a backup has brought back.</summary>
    public ImmutableHashSet<long> Restored { get; init; } = [];
}

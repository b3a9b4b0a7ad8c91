using System.Collections.Immutable;
using Concord.Configuration.Storage;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Tests.Incidents;

/// <summary>Who may publish the drafted value of each key. It uses none of the product's records of authors.</summary>
internal sealed record IncidentAuthors(
    ImmutableDictionary<(ConfigPath Path, string Key), (bool IsRemoval, ImmutableHashSet<string> People)> Keys
)
{
    /// <summary>The keys that a release or the start of a rollout changes in its documents.</summary>
    public static List<(ConfigPath Path, string Key)> KeysOf(ConfigState state, long release)
    {
        return
        [
            .. from item in state.Release(release)!.Value.Record.Items
            let before = ValuesOf(item.ConfigPath, item.PreviousRelease)
            from fact in ValuesOf(item.ConfigPath, release).Since(before)
            where fact.Key != "db"
            select (item.ConfigPath, fact.Key),
        ];

        Values ValuesOf(ConfigPath path, long number) =>
            new(
                KeyDiff
                    .Settings(path, number == release ? state.Document(path, release) : state.At(path, number).Document)
                    .Select(static one => new Fact("", one.Key, one.Value.Text))
            );
    }

    /// <summary>Each value is new, but two people can make the same removal.</summary>
    public IncidentAuthors Written(ConfigPath path, string key, bool isRemoval, string author) =>
        new(
            Keys.SetItem(
                (path, key),
                isRemoval && Keys.TryGetValue((path, key), out var old) && old.IsRemoval
                    ? (true, old.People.Add(author))
                    : (isRemoval, [author])
            )
        );

    /// <summary>Only Ann edits the imports. The group "db" appears and goes with its keys.</summary>
    public bool Has(ConfigPath path, string key, string author) =>
        path.IsImports
            ? author == "ann"
            : key == "db" || (Keys.TryGetValue((path, key), out var known) && known.People.Contains(author));
}

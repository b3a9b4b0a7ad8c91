using Concord.Configuration.Releases;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Shared.Conventions;
using Concord.Shared.Routing;

namespace Concord.Configuration.Bulk;

/// <summary>The keys that the change of one document touches, in the form of <see cref="Fold"/>.</summary>
/// <param name="Overridden">Those that have a single value before and after, which hides every lower layer.</param>
internal sealed record TouchedKeys(IReadOnlySet<string> Changed, IReadOnlySet<string> Overridden)
{
    /// <summary>The group above all keys.</summary>
    public const string Everything = "";

    public static TouchedKeys Of(DocumentChange change)
    {
        var path = change.Path;
        var settings = new ComparedSettings(path, change.Before, change.After) { ComparesAllTypes = true };
        Dictionary<string, Written> before = [],
            after = [];
        if (Attempt.Of(() => (before, after) = (settings.Of(change.Before), settings.Of(change.After))) is not null)
        {
            return new(new HashSet<string> { Everything }, new HashSet<string>());
        }

        // The fields of a flag, and the rules of one document of traffic, are valid only together.
        var keys = DocumentMerge.Changes(before, after);
        var changed = keys.Select(key => Fold(Unmanaged.IsFlags(path) ? FlagDocuments.EntryOf(key) : key))
            .Concat(TrafficDocuments.IsJudged(path.Application) ? [$"/{path.Name}"] : []);
        var overridden = keys.Where(key =>
            DocumentMerge.UnitOf(key) == key
            && IsValue(before.GetValueOrDefault(key))
            && IsValue(after.GetValueOrDefault(key))
        );
        return new(changed.ToHashSet(), overridden.Select(Fold).ToHashSet());

        static bool IsValue(Written one) => one is { Text: not null, IsNull: false };
    }

    /// <summary>Those of a document that may get either change.</summary>
    public TouchedKeys Or(TouchedKeys other) =>
        new(Changed.Union(other.Changed).ToHashSet(), Overridden.Intersect(other.Overridden).ToHashSet());

    /// <summary>
    /// The same text for all spellings of a key that a service may accept, and for all elements of a list.
    /// </summary>
    public static string Fold(string key) =>
        DocumentMerge
            .UnitOf(KeyText.Undotted(key.Replace("__", ":", StringComparison.Ordinal)))
            .Replace("-", "", StringComparison.Ordinal)
            .Replace("_", "", StringComparison.Ordinal)
            .ToUpperInvariant();
}

using System.Collections.Concurrent;
using Concord.Client.Subscriptions;
using Concord.Extensions.References;
using Concord.Extensions.Usage;

namespace Concord.Extensions.Following;

/// <summary>One state of the settings, as the application sees them. It is immutable and replaced as a whole.</summary>
internal sealed class FollowedData(SettingsSnapshot? snapshot, IReadOnlyDictionary<string, string?> values)
{
    public static FollowedData Empty { get; } = new(null, new Dictionary<string, string?>());

    public SettingsSnapshot? Snapshot => snapshot;

    /// <summary>The keys ignore case.</summary>
    public IReadOnlyDictionary<string, string?> Values => values;

    /// <summary>A cache for <see cref="KeyTracker"/>, so that one lookup finds a value and notes its read.</summary>
    public ConcurrentDictionary<string, (string? Value, bool IsSet, TrackedKey Key)> Tracked { get; } =
        new(StringComparer.OrdinalIgnoreCase);

    public PublishedLists Lists { get; } = new(values);

    /// <summary>
    /// Their values are in <see cref="Values"/>, but never in <see cref="Snapshot"/>, which is saved.
    /// </summary>
    public ResolvedReferences References { get; private init; } = ResolvedReferences.None;

    public FollowedData With(ResolvedReferences references) =>
        new(snapshot, references.ApplyTo(values)) { References = references };

    /// <summary>The keys whose values differ between the two states.</summary>
    public HashSet<string> DifferenceTo(FollowedData other)
    {
        var changed = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        Collect(values, other.Values);
        Collect(other.Values, values);
        return changed;

        void Collect(IReadOnlyDictionary<string, string?> from, IReadOnlyDictionary<string, string?> to)
        {
            foreach (var (key, value) in from)
            {
                if (!to.TryGetValue(key, out var counterpart) || counterpart != value)
                {
                    changed.Add(key);
                }
            }
        }
    }
}

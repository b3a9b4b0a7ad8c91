using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Mvcc;

namespace Concord.Configuration.Resolution;

/// <summary>
/// The opaque version of the stored keys that a view depends on. Every cache asks it whether an entry is valid in a
/// state of the store, so no cache depends on a notification that may be late. Thread-safe.
/// </summary>
/// <remarks>
/// It is the number of the keys and their newest revision. A write raises the revision. Without a write, the keys can
/// only become fewer. So it also notices changes that are not releases, and a check decodes nothing.
/// </remarks>
public sealed class SourceVersion
{
    /// <summary>A range with its two keys, roughly.</summary>
    private const int RangeBytes = 384;

    private readonly RangeOperation[] _sources;
    private readonly (long Keys, long Revision) _stamp;
    private long _verifiedAt;

    private SourceVersion(KeySpaceView view, RangeOperation[] sources)
    {
        _sources = sources;
        _stamp = Stamp(view);
        _verifiedAt = view.Revision;
    }

    public long HeldBytes => RangeBytes * _sources.Length;

    /// <summary>A recent revision of the store in which this version was current.</summary>
    internal long VerifiedAt => Volatile.Read(ref _verifiedAt);

    /// <summary>The version of everything that is published. Its cost grows with the configurations.</summary>
    public static SourceVersion OfAll(KeySpaceView view) => new(view, [new(ConfigKeys.AllHeads)]);

    public bool IsCurrent(KeySpaceView view)
    {
        var verified = VerifiedAt;
        if (view.Revision != verified && Stamp(view) != _stamp)
        {
            return false;
        }

        if (view.Revision > verified)
        {
            Interlocked.CompareExchange(ref _verifiedAt, view.Revision, verified);
        }

        return true;
    }

    internal static SourceVersion Of(ConfigState state, ViewKey key, ViewLayers layers) =>
        new(state.Store, [.. Sources(state, key, layers)]);

    private static IEnumerable<RangeOperation> Sources(ConfigState state, ViewKey key, ViewLayers layers)
    {
        // A view warns if the application has another environment with a similar name.
        yield return new(ConfigKeys.Heads(key.Application)) { CountOnly = true };

        if (key.Release != 0 || key.Staged != 0)
        {
            yield return new(KeyRange.Single(ConfigKeys.HistoryEdited));
        }

        if (key.Release != 0 && state.RevisionOf(key.Release) is not null)
        {
            yield return new(KeyRange.Single(ConfigKeys.Release(key.Release)));

            // An earlier rollout becomes a part of this state when it is completed.
            foreach (var staged in state.ActiveRollouts().Where(release => release < key.Release))
            {
                yield return new(KeyRange.Single(RolloutKeys.Active(staged)));
            }

            yield break;
        }

        foreach (var (application, environment) in layers.Scopes)
        {
            yield return new(ConfigKeys.Heads(application, environment));

            // Drafts alone can decide which of its two names an environment has.
            if (
                EnvironmentNames.Twin(environment) is not null
                && state.Heads(application, environment).Count == 0
                && state.Exists(application, environment)
            )
            {
                yield return new(ConfigKeys.Drafts(application, environment));
            }
        }
    }

    private (long Keys, long Revision) Stamp(KeySpaceView view)
    {
        var (keys, revision) = (0L, 0L);
        foreach (var source in _sources)
        {
            var found = ConfigState.Read(view, source);
            keys += found.Count;
            for (var i = 0; i < found.Items.Count; i++)
            {
                revision = Math.Max(revision, found.Items[i].ModRevision);
            }
        }

        return (keys, revision);
    }
}

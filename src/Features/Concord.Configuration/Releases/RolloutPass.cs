using Concord.Configuration.Drafts;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// Lets a release reach the instances of an active rollout. It must be valid for the canaries too, and have the same
/// effect on them as on the rest. So a rollout holds only the keys that it changes, and neither its abort nor its
/// completion needs a further check.
/// </summary>
internal static class RolloutPass
{
    /// <exception cref="ConfigException">The release collides with the rollout.</exception>
    public static void Apply(ChangeContext context, long rollout)
    {
        var state = context.Before;
        var staged = state.ForCanaries(rollout);
        var documents = context.Change.Documents.Select(one => Rebase(context, staged, one, rollout)).ToList();
        var canaries = new ChangeContext(
            staged,
            context.Change with
            {
                Documents = documents,
            },
            context.Request,
            context.Time
        )
        {
            Stable = context,
        };
        RequireSameEffect(context, canaries, rollout);
        RequireValid(canaries, rollout);
        context.ForCanaries.Add(canaries);

        // A new import may join the views of two rollouts.
        var sources = canaries.Affected.Select(scope => RolloutPolicy.SourcesOf(canaries, scope).ToList()).ToList();
        var scopes = state.Rollout(rollout)!.Scopes();
        var own = sources
            .Where(view => view.Exists(scopes.Contains))
            .SelectMany(static view => view)
            .Distinct()
            .ToList();
        if (own.Select(state.StagedIn).FirstOrDefault(one => one is not null && one.Release != rollout) is { } other)
        {
            throw RolloutPolicy.Busy(other.Release);
        }

        context.Require(Unchanged.In(state.Store, RolloutKeys.Active(rollout)));
        context.Write(RolloutRecords.PutPassed(state, rollout, own));
        context.Write(
            documents
                .Where(one => staged.Head(one.Path)?.Rollout == rollout)
                .Select(one => RolloutRecords.PutRebased(rollout, one.Path, one.After))
        );
        context.Warn($"Rollout {rollout} continues. Its canaries get this release too.");
    }

    /// <summary>The change of a document as the canaries get it.</summary>
    private static DocumentChange Rebase(ChangeContext context, ConfigState staged, DocumentChange change, long rollout)
    {
        if (staged.Head(change.Path) is not { Rollout: > 0 } head)
        {
            return change;
        }

        // The earlier values of a key that becomes secret cannot be encrypted while its document is staged.
        var masked = SecretSealer
            .SecretsOf(change.Path, change.After)
            .Select(static one => one.Key)
            .ToHashSet(KeyText.Identity);
        if (masked.Count > 0 && masked.Overlaps(SecretSealer.PlainKeys(change.Path, change.Before)))
        {
            throw RolloutPolicy.Busy(rollout, ", and until it ends, no key of its documents can become secret");
        }

        var before = staged.Document(head);
        var merged = DocumentMerge.Merge(
            change.Path,
            change.Before,
            before,
            change.After,
            checkpoint: staged.Checkpoint
        );
        return merged.Collisions is [var collision, ..]
            ? throw Held(
                rollout,
                context.Visibility.MaySee(change.Path) && staged.Rights.MayRead(change.Path) ? collision.Key : ""
            )
            : change with
            {
                Before = before,
                After = merged.Document,
                RestoredFrom = null,
            };
    }

    private static void RequireSameEffect(ChangeContext stable, ChangeContext canaries, long rollout)
    {
        foreach (var key in ReachedViews.Of(stable).Union(ReachedViews.Of(canaries)))
        {
            var (one, other) = (stable.EffectOn(key), canaries.EffectOn(key));
            if (one.FirstKeyUnlike(other) is { } held)
            {
                var isVisible = one.IsVisibleTo(stable.Visibility) && other.IsVisibleTo(stable.Visibility);
                throw Held(rollout, isVisible ? held : "");
            }
        }
    }

    private static void RequireValid(ChangeContext canaries, long rollout)
    {
        try
        {
            ChangePipeline.Default.Validate(canaries);
            new SecretsPolicy().Apply(canaries);
        }
        catch (ConfigException invalid)
        {
            throw RolloutPolicy.Busy(
                rollout,
                $", and this change is not valid for its canaries: {invalid.Error.Message.TrimEnd('.')}"
            );
        }
    }

    /// <param name="key">Empty if it is unknown or hidden.</param>
    private static ConfigException Held(long rollout, string key) =>
        RolloutPolicy.Busy(
            rollout,
            $", and it changes {(key.Length == 0 ? "the same settings" : $"'{ConfigNames.Shorten(key)}' too")}"
        );
}

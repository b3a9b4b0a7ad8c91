using Concord.Configuration.Approvals;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Rollouts;

/// <summary>Runs the change of another region as an ordinary rollout of this one, in the name of the server.</summary>
public static class AdoptedRollouts
{
    public static Rollout? Find(ConfigState state, long release) => state.Rollout(release);

    /// <summary>True if a refusal ends without a change of the request.</summary>
    public static bool IsTemporary(ConfigException refusal) =>
        refusal.InnerException is HeldByRolloutException
        || refusal.Error.Code
            is ConfigErrorCode.Frozen
                or ConfigErrorCode.Contention
                or ConfigErrorCode.SecretsUnavailable;

    /// <summary>The rollout that this region's policies demand for these documents. Null if there is none.</summary>
    public static RolloutPlan? Required(
        ConfigState state,
        ReleaseTarget target,
        IReadOnlyDictionary<ConfigPath, ConfigDocument> documents
    )
    {
        var change = AdoptionPlanner.Plan(state, target, documents, TransitionEncoder.Controller);
        return RequiredRollout.Of(Protection.Of(state, change.Paths))?.Plan;
    }

    /// <summary>Records the secrets that the gates will send. Call it before <see cref="StartAsync"/>.</summary>
    /// <exception cref="ConfigException">This region lacks one of them.</exception>
    public static async Task AuditAsync(ConfigStore store, RolloutPlan plan, CancellationToken cancellation) =>
        await GateSecrets.AuditAsync(store, await GateSecrets.BindAsync(store, plan, cancellation), cancellation);

    /// <param name="changes">The documents of the other region. Only what differs between them is applied.</param>
    /// <exception cref="ConfigException">This region refuses the change, or has it already.</exception>
    public static async Task StartAsync(
        ConfigReleases releases,
        IReadOnlyList<DocumentChange> changes,
        ReleaseRequest request,
        RolloutPlan plan,
        CancellationToken cancellation
    )
    {
        plan = await GateSecrets.BindAsync(releases.Store, plan, cancellation);
        await releases.ReleaseAsync(Plan, [], request with { Rollout = plan }, cancellation);

        ChangeSet Plan(ConfigState state, IReadOnlyList<ReleaseTarget> targets, Actor actor)
        {
            var merged = changes
                .Select(one => Merge(state, one))
                .Where(static one => one.Before != one.After)
                .OrderBy(static one => one.Path.Text, StringComparer.Ordinal)
                .ToList();
            return merged.Count > 0
                ? new(actor, ChangeKind.Adoption, merged)
                : throw NothingToPublish.Error("The region has the change already.", "No action is needed.");
        }
    }

    /// <summary>It does nothing if the rollout has ended.</summary>
    public static Task AbortAsync(ConfigStore store, long release, string reason, CancellationToken cancellation) =>
        store.UpdateAsync(
            ConfigRollouts.Moving,
            state =>
                ConfigRollouts.Require(state, release) is var rollout && rollout.IsActive
                    ? TransitionEncoder.Encode(
                        state,
                        new(rollout with { State = RolloutState.Aborted, Reason = reason }),
                        TransitionEncoder.Controller,
                        store.Time.GetUtcNow()
                    )
                    : new(rollout, null, []),
            cancellation
        );

    private static DocumentChange Merge(ConfigState state, DocumentChange change)
    {
        var path = state.Spelled(change.Path);
        var present = state.PublishedDocument(path);
        var merged = DocumentMerge.Merge(
            path,
            change.Before,
            present,
            change.After,
            keepsTheirText: true,
            checkpoint: state.Checkpoint
        );
        if (merged.Collisions.Count > 0 || !Masks(present).SetEquals(Masks(merged.Document)))
        {
            var keys = merged
                .Collisions.Where(static one => one.Key.Length > 0)
                .Select(static one => $"'{ConfigNames.Shorten(one.Key)}'")
                .DefaultIfEmpty("the whole document")
                .ToList();
            throw Refusal.Of(
                ConfigErrorCode.Conflict,
                $"{path} differs from the first region in {Refusal.Some(keys)}.",
                "Align the regions first, or make the change in each of them."
            );
        }

        return new(path, state.Head(path)?.Release ?? 0, present, merged.Document);

        static HashSet<string> Masks(ConfigDocument? document) => [.. SecretMask.AllIn(document?.Content ?? "")];
    }
}

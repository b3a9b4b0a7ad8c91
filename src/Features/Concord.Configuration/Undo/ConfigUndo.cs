using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using PolicyRequirements = Concord.Configuration.Reviews.PolicyRequirements;

namespace Concord.Configuration.Undo;

/// <summary>What to take back. With neither of the two numbers, it is the newest change of the targets.</summary>
/// <param name="Targets">With a number, empty means all that the releases have changed.</param>
public sealed record UndoOrder(IReadOnlyList<ReleaseTarget> Targets)
{
    /// <summary>The targets return to their state after this release.</summary>
    public long ToRelease { get; init; }

    /// <summary>Only the changes of this release are taken back.</summary>
    public long Revert { get; init; }

    /// <summary>For <see cref="Revert"/>. Empty means all.</summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    /// <inheritdoc cref="KeptValues.Frozen"/>
    public Restored Keeps { get; init; }

    /// <summary>Saves drafts instead of publishing, for a review or a rollout.</summary>
    public bool AsDrafts { get; init; }

    public static Restored Keeping(bool secrets, bool flags) =>
        (secrets ? Restored.Secrets : Restored.None) | (flags ? Restored.Flags : Restored.None);
}

/// <param name="Release">For drafts: what publishing only this change would do.</param>
/// <param name="RollbackTo">0 for a revert.</param>
/// <param name="Requirements">Only for a dry run.</param>
public sealed record UndoOutcome(ReleaseOutcome Release, long RollbackTo, PolicyRequirements? Requirements)
{
    public Restored Restores =>
        UndoOrder.Keeping(Release.Plan.Impact.RestoredSecrets.Count > 0, Release.Plan.Impact.FlagsOn.Count > 0);
}

/// <summary>Rolls back and reverts. Every API and the console use it, so undo has one meaning.</summary>
public sealed class ConfigUndo(ConfigReleases releases)
{
    private const string DraftInstead =
        "Add --draft, and then request a review of the draft with 'concord review request APP/ENV -m TEXT'.";

    public async Task<UndoOutcome> ApplyAsync(UndoOrder order, ReleaseRequest request, CancellationToken cancellation)
    {
        Check(order, request.Confirmed);
        if (order.AsDrafts && !request.DryRun)
        {
            return await DraftAsync(order, request, cancellation);
        }

        try
        {
            return await ReleaseAsync(order, request, cancellation);
        }
        catch (ConfigException denied) when (denied.Error.Code == ConfigErrorCode.PermissionDenied)
        {
            if (await TryPreviewAsync(order, request, cancellation) is not { Requirements.MayPublish: false } preview)
            {
                throw;
            }

            return request is { DryRun: true, WithPreview: true } || order.AsDrafts
                ? preview
                : throw new ConfigException(denied.Error with { Remedy = DraftInstead }, denied);
        }
    }

    private async Task<UndoOutcome> ReleaseAsync(
        UndoOrder order,
        ReleaseRequest request,
        CancellationToken cancellation
    )
    {
        var summary = new Summary();
        var outcome = await releases
            .With(summary)
            .ReleaseAsync(
                (state, targets, actor) => Plan(state, order with { Targets = targets }, request, actor, summary),
                order.Targets,
                request,
                cancellation
            );
        return summary.Of(outcome);
    }

    /// <summary>What an editor could draft for a review. Null if the caller may not edit it either.</summary>
    private async Task<UndoOutcome?> TryPreviewAsync(
        UndoOrder order,
        ReleaseRequest request,
        CancellationToken cancellation
    )
    {
        try
        {
            return await DraftAsync(order, request with { DryRun = true }, cancellation);
        }
        catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.PermissionDenied || !request.WithPreview)
        {
            // The caller gets the first refusal.
            return null;
        }
    }

    private static void Check(UndoOrder order, Confirmations confirmed)
    {
        if ((order.Keeps & UndoOrder.Keeping(confirmed.Has(Harms.Secrets), confirmed.Has(Harms.Flags))) != 0)
        {
            throw Refusal.Invalid(
                "Secrets or flags cannot be both kept and taken back.",
                Confirmations.Field,
                "Leave out either the confirmation, or --keep-secrets or --keep-flags."
            );
        }

        if (order is { ToRelease: not 0, Revert: not 0 } or { Revert: 0, Keys.Count: > 0 })
        {
            throw Refusal.Invalid(
                "Keys and a release to revert do not go with a rollback.",
                "revert",
                "Either roll back, or name the release to revert."
            );
        }

        if (
            order.Keys.Count > ConfigLimits.KeysPerEdit
            || order.Keys.Any(static key => key.Length is 0 or > ConfigLimits.KeyCharacters)
        )
        {
            throw Refusal.Invalid(
                "A key is empty or too long, or there are too many.",
                "keys",
                $"Name at most {ConfigLimits.KeysPerEdit} keys or groups."
            );
        }
    }

    private static ChangeSet Plan(
        ConfigState state,
        UndoOrder order,
        ReleaseRequest request,
        Actor actor,
        Summary summary
    )
    {
        var revert = new RevertPlanner(state, order.Keys);
        var change =
            order.Revert != 0
                ? revert.Plan(order.Revert, order.Targets, actor)
                : RollbackPlanner.Plan(
                    state,
                    order.ToRelease != 0 ? order.ToRelease : UndoTarget.Of(state, order.Targets),
                    order.Targets,
                    actor
                );
        summary.Warning = revert.Warning;

        // The errors below name keys.
        state.Rights.RequirePublish(change.Paths, order.Targets);
        return new KeptValues(state, request.Confirmed) { Frozen = order.Keeps, Named = order.Keys }.LeaveOut(change);
    }

    /// <summary>Like any edit, it needs no right to publish, and keeps the other changes of a draft.</summary>
    private async Task<UndoOutcome> DraftAsync(UndoOrder order, ReleaseRequest request, CancellationToken cancellation)
    {
        var store = releases.Store;
        var census = await releases.Pipeline.TakeCensusAsync(store);
        return (await store.UpdateAsync(DraftBatch.Options(request.DryRun), Attempt, cancellation)).Result;

        Update<UndoOutcome> Attempt(ConfigState state)
        {
            using var batch = new DraftBatch(store, state, request.Author);
            var targets = state.Spelled(order.Targets);
            var named =
                order.Revert != 0 && targets.Count == 0
                    ? Existence.RequireRecord(state, order.Revert, "release").Items.Select(static one => one.ConfigPath)
                    : targets.SelectMany(one =>
                        state
                            .Heads(one.Application, one.Environment)
                            .Select(static head => head.Path)
                            .Where(one.Includes)
                    );
            if (named.ToList() is not [_, ..] paths || !paths.TrueForAll(state.Rights.MayRead))
            {
                throw Refusal.Of(
                    ConfigErrorCode.PermissionDenied,
                    "A draft needs targets that are published, and that the user may read.",
                    "Name the environments or configurations.",
                    "targets"
                );
            }

            var summary = new Summary();
            var change = Plan(
                state.WithRights(ConfigRights.Everything),
                order with
                {
                    Targets = targets,
                },
                request,
                store.ActorOf(request.Author),
                summary
            );
            foreach (var document in change.Documents)
            {
                batch.RequireEdit(document.Path);
                batch.Put(document.Path, OnPresent(state, document));
            }

            var context = new ChangeContext(state, change, request, store.Time.GetUtcNow()) { Census = census };
            new RestorePolicy().Apply(context);

            summary.Apply(context);
            var plan = ReleasePlan.Of(context);
            var outcome = summary.Of(
                new(request is { DryRun: true, WithPreview: true } ? plan.WithPreview(context) : plan, 0)
                {
                    Notes = context.Warnings,
                }
            );
            return batch.ToUpdate(
                outcome,
                "draft.edit",
                order.Revert != 0 ? $"reverts {order.Revert}" : $"back to {change.RollbackTo}"
            );
        }
    }

    /// <summary>The draft, or else the published document, with a change.</summary>
    internal static ConfigDocument? OnPresent(ConfigState state, DocumentChange change)
    {
        var rebased = state.Draft(change.Path) is { } draft ? DraftRebase.Of(state, draft) : null;
        var present = rebased is null ? state.PublishedDocument(change.Path) : rebased.Document;
        if (rebased is null && present == change.Before)
        {
            return change.After;
        }

        return
            rebased is null or { Collisions.Count: 0 }
            && DocumentMerge.Merge(change.Path, change.Before, present, change.After, checkpoint: state.Checkpoint)
                is { Collisions.Count: 0 } merged
            ? merged.Document
            : throw Refusal.Of(
                ConfigErrorCode.Conflict,
                $"{(rebased is null ? "A later release" : "The draft")} of {change.Path} changes the same keys.",
                rebased is null
                    ? "Set the values yourself."
                    : $"Look at it with 'concord config diff {change.Path}', and publish or discard it first.",
                "targets"
            );
    }

    /// <summary>Takes from the last attempt what the caller is told besides the release.</summary>
    private sealed class Summary : IChangePolicy
    {
        private (long RollbackTo, PolicyRequirements? Requirements) _last;

        public string? Warning { get; set; }

        public void Apply(ChangeContext context)
        {
            if (Warning is not null)
            {
                context.Warn(Warning);
            }

            var requirements = context.Request.DryRun
                ? PolicyRequirements.Of(new(context, PolicyCheck.ReviewsOf(context) is [var only] ? only : null))
                : null;
            _last = (context.Change.RollbackTo, requirements);
        }

        public UndoOutcome Of(ReleaseOutcome release) => new(release, _last.RollbackTo, _last.Requirements);
    }
}

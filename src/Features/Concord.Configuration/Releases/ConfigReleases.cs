using Concord.Admission;
using Concord.Configuration.Model;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Releases.Questions;
using Concord.Configuration.Storage;
using Concord.Configuration.Webhooks;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Store;

namespace Concord.Configuration.Releases;

/// <summary>Makes releases. Each kind of change has its own planner, and all share the rest of the way.</summary>
public sealed class ConfigReleases(ConfigStore store, TimeProvider time, ILogger<ConfigReleases> logger)
{
    /// <param name="targets">They have the names of environments that this cluster uses.</param>
    internal delegate ChangeSet Planner(ConfigState state, IReadOnlyList<ReleaseTarget> targets, Actor actor);

    internal ConfigStore Store => store;

    public ChangePipeline Pipeline { get; init; } = ChangePipeline.Default;

    /// <summary>Finds further warnings for a change that reaches secrets.</summary>
    public Func<
        ConfigStore,
        ChangeSet,
        ReleaseOutcome,
        CancellationToken,
        Task<IReadOnlyList<string>>
    >? WarnOfSecrets { get; init; }

    public ConfigReleases With(IChangePolicy policy) =>
        new(store, time, logger) { Pipeline = Pipeline.With(policy), WarnOfSecrets = WarnOfSecrets };

    public Task<ReleaseOutcome> PublishAsync(
        IReadOnlyList<ReleaseTarget> targets,
        ReleaseRequest request,
        CancellationToken cancellation
    ) =>
        ReleaseAsync(
            (state, spelled, actor) => PublishPlanner.Plan(state, spelled, actor, DraftSelection.For(request)),
            targets,
            request,
            cancellation
        );

    public Task<ReleaseOutcome> RollbackAsync(
        long toRelease,
        IReadOnlyList<ReleaseTarget> targets,
        ReleaseRequest request,
        CancellationToken cancellation
    )
    {
        return ReleaseAsync(Plan, targets, request, cancellation);

        ChangeSet Plan(ConfigState state, IReadOnlyList<ReleaseTarget> spelled, Actor actor)
        {
            var whole = RollbackPlanner.Plan(state, toRelease, spelled, actor);

            // The errors below name keys.
            state.Rights.RequirePublish(whole.Paths, spelled);
            return new KeptValues(state, request.Confirmed).LeaveOut(whole);
        }
    }

    /// <summary>Publishes exactly these documents for an application in one environment.</summary>
    /// <param name="documents">Called for each attempt, with the target as this cluster names it.</param>
    public Task<ReleaseOutcome> AdoptAsync(
        ReleaseTarget target,
        Func<ReleaseTarget, IReadOnlyDictionary<ConfigPath, ConfigDocument>> documents,
        ReleaseRequest request,
        CancellationToken cancellation
    ) =>
        ReleaseAsync(
            (state, spelled, actor) => AdoptionPlanner.Plan(state, spelled[0], documents(spelled[0]), actor),
            [target],
            request,
            cancellation
        );

    internal async Task<ReleaseOutcome> ReleaseAsync(
        Planner planner,
        IReadOnlyList<ReleaseTarget> targets,
        ReleaseRequest request,
        CancellationToken cancellation
    )
    {
        var actor = store.ActorOf(request.Author);
        RequestText.CheckLength(request.Message, ConfigLimits.MessageCharacters, "message");
        var isPreviewed = request is { DryRun: true, WithPreview: true };

        // Instances get a release as soon as it is committed, so it waits for its impact only if a stage needs that.
        // The census is taken during the planning.
        var waits = request.DryRun || (!request.IsKillSwitch && Outbox.Webhooks(store.View()).Any());
        var later = waits ? null : Pipeline.Census?.Invoke();
        var census = later is null ? await Pipeline.TakeCensusAsync(store) : null;
        var questioner = Pipeline.Questions is { } exchange ? new Questioner(exchange, store) : null;
        ChangeContext? last = null;
        Answers? answers = null;
        var (plan, revision) = await store.UpdateAsync(UpdateOptions.Release(request.DryRun), Attempt, cancellation);
        if (last!.NeedsCensus)
        {
            store.Context?.ReleasePermit();
            (census, later) = (await later!, null);
            (plan, revision) = await store.UpdateAsync(UpdateOptions.Release(request.DryRun), Attempt, cancellation);
        }

        if (!request.DryRun)
        {
            new ConfigsLog(logger).Released(plan.Number, actor.Author, plan.Paths.Count, plan.Changes.Count);
        }

        plan = plan with
        {
            Impact = later is null
                ? answers?.AddTo(plan.Impact) ?? plan.Impact
                : await ImpactAfterCommitAsync(last, answers, later, revision, cancellation),
        };
        var outcome = new ReleaseOutcome(plan, revision) { Notes = last.Warnings };
        return !last.ReachesSecrets || WarnOfSecrets is null
            ? outcome
            : outcome with
            {
                Notes = [.. outcome.Notes, .. await WarnOfSecrets(store, last.Change, outcome, cancellation)],
            };

        Update<ReleasePlan> Attempt(ConfigState state)
        {
            var spelled = state.Spelled(targets);
            foreach (var target in spelled)
            {
                state.Rights.RequirePublishSome(target);
            }

            var change = planner(state, spelled, actor);
            if (!store.Has(Feature.ReadingRules))
            {
                change = change with
                {
                    Documents = [.. change.Documents.Select(static one => one.WithRules(areOld: true))],
                };
            }

            var context = last = new ChangeContext(state, change, request.WithDefaults(state, change), time.GetUtcNow())
            {
                Census = census,
                IsCensusPending = later is not null,
            };
            if (context.Change.Selected is null && spelled.Any(static one => one.Keys.Count > 0))
            {
                throw Refusal.Invalid("Only drafts can be published by keys.", "keys", "Leave the keys out.");
            }

            var transaction = Pipeline.Run(context, spelled);
            if (!request.DryRun)
            {
                transaction = transaction with
                {
                    Success = [.. transaction.Success, .. ReleaseEncoder.Deltas(context)],
                };
            }

            var planned = ReleasePlan.Of(context, later is null ? context.Impact : ChangeImpact.None);
            planned = isPreviewed ? planned.WithPreview(context) : planned;
            var rights = ConfigRights.ToPublish(context.Change.Paths);
            var update = new Update<ReleasePlan>(planned, context.NeedsCensus ? null : transaction, rights)
            {
                Audit = context.Audit,
                Quota = context.Change.MayExceedQuota ? QuotaRule.Overdraft : QuotaRule.Enforced,
            };
            answers = null;
            return questioner is null || context.NeedsCensus || !QuestionRule.Covers(context)
                ? update
                : AfterQuestions(context, update);
        }

        // The transaction is kept during the questions, because planning a shared change again takes long.
        Update<ReleasePlan> AfterQuestions(ChangeContext context, Update<ReleasePlan> update)
        {
            context.Census ??= later is { IsCompletedSuccessfully: true } ? later.Result : null;
            var questions = later is null || context.Census is not null ? QuestionPlan.OfRelease(context) : null;
            return questions is not null && questioner!.Known(questions) is { } known
                ? Answered(known)
                : update with
                {
                    Deferred = AskAsync,
                };

            async Task<Update<ReleasePlan>> AskAsync()
            {
                if (questions is null)
                {
                    context.Census = await later!;
                    questions = await store.RunAsync(
                        WorkClass.ConfigRead,
                        _ => QuestionPlan.OfRelease(context),
                        cancellation
                    );
                }

                return Answered(await questioner!.AskAsync(questions, cancellation));
            }

            Update<ReleasePlan> Answered(Answers given)
            {
                answers = given;
                if (!request.DryRun)
                {
                    given.RequireConsent();
                }

                return update with
                {
                    Audit = context.Audit,
                };
            }
        }
    }

    /// <summary>The release is made, so a failure only leaves the impact incomplete.</summary>
    private async Task<ChangeImpact> ImpactAfterCommitAsync(
        ChangeContext context,
        Answers? answers,
        Task<InstanceCensus> census,
        long revision,
        CancellationToken cancellation
    )
    {
        store.Context?.ReleasePermit();
        context.Census = await census;
        await context.Census.WhenDelivered(revision);
        try
        {
            return await store.RunAsync(
                WorkClass.ConfigRead,
                _ => answers?.AddToWhole(context.Impact) ?? context.Impact,
                cancellation
            );
        }
        catch (Exception e) when (e is StoreException or ConfigException)
        {
            var incomplete = ImpactText.Describe(new() { Incomplete = true }, context);
            return answers?.AddTo(incomplete) ?? incomplete;
        }
    }
}

using System.Security.Cryptography;
using Concord.Admission;
using Concord.Configuration.Approvals;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Releases.Questions;
using Concord.Configuration.Storage;
using Concord.Configuration.Webhooks;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Store;
using Harms = Concord.Protocol.V1.Harms;

namespace Concord.Configuration.Reviews;

/// <param name="Plan">The fingerprint that the caller has seen. Empty means the change as it was requested.</param>
/// <param name="At">Only to schedule.</param>
/// <param name="Strategy">To publish or schedule: a rollout strategy. Empty means the required one, if any.</param>
public sealed record ReviewAction(
    string Author,
    string Comment = "",
    string Plan = "",
    DateTimeOffset? At = null,
    string Strategy = ""
)
{
    /// <summary>To publish or schedule. Settings start a rollout, also without a strategy.</summary>
    public RolloutSettings? Rollout { get; init; }

    /// <summary>To request, publish or schedule.</summary>
    public Confirmations Confirmed { get; init; } = Confirmations.None;

    /// <summary>The request comes from applying a directory.</summary>
    internal bool IsFromFiles { get; init; }
}

/// <summary>Requests, decides and publishes reviews on behalf of one caller.</summary>
public sealed class ConfigReviews(ConfigStore store, TimeProvider time, ConfigReleases releases)
{
    /// <summary>Each release reads the open reviews.</summary>
    private const int OpenMax = 2_000;

    /// <summary>A review is one value. It can still be closed when it is full.</summary>
    private const int TimelineCharacters = 100_000;
    private const int EntryCharacters = 200;
    private const int PageSize = 50;

    private static readonly UpdateOptions Options = new(
        "The review",
        ConfigLimits.PublishAttempts,
        WorkClass.ConfigEdit,
        IsDryRun: false
    );

    /// <summary>
    /// Opens one review for all targets. It replaces earlier reviews of the same keys, unless nothing has changed.
    /// </summary>
    /// <param name="rollbackTo">0 for the drafts.</param>
    /// <param name="request">Its comment is the message of the release. With a time, it is also scheduled.</param>
    public async Task<ReviewReport> RequestAsync(
        IReadOnlyList<ReleaseTarget> targets,
        long rollbackTo,
        ReviewAction request,
        CancellationToken cancellation
    )
    {
        var census = await releases.Pipeline.TakeCensusAsync(store);
        var number = await OpenAsync(targets, rollbackTo, request, census, cancellation);
        return request.At is null
            ? await GetAsync(number, request.Author, cancellation)
            : await ActAsync(
                number,
                ReviewStep.Schedule.Verb,
                request with
                {
                    Comment = "",
                    Plan = "",
                    Confirmed = Confirmations.None,
                },
                cancellation
            );
    }

    /// <summary>
    /// As <see cref="RequestAsync"/>, for a caller who opens many reviews and needs only their numbers.
    /// </summary>
    internal async Task<long> OpenAsync(
        IReadOnlyList<ReleaseTarget> targets,
        long rollbackTo,
        ReviewAction request,
        InstanceCensus? census,
        CancellationToken cancellation
    )
    {
        var actor = store.ActorOf(request.Author);
        RequestText.CheckLength(request.Comment, ConfigLimits.MessageCharacters, "message");
        return (await store.UpdateAsync(Options, Plan, cancellation)).Result;

        Update<long> Plan(ConfigState state)
        {
            // A caller who has seen the plan of a publish means exactly its keys.
            var selection = new DraftSelection
            {
                JoinsOwnReviews = request.Plan.Length == 0,
                IgnoresReviews = request.IsFromFiles,
                TakesOthers = request.Confirmed.Has(Harms.Others),
            };

            // The files name each key, whoever has drafted it before.
            var confirmed = request.Confirmed.With(request.IsFromFiles ? [Harms.Others] : []);
            var view = Propose(state, targets, rollbackTo, request.Comment, actor, selection, confirmed);
            var context = view.Check.Context;
            context.Census = census;
            new SeenPlanPolicy().Apply(
                new(state, context.Change, context.Request with { IfPlan = request.Plan }, context.Time)
            );
            ChangePipeline.Default.Validate(context);

            if (request.At is not null)
            {
                CheckSchedule(view, request);
            }

            var earlier = Replaced(view, request.IsFromFiles);
            if (
                earlier is [var same]
                && same.Timeline[0].Plan == ReviewFingerprint.Of(context, same)
                && context.Change.Selected?.Taken.All(one => one.Holder?.Number == same.Number) != false
            )
            {
                return Reconfirm(Find(state, same.Number, request.Author, census, request.Confirmed));
            }

            var review = WithConfirmed(view).With(ReviewStep.Request, actor, context.Time, "", view.Check.Fingerprint);
            var replaced = earlier.Select(one =>
                one.With(ReviewStep.Withdraw, actor, context.Time, $"Review {review.Number} replaces it.")
            );
            return Save(
                view,
                ReviewStep.Request,
                request with
                {
                    Plan = view.Check.Fingerprint,
                },
                [review, .. replaced]
            );
        }
    }

    /// <param name="verb">That of a <see cref="ReviewStep"/>.</param>
    public async Task<ReviewReport> ActAsync(
        long number,
        string verb,
        ReviewAction action,
        CancellationToken cancellation
    )
    {
        var steps = ReviewStep.All.Where(static one => one != ReviewStep.Request).ToList();
        var step = steps.Find(one => one.Verb == verb)
            ?? throw Refusal.Invalid(
                $"'{ConfigNames.Shorten(verb)}' is not an action.",
                "action",
                $"Use {string.Join(", ", steps.Select(static one => one.Verb))}."
            );
        RequestText.CheckLength(action.Comment, ConfigLimits.MessageCharacters, "comment");
        if (action.At is not null && step != ReviewStep.Schedule)
        {
            throw Refusal.Invalid($"The action {verb} takes no time.", "at", "Use the action schedule.");
        }

        if (action.Confirmed.Words.Any() && step != ReviewStep.Publish && step != ReviewStep.Schedule)
        {
            throw Refusal.Invalid(
                $"The action {verb} confirms nothing.",
                Confirmations.Field,
                "Confirm when you publish."
            );
        }

        if (step == ReviewStep.Publish)
        {
            var outcome = await PublishAsync(number, action, schedule: null, cancellation);
            return await ReportAsync(number, action.Author, census: null, cancellation) with { Published = outcome };
        }

        var census =
            step == ReviewStep.Schedule || TellsImpact(step, store.View())
                ? await releases.Pipeline.TakeCensusAsync(store)
                : null;
        await store.UpdateAsync(
            Options,
            state => Act(Find(state, number, action.Author, census, action.Confirmed).RequireOpen(), step, action),
            cancellation
        );
        return await GetAsync(number, action.Author, cancellation);
    }

    /// <param name="author">Decides whether the caller may approve, where nobody signs in.</param>
    public async Task<ReviewReport> GetAsync(long number, string author, CancellationToken cancellation) =>
        await ReportAsync(number, author, await releases.Pipeline.TakeCensusAsync(store), cancellation);

    /// <summary>Newest first.</summary>
    /// <param name="before">Only lower numbers; 0 for all.</param>
    public Task<ReviewPage> ListAsync(bool withClosed, long before, CancellationToken cancellation) =>
        store.ReadAsync(
            state =>
            {
                var last = Math.Min(before > 0 ? before - 1 : long.MaxValue, ApprovalRecords.LastNumber(state));
                var records = withClosed
                    ? Enumerable
                        .Sequence(last, 0, -1)
                        .Select(number => ApprovalRecords.Review(state, number))
                        .OfType<ReviewRecord>()
                    : ApprovalRecords.Open(state).Where(one => one.Number <= last).Reverse();
                var visible = records
                    .Select(one => new ReviewView(state, one, store.ActorOf(""), time.GetUtcNow()))
                    .Where(static view => view.Participation.Count > 0)
                    .Select(static view => view.Summary())
                    .Take(PageSize + 1)
                    .ToList();
                return new ReviewPage([.. visible.Take(PageSize)], visible.Count > PageSize);
            },
            cancellation
        );

    /// <summary>What the policies would ask of a publish or a rollback.</summary>
    public Task<PolicyRequirements> RequirementsAsync(
        IReadOnlyList<ReleaseTarget> targets,
        long rollbackTo,
        CancellationToken cancellation
    ) =>
        store.ReadAsync(
            state =>
            {
                var context = Propose(
                    state,
                    targets,
                    rollbackTo,
                    "",
                    store.ActorOf(""),
                    new(),
                    Confirmations.None
                ).Check.Context;
                return PolicyRequirements.Of(new(context, PolicyCheck.ReviewsOf(context) is [var only] ? only : null));
            },
            cancellation
        );

    /// <param name="schedule">The release is made only while the review has this schedule. Null for a person.</param>
    internal async Task<ReleaseOutcome> PublishAsync(
        long number,
        ReviewAction action,
        ReviewSchedule? schedule,
        CancellationToken cancellation
    )
    {
        var (review, plan, rollout) = await store.ReadAsync(
            state =>
            {
                var view = Find(state, number, action.Author, census: null, action.Confirmed).RequireOpen();
                return (view.Record, PlanToPublish(view, action), RolloutOf(view, action));
            },
            cancellation
        );
        var guarded = releases.With(new SameReview(number, plan, schedule));
        var request = new ReleaseRequest(action.Author, review.Message)
        {
            Rollout = rollout,
            Confirmed = action.Confirmed.With(review.Confirmed),
        };
        return await (
            review.RollbackTo > 0
                ? guarded.RollbackAsync(review.RollbackTo, review.ReleaseTargets(), request, cancellation)
                : guarded.ReleaseAsync(
                    (state, spelled, actor) => PublishPlanner.Plan(state, spelled, actor, new() { Review = review }),
                    review.ReleaseTargets(),
                    request,
                    cancellation
                )
        );
    }

    /// <summary>Leaves a review to people, unless it was published or scheduled again in the meantime.</summary>
    internal Task UnscheduleAsync(
        long number,
        ReviewSchedule schedule,
        string reason,
        CancellationToken cancellation
    ) =>
        store.UpdateAsync(
            Options,
            state =>
                Find(state, number, "") is var view && view.Record.Schedule == schedule
                    ? Act(view, ReviewStep.Unschedule, new("concord", reason))
                    : new(number, null, []),
            cancellation
        );

    private ReviewView Find(
        ConfigState state,
        long number,
        string author,
        InstanceCensus? census = null,
        Confirmations? confirmed = null
    ) =>
        ReviewView.Find(
            state,
            number,
            store.ActorOf(author),
            time.GetUtcNow(),
            census,
            confirmed ?? Confirmations.None
        );

    private async Task<ReviewReport> ReportAsync(
        long number,
        string author,
        InstanceCensus? census,
        CancellationToken cancellation
    )
    {
        var (report, questions) = await store.ReadAsync(Read, cancellation);
        if (report.Change is not { } change)
        {
            return report;
        }

        var impact = await releases.Pipeline.WithAnswersAsync(store, change.Impact, questions, cancellation);
        return report with { Change = change with { Impact = impact } };

        (ReviewReport, QuestionPlan?) Read(ConfigState state)
        {
            var view = Find(state, number, author, census);
            var read = view.Report();
            var asks = read.Change is not null && QuestionRule.Covers(view.Check.Context);
            return (read, asks ? QuestionPlan.OfPreview(view.Check, isReviewed: true) : null);
        }
    }

    /// <summary>Webhooks get the impact with the steps that bring a change closer to its release.</summary>
    private static bool TellsImpact(ReviewStep step, KeySpaceView view) =>
        (step == ReviewStep.Request || step == ReviewStep.Approve || step == ReviewStep.Schedule)
        && Outbox.Webhooks(view).Any();

    /// <summary>The review with the marks of its harms. Its keys are fixed, so their authors need none.</summary>
    /// <exception cref="ConfigException">Neither the review nor the caller confirms one of them.</exception>
    private ReviewRecord WithConfirmed(ReviewView view)
    {
        var (context, known) = (view.Check.Context, view.Record.Confirmed ?? []);
        var added = HarmPolicy
            .RequireOfPlan(context)
            .Where(static one => one.Word != Harms.Others)
            .Select(static one => one.Mark)
            // The instances are asked only when it is published, so this word has no subjects.
            .Concat(view.Confirmed.Words.Intersect([Harms.Rejected]))
            .Except(known)
            .ToList();
        if (added.Count == 0)
        {
            return view.Record;
        }

        store.Require(Feature.ConfirmedReviews);
        return view.Record with { Confirmed = [.. known, .. added] };
    }

    /// <summary>A repeated request keeps the approvals, also if it confirms harm that has appeared since.</summary>
    private Update<long> Reconfirm(ReviewView view) =>
        WithConfirmed(view) is var review && review == view.Record
            ? new(review.Number, null, [])
            : Act(view, ReviewStep.Comment, new(view.Check.Context.Request.Author, "New harm is confirmed."), review);

    /// <summary>A review that is not stored yet.</summary>
    private ReviewView Propose(
        ConfigState state,
        IReadOnlyList<ReleaseTarget> targets,
        long rollbackTo,
        string message,
        Actor actor,
        DraftSelection selection,
        Confirmations confirmed
    )
    {
        if (rollbackTo > 0 && targets.Any(static one => one.Keys.Count > 0))
        {
            throw Refusal.Invalid("A rollback has no drafted keys.", "keys", "Leave the keys out.");
        }

        if (rollbackTo < 0 || targets.Count > ConfigLimits.TargetsPerRelease)
        {
            throw rollbackTo < 0
                ? Refusal.Invalid($"{rollbackTo} is not a release.", "rollback_to", "See 'concord config history'.")
                : Refusal.Of(
                    ConfigErrorCode.TooLarge,
                    $"A review can have {ConfigLimits.TargetsPerRelease} targets.",
                    "Request several reviews.",
                    "targets"
                );
        }

        var spelled = state.Spelled(targets);
        var record = new ReviewRecord(
            ApprovalRecords.LastNumber(state) + 1,
            [
                .. spelled
                    .Select(static one => new ReviewTarget(
                        one.Application,
                        one.Environment,
                        one.Selector.Text,
                        one.Name
                    ))
                    .Distinct(),
            ],
            rollbackTo,
            message,
            RandomNumberGenerator.GetBytes(16),
            []
        )
        {
            HasKeys = rollbackTo == 0,
            IsNarrow = store.Has(Feature.NarrowApprovals),
        };
        var view = new ReviewView(state, record, actor, time.GetUtcNow())
        {
            Targets = [.. spelled.Select(static one => one with { ExpectedRelease = null })],
            Selection = selection,
            Confirmed = confirmed,
        }.RequireMayRequest();
        TargetCheck.Require(spelled, state);
        return view;
    }

    /// <summary>A drafted key has one open review at most, so a release finds it without being told.</summary>
    private static List<ReviewRecord> Replaced(ReviewView view, bool isFromFiles)
    {
        var open = ApprovalRecords.Open(view.State).ToList();
        var targets = view.Record.Targets.ToHashSet();
        var environments = targets.Select(Whole).ToHashSet();
        var change = view.Check.Context.Change;
        var documents = change.Documents.ToDictionary(static one => one.Path);
        var taken = change.Selected?.Taken.Select(static one => one.Holder?.Number).ToHashSet() ?? [];
        var overlapping = open.FindAll(one =>
            one.RollbackTo == view.Record.RollbackTo
            && one.Targets.Any(old => IsCovered(old) || environments.Contains(old))
            && (taken.Contains(one.Number) || !KeepsChanges(one))
        );
        if (
            overlapping.Find(one =>
                KeepsChanges(one) || !(one.HasKeys || one.Targets.All(old => IsCovered(old) || IsSuperseded(old)))
            ) is
            { } wider
        )
        {
            throw Refusal.Of(
                ConfigErrorCode.Conflict,
                $"Review {wider.Number} has a part of this change, and other changes too.",
                "Publish or withdraw it first, or name all of its targets and keys.",
                "targets"
            );
        }

        return open.Count - overlapping.Count < OpenMax
            ? overlapping
            : throw Refusal.Of(ConfigErrorCode.TooLarge, $"{OpenMax} reviews are open.", "Publish or withdraw some.");

        static ReviewTarget Whole(ReviewTarget target) => target with { Name = null, Selector = "" };

        bool IsCovered(ReviewTarget old) => targets.Contains(old) || targets.Contains(Whole(old));

        // Something of the older review is drafted, and is no part of the new one.
        bool KeepsChanges(ReviewRecord old) =>
            old.RollbackTo == 0
            && old.ReleaseTargets()
                .SelectMany(view.State.Drafts)
                .Select(one =>
                    documents.TryGetValue(one.Path, out var document) ? document.Rest
                    : IsOutdated(one) || change.UnchangedDrafts.Any(same => same.Path == one.Path) ? null
                    : one.Record
                )
                .Any(rest => rest is not null && (!old.HasKeys || rest.HasKeysOf(old.Number)));

        bool IsOutdated(StoredDraft draft) =>
            isFromFiles && draft.Record.Commit is not null && view.State.Rights.MayEdit(draft.Path);

        // Newer files may have taken a part of the change back. Its draft is then gone, or left from older files.
        bool IsSuperseded(ReviewTarget old) =>
            view.Record.RollbackTo == 0 && view.State.Drafts(old.ToReleaseTarget()).All(IsOutdated);
    }

    private Update<long> Act(ReviewView view, ReviewStep step, ReviewAction action, ReviewRecord? changed = null)
    {
        var (review, plan) = (changed ?? view.Record, "");
        if (step == ReviewStep.Approve || step == ReviewStep.Reject)
        {
            plan =
                view.RefusesApproval() is { } refusal ? throw refusal
                : step.Closes ? ""
                : view.RequireSeen(action.Plan);
        }
        else if (step == ReviewStep.Schedule)
        {
            var at = CheckSchedule(view, action);
            plan = PlanToPublish(view, action);
            review = WithConfirmed(view) with
            {
                Schedule = new(at, store.User, action.Author, plan, action.Strategy) { Rollout = action.Rollout },
            };
            action = action with { Comment = $"For {at:u}. {action.Comment}".TrimEnd() };
        }
        else if (step == ReviewStep.Withdraw)
        {
            view.RequireMayRequest();
        }
        else if (step == ReviewStep.Comment && string.IsNullOrWhiteSpace(action.Comment))
        {
            throw Refusal.Invalid("The comment is empty.", "comment", "Write a text.");
        }

        if (step == ReviewStep.Unschedule && review.Schedule is null)
        {
            throw Refusal.Of(
                ConfigErrorCode.Conflict,
                $"Review {review.Number} is not scheduled.",
                "No action is needed."
            );
        }

        if (
            !step.Closes
            && step != ReviewStep.Unschedule
            && review.Timeline.Sum(static one => EntryCharacters + one.Comment.Length) > TimelineCharacters
        )
        {
            throw Refusal.Of(
                ConfigErrorCode.TooLarge,
                $"Review {review.Number} has too many comments.",
                "Withdraw it and request a new one."
            );
        }

        return Save(
            view,
            step,
            action with
            {
                Plan = plan,
            },
            [review.With(step, store.ActorOf(action.Author), time.GetUtcNow(), action.Comment, plan)]
        );
    }

    /// <summary>Where approvals are required, they vouch for an edited change. Otherwise the publisher must.</summary>
    private static string PlanToPublish(ReviewView view, ReviewAction action) =>
        action.Plan.Length == 0 && view.Check.Protections.Any(static one => one.Policy.Approvals > 0)
            ? view.Check.Fingerprint
            : view.RequireSeen(action.Plan);

    /// <summary>Null if all instances get the release at once.</summary>
    private static RolloutPlan? RolloutOf(ReviewView view, ReviewAction action)
    {
        var required = view.Check.Rollout;
        var strategy = action.Strategy.Length > 0 ? action.Strategy : required?.Strategy;
        if (strategy is null && action.Rollout is null or { IsEmpty: true })
        {
            return null;
        }

        var plan = RolloutPlan.From(strategy ?? "", action.Rollout ?? RolloutSettings.None, "rollout");
        return required?.Complete(plan) ?? plan;
    }

    /// <summary>Refuses now what is certain to fail later. Approvals may still come.</summary>
    private DateTimeOffset CheckSchedule(ReviewView view, ReviewAction action)
    {
        view.State.Rights.RequirePublish(view.Check.Context.Change.Paths, []);
        var now = time.GetUtcNow();
        if (action.At is not { } at || at <= now || at > now.AddYears(1))
        {
            throw Refusal.Invalid("The time must be within the next year.", "at", $"It is {now:u} on the server.");
        }

        ApprovalPolicy.RequireNoFreeze(view.Check, at);
        if (RolloutOf(view, action) is { } rollout)
        {
            ApprovalPolicy.RequireRollout(view.Check, rollout);
        }

        return at;
    }

    private static Update<long> Save(ReviewView view, ReviewStep step, ReviewAction action, List<ReviewRecord> reviews)
    {
        var number = view.Record.Number;
        var impact = TellsImpact(step, view.State.Store) ? view.Check.Context.Analysis.WithoutNames() : null;
        var saves = reviews.ConvertAll(one =>
            ApprovalRecords.Save(view.State, one, one.Number == number ? impact : null)
        );
        if (step == ReviewStep.Request ? view.Record.HasKeys : step == ReviewStep.Reject)
        {
            saves.AddRange(ReviewMarks.Of(view, isRejected: step == ReviewStep.Reject));
        }

        return new(
            number,
            new(
                [.. saves.SelectMany(static one => one.Comparisons)],
                [.. saves.SelectMany(static one => one.Success)],
                []
            ),
            view.Participation
        )
        {
            Audit = new AuditEvent($"review.{step.Verb}", string.Join(", ", view.Targets))
            {
                Detail = action.Plan.Length > 0 ? $"review {number}, plan {action.Plan}" : $"review {number}",
                Reason = action.Comment,
                Author = action.Author,
            },

            // A full store must not keep anybody from stopping a release.
            Quota = step.Closes || step == ReviewStep.Unschedule ? QuotaRule.Overdraft : QuotaRule.Enforced,
        };
    }

    /// <summary>Refuses the release if the review or its drafts have changed since they were read.</summary>
    private sealed class SameReview(long number, string plan, ReviewSchedule? schedule) : IChangePolicy
    {
        public void Apply(ChangeContext context)
        {
            if (
                context.Clearance?.Review != number
                || ApprovalRecords.Review(context.Before, number) is not { } review
                || (schedule is not null && review.Schedule != schedule)
                || ReviewFingerprint.Of(context, review) != plan
            )
            {
                throw Refusal.Of(
                    ConfigErrorCode.Conflict,
                    $"Review {number} has just changed.",
                    "Look at it again.",
                    "plan"
                );
            }
        }
    }
}

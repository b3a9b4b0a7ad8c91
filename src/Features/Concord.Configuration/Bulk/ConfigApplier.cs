using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Releases.Questions;
using Concord.Configuration.Reviews;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Bulk;

/// <summary>Makes files the published state: in one release if the policies allow it, or else in one review.</summary>
public sealed class ConfigApplier(ConfigStore store, ConfigReleases releases, ConfigReviews reviews)
{
    public async Task<ApplyReport> ApplyAsync(ApplyRequest request, CancellationToken cancellation)
    {
        Check(request);
        var census = await releases.Pipeline.TakeCensusAsync(store);
        var ((report, targets, questions), _) = await store.UpdateAsync(
            DraftBatch.Options(request.DryRun),
            state => Prepare(state, request, census),
            cancellation
        );
        if (report is null)
        {
            var release = new DirectRelease(store, request);
            var outcome = await releases
                .With(release)
                .ReleaseAsync(
                    release.Plan,
                    [],
                    new(request.Author, request.Message) { Confirmed = request.Confirmed },
                    cancellation
                );
            return release.Report! with
            {
                Release = outcome.Plan.Number,
                Notes = [.. release.Report!.Notes, .. outcome.Notes],
                Impact = outcome.Plan.Impact,
            };
        }

        if (request.DryRun || !report.NeedsReview)
        {
            return report with
            {
                Impact = await releases.Pipeline.WithAnswersAsync(store, report.Impact, questions, cancellation),
            };
        }

        // If this fails, the drafts stay, and the next call requests their review.
        var review = await reviews.RequestAsync(
            targets,
            rollbackTo: 0,
            new(request.Author, request.Message) { IsFromFiles = true, Confirmed = request.Confirmed },
            cancellation
        );
        return report with { Review = review.Review.Number, Impact = review.Impact ?? ChangeImpact.None };
    }

    private static void Check(ApplyRequest request)
    {
        RequestText.CheckLength(request.Message, ConfigLimits.MessageCharacters, "message");
        RequestText.CheckLength(request.Commit, ConfigLimits.AuthorCharacters, "commit");
        if (request.Applications.All(static one => one.Files.Count == 0))
        {
            throw Refusal.Invalid("There is no document to apply.", "applications", "Check the directory.");
        }

        var names = new HashSet<string>();
        if (
            request.Applications.FirstOrDefault(one =>
                !names.Add(one.Name) || one.Files.Any(file => file.Path.Application != one.Name)
            ) is
            { } mixed
        )
        {
            throw Refusal.Invalid(
                $"'{mixed.Name}' is listed twice, or has documents of another application.",
                "applications",
                "List each application once, with its own documents."
            );
        }
    }

    /// <summary>Does all but the release or the review. There is no report if the change can be released now.</summary>
    private Update<Prepared> Prepare(ConfigState state, ApplyRequest request, InstanceCensus? census)
    {
        using var batch = new DraftBatch(store, state, request.Author);
        var plan = new ApplyPlan(batch, request, store.ActorOf(request.Author), store.Time.GetUtcNow());
        var context = new ChangeContext(
            state,
            plan.Change,
            new(request.Author, request.Message, DryRun: true) { Confirmed = request.Confirmed },
            store.Time.GetUtcNow()
        )
        {
            Census = census,
        };
        var targets = plan
            .Change.Paths.Select(static path => new ReleaseTarget(
                path.Application,
                path.Environment,
                path.Name,
                path.Selector,
                null
            ))
            .ToList();

        // Approvals are left out: an approved review is published by a person or its schedule, not by the next call.
        var check = new PolicyCheck(context, review: null);
        var required = PolicyRequirements.Of(check);
        var needsReview =
            targets.Count > 0
            && (
                request.Review
                || !required.IsApproved
                || required.Strategy.Length > 0
                || !(required.MayPublish || request.DryRun)
            );
        if (!request.DryRun)
        {
            if (targets.Count > 0 && !needsReview)
            {
                return new(new(null, targets, null), null, []);
            }

            plan.Write(asDrafts: true);
        }

        releases.Pipeline.Validate(context);
        if (needsReview && !request.DryRun)
        {
            // The request of the review would refuse the same, but after the drafts are written.
            HarmPolicy.RequireOfPlan(context);
        }

        var report = plan.Report(context) with
        {
            NeedsReview = needsReview,
            Impact = request.DryRun ? context.Impact : ChangeImpact.None,
        };
        return batch.ToUpdate<Prepared>(
            new(
                required.Freeze.Length == 0 ? report : report with { Notes = [required.Freeze, .. report.Notes] },
                targets,
                request.DryRun ? QuestionPlan.OfPreview(check, isReviewed: false) : null
            ),
            "draft.apply",
            plan.Detail,
            targets.Count > 0 ? null : string.Join(", ", request.Applications.Select(static one => one.Name))
        );
    }

    /// <param name="Questions">Only for a dry run.</param>
    private sealed record Prepared(ApplyReport? Report, List<ReleaseTarget> Targets, QuestionPlan? Questions);

    /// <summary>Plans each attempt of the release, and commits the plan's other writes with it.</summary>
    private sealed class DirectRelease(ConfigStore store, ApplyRequest request) : IChangePolicy
    {
        private Update<ApplyPlan>? _attempt;

        public ApplyReport? Report { get; private set; }

        public ChangeSet Plan(ConfigState state, IReadOnlyList<ReleaseTarget> _, Actor actor)
        {
            using var batch = new DraftBatch(store, state, request.Author);
            var plan = new ApplyPlan(batch, request, actor, store.Time.GetUtcNow());
            plan.Write(asDrafts: false);
            _attempt = batch.ToUpdate(plan, "draft.apply", plan.Detail);
            return plan.Change.Documents.Count > 0
                ? plan.Change
                : throw NothingToPublish.Error("Somebody has just published the same documents.", "Apply again.");
        }

        public void Apply(ChangeContext context)
        {
            var (plan, transaction, _) = _attempt!;
            context.Require(transaction?.Comparisons ?? []);
            context.Require(
                plan.Change.Paths.Where(path => !context.Before.Exists(path.Application, path.Environment))
                    .SelectMany(path => ConfigDrafts.TwinStaysMissing(context.Before, path))
            );
            context.Write(transaction?.Success ?? []);
            context.Audit = context.Audit with { Detail = $"{context.Audit.Detail}; {plan.Detail}" };
            Report = plan.Report(context);
        }
    }
}

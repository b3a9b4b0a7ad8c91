using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Releases.Questions;
using Concord.Configuration.Reviews;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Bulk;

/// <summary>
/// Makes files the published state, in parts: one release for each environment name if the policies allow it, and
/// otherwise one review for each application and environment. An object serves one call.
/// </summary>
public sealed class ConfigApplier(ConfigStore store, ConfigReleases releases, ConfigReviews reviews)
{
    private readonly List<PartReport> _done = [];
    private readonly List<string> _notes = [];

    /// <summary>The applications whose schema an earlier part has stored.</summary>
    private readonly HashSet<string> _stored = [];

    /// <summary>That of the last release.</summary>
    private ChangeImpact? _impact;

    /// <exception cref="ConfigException">A file is malformed, or there is only one part, and it is refused.</exception>
    public async Task<ApplyReport> ApplyAsync(ApplyRequest request, CancellationToken cancellation)
    {
        Check(request);
        var census = await releases.Pipeline.TakeCensusAsync(store);
        var ((report, parts, bookkeeping, questions), _) = await store.UpdateAsync(
            DraftBatch.Options(isDryRun: true),
            state => new Update<Prepared>(Prepare(state, request, census), null, []),
            cancellation
        );
        var ready = parts.Where(static one => one.State == PartState.Planned).ToLookup(static one => one.NeedsReview);
        foreach (var environment in ready[false].GroupBy(static one => one.Environments))
        {
            await ReleaseAsync([.. environment], request, cancellation);
        }

        foreach (var part in ready[true])
        {
            await ReviewAsync(part, request, census, cancellation);
        }

        _done.AddRange(parts.Where(static one => one.State != PartState.Planned).Select(one => ReportOf(Pending(one))));
        var refusal = _done is [{ State: PartState.Refused } only] ? only.Error : null;

        // A refused call changes nothing, except that no review may keep what the files have taken back.
        if (!request.DryRun && (refusal is null || bookkeeping.OutdatedDrafts.Count > 0))
        {
            await WriteAsync(
                request,
                batch => bookkeeping.Write(batch, store.ActorOf(request.Author), store.Time.GetUtcNow()),
                $"applied {request.Commit}".TrimEnd(),
                request.Applications.Select(static one => one.Name),
                cancellation
            );
        }

        return refusal is not null
            ? throw new ConfigException(refusal)
            : report with
            {
                Parts = _done,
                Notes = [.. report.Notes.Union(_notes).Take(ConfigLimits.ProblemsListed)],
                Impact = await ImpactAsync(request, report.Impact, questions, cancellation),
            };
    }

    private static void Check(ApplyRequest request)
    {
        RequestText.CheckLength(request.Message, ConfigLimits.MessageCharacters, "message");
        RequestText.CheckLength(request.Commit, ConfigLimits.AuthorCharacters, "commit");
        if (request.Applications.All(static one => one.Files.Count == 0))
        {
            throw Refusal.Invalid("There is no document to apply.", "applications", "Check the directory.");
        }

        ApplicationFiles.RequireSeparate(request.Applications);
    }

    private static PartReport ReportOf(ApplyPart part) =>
        new(
            [.. part.Changes.Select(static one => one.Path.Text), .. part.Schemas.Select(static one => one.Path)],
            part.State
        )
        {
            NeedsReview = part.NeedsReview,
            Review = part.Review,
            Error = part.Error,
        };

    private Prepared Prepare(ConfigState state, ApplyRequest request, InstanceCensus? census)
    {
        using var batch = new DraftBatch(store, state, request.Author);
        var actor = store.ActorOf(request.Author);
        var plan = new ApplyPlan(batch, request, actor, store.Time.GetUtcNow(), releases.Pipeline, census);
        var isForeseen = request.DryRun || plan.Parts.Count(static one => one.State == PartState.Planned) > 1;
        return new(
            plan.Report() with
            {
                Impact = isForeseen ? plan.Whole.Impact : ChangeImpact.None,
            },
            plan.Parts,
            plan.Bookkeeping,
            request.DryRun ? QuestionPlan.OfPreview(new(plan.Whole, review: null), isReviewed: false) : null
        );
    }

    /// <summary>
    /// A single release or review knows its own impact. Several have the one that was planned for all.
    /// </summary>
    private async Task<ChangeImpact> ImpactAsync(
        ApplyRequest request,
        ChangeImpact planned,
        QuestionPlan? questions,
        CancellationToken cancellation
    ) =>
        _done.FindAll(static one => one.Release > 0 || one.Review > 0) switch
        {
            _ when request.DryRun => await releases.Pipeline.WithAnswersAsync(store, planned, questions, cancellation),
            [] => ChangeImpact.None,
            [{ Review: > 0 } only] => (await reviews.GetAsync(only.Review, request.Author, cancellation)).Impact
                ?? ChangeImpact.None,
            [_] => _impact!,
            _ => planned,
        };

    /// <summary>The part without the schemas that are stored by now.</summary>
    private ApplyPart Pending(ApplyPart part) =>
        part with
        {
            Schemas = [.. part.Schemas.Where(one => !_stored.Contains(one.Application))],
        };

    private void Finish(ApplyPart part, PartReport report)
    {
        _stored.UnionWith(part.Schemas.Select(static one => one.Application));
        _done.Add(report);
    }

    private async Task ReleaseAsync(ApplyPart[] parts, ApplyRequest request, CancellationToken cancellation)
    {
        var whole = Pending(ApplyPart.Together(parts));
        try
        {
            var number = request.DryRun ? 0 : await PublishAsync(whole, request, cancellation);
            var state = request.DryRun ? PartState.Planned : PartState.Published;
            Finish(whole, ReportOf(whole) with { State = state, Release = number });
        }
        catch (ConfigException e) when (parts.Length == 1)
        {
            _done.Add(ReportOf(whole with { State = PartState.Refused, Error = e.Error }));
        }
        catch (ConfigException)
        {
            // Only the release shows some refusals, such as that of a running service. Halving finds their parts.
            await ReleaseAsync(parts[..(parts.Length / 2)], request, cancellation);
            await ReleaseAsync(parts[(parts.Length / 2)..], request, cancellation);
        }
    }

    /// <returns>The release; 0 for schemas alone.</returns>
    private async Task<long> PublishAsync(ApplyPart part, ApplyRequest request, CancellationToken cancellation)
    {
        if (part.Changes.Count == 0)
        {
            await WriteAsync(part, request, cancellation);
            return 0;
        }

        var release = new DirectRelease(store, part, request);
        var outcome = await releases
            .With(release)
            .ReleaseAsync(
                release.Plan,
                [],
                new(request.Author, request.Message) { Confirmed = request.Confirmed },
                cancellation
            );
        _notes.AddRange(outcome.Notes);
        _impact = outcome.Plan.Impact;
        return outcome.Plan.Number;
    }

    private async Task ReviewAsync(
        ApplyPart part,
        ApplyRequest request,
        InstanceCensus? census,
        CancellationToken cancellation
    )
    {
        part = Pending(part);
        if (request.DryRun)
        {
            Finish(part, ReportOf(part));
            return;
        }

        try
        {
            // If the request fails, the drafts stay, and the next call requests their review.
            await WriteAsync(part, request, cancellation);
            _stored.UnionWith(part.Schemas.Select(static one => one.Application));

            // An open review is requested again only to confirm a harm that has appeared since.
            var number =
                part.Review > 0 && !request.Confirmed.Words.Any()
                    ? part.Review
                    : await reviews.OpenAsync(
                        [.. part.Changes.Select(static one => TargetOf(one.Path))],
                        rollbackTo: 0,
                        new(request.Author, request.Message) { IsFromFiles = true, Confirmed = request.Confirmed },
                        census,
                        cancellation
                    );
            _done.Add(ReportOf(part with { State = PartState.InReview, Review = number }));
        }
        catch (ConfigException e)
        {
            _done.Add(ReportOf(Pending(part) with { State = PartState.Refused, Error = e.Error, Review = 0 }));
        }

        static ReleaseTarget TargetOf(ConfigPath path) =>
            new(path.Application, path.Environment, path.Name, path.Selector, null);
    }

    private Task WriteAsync(ApplyPart part, ApplyRequest request, CancellationToken cancellation) =>
        WriteAsync(
            request,
            part.Write,
            part.Detail(request.Commit),
            part.Changes.Count > 0 ? null : part.Schemas.Select(static one => one.Application),
            cancellation
        );

    /// <param name="targets">For the audit log. Null names the environments of the drafts.</param>
    private async Task WriteAsync(
        ApplyRequest request,
        Action<DraftBatch> write,
        string detail,
        IEnumerable<string>? targets,
        CancellationToken cancellation
    ) =>
        await store.UpdateAsync(
            DraftBatch.Options(isDryRun: false),
            state =>
            {
                using var batch = new DraftBatch(store, state, request.Author);
                write(batch);
                return batch.ToUpdate(true, "draft.apply", detail, targets is null ? null : string.Join(", ", targets));
            },
            cancellation
        );

    /// <param name="Questions">Only for a dry run.</param>
    private sealed record Prepared(
        ApplyReport Report,
        IReadOnlyList<ApplyPart> Parts,
        Bookkeeping Bookkeeping,
        QuestionPlan? Questions
    );

    /// <summary>Plans each attempt of a release, and commits the part's other writes with it.</summary>
    private sealed class DirectRelease(ConfigStore store, ApplyPart part, ApplyRequest request) : IChangePolicy
    {
        private TransactionOperation? _writes;

        public ChangeSet Plan(ConfigState state, IReadOnlyList<ReleaseTarget> _, Actor actor)
        {
            using var batch = new DraftBatch(store, state, request.Author);
            part.Write(batch);
            _writes = batch.ToUpdate(true, "draft.apply", "").Transaction;
            return part.ToChangeSet(actor);
        }

        public void Apply(ChangeContext context)
        {
            context.Require(_writes?.Comparisons ?? []);
            context.Require(
                context
                    .Change.Paths.Where(path => !context.Before.Exists(path.Application, path.Environment))
                    .SelectMany(path => ConfigDrafts.TwinStaysMissing(context.Before, path))
            );
            context.Write(_writes?.Success ?? []);
            context.Audit = context.Audit with { Detail = $"{context.Audit.Detail}; {part.Detail(request.Commit)}" };
        }
    }
}

using Concord.Configuration.Approvals;
using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Reviews;
using Concord.Configuration.Storage;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Harms = Concord.Protocol.V1.Harms;

namespace Concord.Configuration.Bulk;

/// <summary>Divides what the files change into parts, and checks each part against one state of the store.</summary>
internal sealed class ApplyPlan
{
    private readonly DraftBatch _batch;
    private readonly ConfigState _state;
    private readonly ApplyRequest _request;
    private readonly Actor _actor;
    private readonly DateTimeOffset _time;
    private readonly ChangePipeline _pipeline;
    private readonly InstanceCensus? _census;
    private readonly FileComparison _files;
    private readonly Dictionary<string, SchemaChange> _schemas;
    private readonly HashSet<string> _freezes = [];

    /// <summary>The changed documents that this call leaves as they are.</summary>
    private readonly HashSet<ConfigPath> _stopped = [];

    public ApplyPlan(
        DraftBatch batch,
        ApplyRequest request,
        Actor actor,
        DateTimeOffset time,
        ChangePipeline pipeline,
        InstanceCensus? census
    )
    {
        (_batch, _state, _request, _actor) = (batch, batch.State, request, actor);
        (_time, _pipeline, _census) = (time, pipeline, census);
        _files = new(batch, request, time);
        _schemas = _files.Schemas.Where(static one => one.IsReady).ToDictionary(static one => one.Application);

        var dependencies = new Dependencies(
            ContextOf(new(_files.Changes, [.. _schemas.Values]), isDryRun: true),
            _files.OutdatedReviews
        );
        var groups = _files
            .Changes.GroupBy(one => dependencies.GroupOf(one.Path))
            .ToLookup(static group => group.All(static one => one.IsReady));
        _stopped.UnionWith(groups[false].SelectMany(static group => group).Select(static one => one.Path));
        _stopped.ExceptWith(_files.OutdatedReviews.Keys);
        List<ApplyPart> ready = [.. Divide(groups[true]).Select(Check)];
        var carried = ready.SelectMany(static part => part.Schemas).Select(static one => one.Application);
        var alone = _schemas.Values.ExceptBy(carried, static one => one.Application).ToList();
        Parts =
        [
            .. _files.Schemas.Where(static one => !one.IsReady).Select(Stopped),
            .. alone.Count > 0 ? [new ApplyPart([], alone)] : (ApplyPart[])[],
            .. ready,
            .. groups[false].Where(static group => group.Any(static one => one.IsSelected)).Select(Stopped),
        ];
    }

    /// <summary>Those that need no review are not yet combined into releases.</summary>
    public IReadOnlyList<ApplyPart> Parts { get; }

    public Bookkeeping Bookkeeping => _files.Bookkeeping;

    /// <summary>All that is valid and could be applied. A dry run also shows what overwriting drift would do.</summary>
    public ChangeContext Whole =>
        field ??= ContextOf(
            ApplyPart.Together([
                .. Parts.Where(one => one.State == PartState.Planned || (_request.DryRun && OnlyDrifts(one))),
            ]),
            isDryRun: true
        );

    /// <summary>It has no parts and no impact yet.</summary>
    public ApplyReport Report()
    {
        // The documents that wait for a rollout come last.
        var shown = _files
            .Changes.Where(static one => one is { IsSelected: true, Error: null })
            .OrderBy(static one => one.Rollout)
            .ToList();
        var differences = ContextOf(new(shown, []), isDryRun: true)
            .Differences.ToLookup(static one => one.Path, SecretDiffs.Masked);
        var schemas = _files.Schemas.FindAll(static one => (one.Before ?? one.After) is not null);
        var violations = Whole
            .Change.Schemas.Where(static one => one.Value is not null)
            .SelectMany(one => ConfigSchemas.Check(Whole.After, one.Key, one.Value!.Compile()).Violations)
            .Select(static one => $"The new schema is violated: {one}.");
        return new(
            [
                .. shown.Select(one => new ApplyItem(
                    one.Path.Text,
                    KindOf(one.Change.Before, one.Change.After),
                    [.. differences[one.Path]]
                )),
                .. schemas.Select(static one => new ApplyItem(one.Path, KindOf(one.Before, one.After), [])),
            ],
            [.. shown.SelectMany(static one => one.Drift), .. schemas.Select(static one => one.Drift).OfType<Drift>()],
            _files.WithoutFile,
            [.. _freezes.Concat(violations).Concat(_files.Warnings).Take(ConfigLimits.ProblemsListed)]
        )
        {
            KeptSecrets = _files.KeptSecrets,
        };
    }

    private static KeyChangeKind KindOf(object? before, object? after) =>
        before is null ? KeyChangeKind.Added
        : after is null ? KeyChangeKind.Removed
        : KeyChangeKind.Changed;

    private static IEnumerable<Scope> ScopesOf(IEnumerable<FileChange> changes) =>
        changes.Select(static one => Dependencies.ScopeOf(one.Path)).Distinct();

    private static ApplyPart Stopped(SchemaChange schema) =>
        new([], [schema])
        {
            State = schema.Error is null ? PartState.Blocked : PartState.Refused,
            Error = schema.Error ?? DriftError([schema.Drift!]),
        };

    private static ApplyPart Stopped(IEnumerable<FileChange> group)
    {
        var selected = group.Where(static one => one.IsSelected).ToList();
        var drift = selected.Where(static one => !one.IsForced).SelectMany(static one => one.Drift).ToList();
        var refusal = selected.Find(static one => one.Error is not null)?.Error;
        var others = group.Where(static one => !one.IsSelected).Select(static one => one.Path).ToList();
        return new(selected, [])
        {
            State = refusal is null ? PartState.Blocked : PartState.Refused,
            Error = refusal
                ?? (
                    drift.Count > 0 ? DriftError(drift)
                    : selected.Find(static one => one.Rollout > 0) is { } staged
                        ? RolloutPolicy.Busy(staged.Rollout, $", and has another version of {staged.Path}").Error
                    : new(
                        ConfigErrorCode.Conflict,
                        $"This needs the change of {Refusal.Some(others)}, which is not selected.",
                        "",
                        "Select both with --app and --env."
                    )
                ),
        };
    }

    private static ConfigError DriftError(List<Drift> drift) =>
        new(
            ConfigErrorCode.Conflict,
            "This would overwrite changes that the files lack: "
                + Refusal.Some(drift.ConvertAll(static one => $"{one.Path} by {ConfigNames.Shorten(one.Author)}"))
                + ".",
            "force",
            (
                drift.TrueForAll(static one => one.Message == Drift.OfDraft && one.Release == 0)
                    ? "Have the draft published or discarded"
                    : "Merge them into the files with 'concord pull DIR'"
            ) + $", or overwrite with --force {drift[0].Path}."
        );

    /// <summary>
    /// Groups in the same environments of the same applications are one part. An environment also has only one review,
    /// because it can have only one rollout at a time.
    /// </summary>
    private IEnumerable<ApplyPart> Divide(IEnumerable<IEnumerable<FileChange>> groups)
    {
        var parts = groups
            .GroupBy(static group => string.Join(' ', ScopesOf(group)), static group => new ApplyPart([.. group], []))
            .Select(same => WithSchemas(ApplyPart.Together([.. same])))
            .ToLookup(NeedsReview);
        var reviews = new Groups<Scope>();
        foreach (var part in parts[true])
        {
            reviews.Join(ScopesOf(part.Changes));
        }

        return parts[false]
            .OrderBy(static part => part.Environments, StringComparer.Ordinal)
            .Concat(
                parts[true]
                    .GroupBy(part => reviews.Of(ScopesOf(part.Changes).First()))
                    .Select(static same => ApplyPart.Together([.. same]) with { NeedsReview = true })
            );
    }

    private ApplyPart WithSchemas(ApplyPart part)
    {
        var own =
            _schemas.Count == 0 ? [] : part.Changes.Select(static one => one.Path.Application).Distinct().ToList();
        var reached = own.Union(own.SelectMany(_state.Importing).Select(static list => list.Path.Application));
        return part with { Schemas = [.. reached.Where(_schemas.ContainsKey).Select(name => _schemas[name])] };
    }

    /// <summary>Approvals are left out: an approved review is published by a person or its schedule.</summary>
    private bool NeedsReview(ApplyPart part)
    {
        var required = PolicyRequirements.Of(new(ContextOf(part, isDryRun: true), review: null));
        _freezes.UnionWith(required.Freeze.Length > 0 ? [required.Freeze] : []);
        return _request.Review
            || !required.IsApproved
            || required.Strategy.Length > 0
            || !(required.MayPublish || _request.DryRun);
    }

    /// <summary>
    /// Finds a refusal now, so that it neither fails the release of other parts nor leaves drafts behind.
    /// </summary>
    private ApplyPart Check(ApplyPart part)
    {
        // A review of files takes the whole draft of each document, so it has no place for the secret.
        if (
            part.Changes.FirstOrDefault(one => one.HasDraftedSecret && (part.NeedsReview || one.Change.Rest is null)) is
            { } waiting
        )
        {
            return part with { State = PartState.Blocked, Error = DraftedSecrets.Waiting(waiting.Path) };
        }

        part = part with { Review = part.NeedsReview ? OpenReviewOf(part) : 0 };
        var error = Attempt.Of(() =>
        {
            var context = ContextOf(part, _request.DryRun);
            foreach (var path in _request.DryRun ? [] : context.Change.Paths)
            {
                _batch.RequireEdit(path);
            }

            _pipeline.Validate(context);
            if (_request.DryRun || part.Review > 0)
            {
                return;
            }

            RequireKilledFlagsOff(context);
            if (part.NeedsReview)
            {
                HarmPolicy.RequireOfPlan(context);
            }
            else
            {
                ApprovalPolicy.RequireNoFreeze(new(context, review: null), _time);
                new HarmPolicy().Apply(context);
            }
        });
        return error is null ? part : part with { State = PartState.Refused, Error = error, Review = 0 };
    }

    /// <summary>
    /// A file may be older than the incident in which somebody has turned a flag off, also with --force.
    /// </summary>
    private void RequireKilledFlagsOff(ChangeContext context)
    {
        if (_request.Confirmed.Has(Harms.Flags) || !context.Change.Paths.Any(Unmanaged.IsFlags))
        {
            return;
        }

        var killed = context.Impact.KilledFlags.FirstOrDefault(one =>
            _state.Release(one.Release)?.Record.Commit is null
        );
        if (killed is not null)
        {
            var name = killed.Name.Length > 0 ? $"the flag '{killed.Name}'" : "a flag";
            var message = $"This switches {name} on, which release {killed.Release} has turned off.";
            var remedy = "Keep it off with 'concord pull DIR', or turn it on with 'concord flag on'.";

            throw new ConfigException(Confirmations.Lacking([Harms.Flags], message, remedy));
        }
    }

    /// <summary>
    /// The review that has the same drafts, and besides them only documents that this call leaves alone.
    /// </summary>
    private long OpenReviewOf(ApplyPart part)
    {
        var drafts = part.Changes.Select(one => (one.Change, Stored: _state.Draft(one.Path))).ToList();
        var marks = drafts
            .SelectMany(static one => one.Stored?.Record.Parts?.Select(static mark => mark.Review) ?? [0])
            .Distinct()
            .ToList();
        return
            drafts.TrueForAll(static one => ApplyPart.IsDrafted(one.Change, one.Stored))
            && marks is [var number]
            && ApprovalRecords.Review(_state, number) is { IsOpen: true } review
            && Bookkeeping.PathsOf(review).Except(part.Changes.Select(static one => one.Path)).All(_stopped.Contains)
            ? number
            : 0;
    }

    private bool OnlyDrifts(ApplyPart part) =>
        part is { State: PartState.Blocked, Error.Field: "force" }
        && part.Changes.All(static one => one.Rollout == 0)
        && Attempt.Of(() =>
            _pipeline.Validate(ContextOf(part.Schemas.Count > 0 ? part : WithSchemas(part), isDryRun: true))
        )
            is null;

    private ChangeContext ContextOf(ApplyPart part, bool isDryRun) =>
        new(
            _state,
            part.ToChangeSet(_actor),
            new(_request.Author, _request.Message, isDryRun) { Confirmed = _request.Confirmed },
            _time
        )
        {
            Census = _census,
        };
}

using Concord.Configuration.Approvals;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;

namespace Concord.Configuration.Reviews;

/// <summary>A review in one state of the store, with the rights of one caller.</summary>
internal sealed class ReviewView(ConfigState state, ReviewRecord record, Actor actor, DateTimeOffset now)
{
    public ConfigState State => state;

    public ReviewRecord Record => record;

    public IReadOnlyList<ReleaseTarget> Targets { get; init; } = record.ReleaseTargets();

    /// <summary>A review that is not stored yet has its own rule.</summary>
    public DraftSelection Selection { get; init; } = new() { Review = record };

    public InstanceCensus? Census { get; init; }

    /// <summary>What the caller confirms in addition to the review.</summary>
    public Confirmations Confirmed { get; init; } = Confirmations.None;

    /// <summary>The change as it would be published now.</summary>
    /// <exception cref="ConfigException">It cannot be planned.</exception>
    public PolicyCheck Check => field ??= new(Plan(), record);

    /// <summary>A right that lets the caller see and discuss the review. Empty if there is none.</summary>
    public IReadOnlyList<RequiredRight> Participation => field ??= [.. RightsToParticipate().Take(1)];

    /// <summary>True if the caller could have requested the review.</summary>
    public bool MayRequest => Paths.All(MayChange);

    /// <summary>The configurations that the change may contain. A target with none counts by its name.</summary>
    private IReadOnlyList<ConfigPath> Paths =>
        field ??= [
            .. Targets.SelectMany(target =>
                (
                    record.RollbackTo > 0
                        ? state
                            .Heads(target.Application, target.Environment)
                            .Select(static head => head.Path)
                            .Where(target.Includes)
                        : state.DraftPaths(target)
                ).DefaultIfEmpty(
                    new(target.Application, target.Environment, target.Name ?? ConfigNames.DefaultName, target.Selector)
                )
            ),
        ];

    public static ReviewView Find(
        ConfigState state,
        long number,
        Actor actor,
        DateTimeOffset now,
        InstanceCensus? census,
        Confirmations confirmed
    ) =>
        ApprovalRecords.Review(state, number) is { } record
        && new ReviewView(state, record, actor, now) { Census = census, Confirmed = confirmed }
            is { Participation.Count: > 0 } view
            ? view
            : throw Refusal.Of(
                ConfigErrorCode.UnknownReview,
                $"There is no review {number} that you may see.",
                "See 'concord review list --all'.",
                "number"
            );

    public ReviewView RequireOpen() =>
        record.IsOpen
            ? this
            : throw Refusal.Of(
                ConfigErrorCode.Conflict,
                $"Review {record.Number} was {record.Timeline[^1].Step}.",
                "Request a new review for further changes.",
                "number"
            );

    public ReviewView RequireMayRequest() =>
        MayRequest
            ? this
            : throw Refusal.Of(
                ConfigErrorCode.PermissionDenied,
                $"Permission denied: user {actor.User} may neither edit nor publish all of this change.",
                "Ask for a role with this permission: 'concord role grant-config ROLE edit APP/ENV' grants it."
            );

    /// <summary>The fingerprint of the change, if it is the one that the caller has seen.</summary>
    /// <param name="seen">Empty means the change as it was requested.</param>
    public string RequireSeen(string seen) =>
        (seen.Length > 0 ? seen : record.Timeline[0].Plan) == Check.Fingerprint
            ? Check.Fingerprint
            : throw Refusal.Of(
                ConfigErrorCode.Conflict,
                $"The change of review {record.Number} is no longer the one that was "
                    + (seen.Length > 0 ? "shown." : "requested."),
                $"Look at it again with 'concord review show {record.Number}', and give its plan with --plan.",
                "plan"
            );

    /// <summary>Why the caller can approve no part of the change. Null if they can.</summary>
    public ConfigException? RefusesApproval()
    {
        if (Check.IsAuthor(actor))
        {
            return Refusal.Of(
                ConfigErrorCode.PermissionDenied,
                $"Authors cannot approve or reject: {PolicyCheck.NameOf(actor)} has edited or requested this change.",
                "Ask somebody else. An author can withdraw the review."
            );
        }

        var required = Check.Protections.Where(static one => one.Policy.Approvals > 0).ToList();
        var refusals = (required.Count > 0 ? required : Paths.Select(Protection.Voluntary))
            .OrderBy(one => !one.Grants(state.Rights, ConfigurationRight.Approve))
            .Select(one => one.Refuses(state, actor))
            .ToList();
        return refusals.Contains(null) ? null : refusals[0];
    }

    /// <summary>True if the caller's approval is missing. Where nobody signs in, it may be anybody's.</summary>
    public bool AwaitsApproval() =>
        !state.Rights.IsSignedIn || (RefusesApproval() is null && Check.Approvers.All(one => one.User != actor.User));

    public ReviewSummary Summary()
    {
        try
        {
            var summary = Summary(record.IsOpen ? PolicyRequirements.Of(Check) : null, "");
            return record.Schedule is { } schedule && schedule.Plan != Check.Fingerprint
                ? summary with
                {
                    Problem = "The change is no longer the one that was scheduled. Schedule it again.",
                }
                : summary;
        }
        catch (ConfigException blocked)
        {
            return Summary(null, Shown(blocked).Message);
        }
    }

    public ReviewReport Report()
    {
        var summary = Summary();
        var change = summary.Requirements is null
            ? null
            : ReleasePlan.Of(Check.Context).WithPreview(Check.Context) with
            {
                Mark = Check.Fingerprint,
            };
        var timeline = record.Timeline.Select(one => new TimelineEntry(
            one.Step,
            one.Actor.Author,
            one.Time,
            one.Comment,
            IsVoid: record.IsOpen && one.Step == ReviewStep.Approve.Done && one.Plan != change?.Mark
        ));
        return new(summary, [.. timeline], change, change is not null && RefusesApproval() is null);
    }

    private ReviewSummary Summary(PolicyRequirements? requirements, string problem) =>
        new(
            record.Number,
            !record.IsOpen ? record.Timeline[^1].Step
                : requirements is null ? "blocked"
                : !requirements.IsApproved ? "waiting"
                : record.Schedule?.Plan is { } plan && plan == Check.Fingerprint ? "scheduled"
                : "ready",
            [
                .. Targets
                    .Select(one =>
                        state.Rights.MayReadSome(one.Application, one.Environment) ? one.ToString() : "(hidden)"
                    )
                    .Distinct(),
            ],
            record.RollbackTo > 0 ? record.RollbackTo : null,
            record.Message,
            record.Timeline[0].Actor.Author,
            record.Timeline[0].Time,
            record.Schedule?.Time,
            record.Release,
            record.Release is { } release && state.Rollout(release) is not null,
            problem,
            requirements
        );

    /// <summary>The planners want the right to publish, which editors and approvers lack.</summary>
    private ChangeContext Plan()
    {
        try
        {
            var (unrestricted, confirmed) = (
                state.WithRights(state.Rights.Unrestricted()),
                Confirmed.With(record.Confirmed)
            );
            var change =
                record.RollbackTo > 0
                    ? new KeptValues(unrestricted, confirmed).LeaveOut(
                        RollbackPlanner.Plan(unrestricted, record.RollbackTo, Targets, actor)
                    )
                    : PublishPlanner.Plan(unrestricted, Targets, actor, Selection);
            ReleaseRequest request = new(actor.Author, record.Message, DryRun: true) { Confirmed = confirmed };
            return new(state, change, request, now) { Census = Census };
        }
        catch (ConfigException blocked)
        {
            throw Shown(blocked);
        }
    }

    /// <summary>An error of the unrestricted plan may quote drafts, and suggest names that are hidden.</summary>
    private ConfigException Shown(ConfigException error) =>
        state.Rights.IsRoot || (Paths.All(MaySee) && error.Error.Kind != Kernel.ErrorKind.NotFound)
            ? error
            : Refusal.Of(
                error.Error.Code,
                $"The change cannot be planned ({error.Error.Word}).",
                "Check its targets with 'concord config diff'.",
                error.Error.Field
            );

    private bool MaySee(ConfigPath path) => state.Rights.MayRead(path) && state.Rights.MayReadDraft(path);

    private bool MayChange(ConfigPath path) =>
        MaySee(path) && (state.Rights.MayEdit(path) || state.Rights.MayPublish(path));

    private IEnumerable<RequiredRight> RightsToParticipate()
    {
        var rights = state.Rights;
        foreach (var path in Paths.Where(MayChange))
        {
            yield return (rights.MayEdit(path) ? ConfigRights.ToEdit(path) : ConfigRights.ToPublish([path]))[0];
        }

        var scopes = Paths
            .Select(static path => new Scope(path.Application, path.Environment))
            .Concat(Protection.Of(state, Paths).Select(static one => one.Scope));
        foreach (var (application, environment) in scopes)
        {
            if (rights.Has(ConfigurationRight.Approve, application, environment))
            {
                yield return rights.ToUse(ConfigurationRight.Approve, application, environment);
            }
        }
    }
}

using Concord.Configuration.Approvals;
using Concord.Configuration.Delivery;
using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Reviews;
using Concord.Configuration.Storage;
using Concord.Protocol.V1;

namespace Concord.Configuration.Overview;

/// <summary>What is going on now, for one caller.</summary>
internal sealed class ActivityReport(ConfigState state, Actor actor, DateTimeOffset now)
{
    private const int EntriesMax = 100;
    private const int TroublesMax = 20;
    private const int DraftsRead = 200;

    private List<Rollout> Active => field ??= [.. state.ActiveRollouts().Select(state.Rollout).OfType<Rollout>()];

    private List<ReviewRecord> Open => field ??= [.. ApprovalRecords.Open(state).Reverse()];

    /// <summary>Each page of an environment asks for this, so it plans no review and lists no instance.</summary>
    public Activity In(Reach reach) =>
        new()
        {
            Rollouts = { Rollouts(Active, reach) },
            Reviews = { Reviews(reach).Select(static view => ChangeEntries.Of(view, view.Record.Timeline[0])) },
        };

    public Activity Everywhere(FleetSnapshot fleet)
    {
        var anywhere = new Reach("", "", []);
        var troubles = fleet
            .All.Where(FleetSnapshot.NeedsAttention)
            .Where(one => !IsStartingCanary(fleet, one))
            .GroupBy(static one => new Scope(one.Status.View.Application, one.Status.View.Environment))
            .Select(static same => (Scope: same.Key, Worst: same.MinBy(FleetSnapshot.StateOf)!))
            .OrderBy(static one => FleetSnapshot.StateOf(one.Worst))
            .ThenBy(static one => one.Worst.Place, StringComparer.Ordinal)
            .ToList();
        return new()
        {
            Rollouts = { Rollouts(Active.Concat(Aborts.Open(state, Active, now)), anywhere) },
            Reviews = { Reviews(anywhere).Select(WithState) },
            Troubles = { troubles.Take(TroublesMax).Select(one => Trouble(fleet, one.Scope, one.Worst)) },
            MoreTroubles = Math.Max(0, troubles.Count - TroublesMax),
            Drafts = { Drafts() },
            Instances = fleet.Count(fleet.All),
            Silent = { fleet.Silent },
            StoppedEarly = { fleet.StoppedEarly("", "") },
        };
    }

    private static Activity.Types.Trouble Trouble(FleetSnapshot fleet, Scope scope, ConnectedInstance worst) =>
        new()
        {
            Instances = fleet.Count(fleet.In(scope.Application, scope.Environment, withImporters: false)),
            Example = fleet.Message(worst),
        };

    private static ChangeEntry WithState(ReviewView view)
    {
        var (entry, summary) = (ChangeEntries.Of(view, view.Record.Timeline[0]), view.Summary());
        (entry.State, entry.Detail) = (summary.State, summary.Problem);
        entry.WaitsForMe = summary.State switch
        {
            "waiting" => view.AwaitsApproval(),
            "ready" => summary.Requirements!.MayPublish,
            _ => false,
        };
        return entry;
    }

    /// <summary>The gates of its rollout watch it, and abort if it takes too long.</summary>
    private bool IsStartingCanary(FleetSnapshot fleet, ConnectedInstance one) =>
        Active.Count > 0
        && FleetSnapshot.StateOf(one) is FleetState.Pending or FleetState.RestartPending
        && fleet.IsCanary(one);

    private ChangeEntry Entry(Rollout rollout)
    {
        var entry = ChangeEntries.Of(rollout);
        entry.MayAcknowledge = !rollout.IsActive && rollout.ConfigPaths().All(state.Rights.MayPublish);
        return entry;
    }

    private IEnumerable<ChangeEntry> Rollouts(IEnumerable<Rollout> rollouts, Reach reach) =>
        (
            from rollout in rollouts
            let paths = rollout.ConfigPaths().Where(path => reach.Includes(path) && state.Rights.MayRead(path)).ToList()
            where paths.Count > 0
            select Entry(rollout).In(paths)
        ).Take(EntriesMax);

    private IEnumerable<ReviewView> Reviews(Reach reach) =>
        Open.Select(review => ChangeEntries.Visible(state, review, reach, actor, now))
            .OfType<ReviewView>()
            .Take(EntriesMax);

    private IEnumerable<Activity.Types.Drafted> Drafts() =>
        from draft in state
            .Items(ConfigKeys.AllDrafts)
            .OrderByDescending(static item => item.ModRevision)
            .Select(ConfigKeys.PathOfDraft)
            .Where(path => path is not null && state.Rights.MayReadDraft(path))
            .Take(DraftsRead)
            .Select(path => state.Draft(path!)!)
        where (draft.Record.Parts ?? [new(draft.Record.Authors)]).Any(IsMine)
        group (draft.Record.Author, draft.Record.TimeUnixMs) by (
            draft.Path.Application,
            draft.Path.Environment
        ) into same
        select new Activity.Types.Drafted
        {
            Application = same.Key.Application,
            Environment = same.Key.Environment,
            Configurations = same.Count(),
            Author = same.First().Author,
            TimeUnixMs = same.First().TimeUnixMs,
        };

    private bool IsMine(DraftPart part) =>
        (part.Review == 0 || part.IsRejected)
        && (!state.Rights.IsSignedIn || part.Authors.Any(author => People.AreSame(state.Rights, author, actor.User)));
}

using Concord.Admission;
using Concord.Configuration.Model;
using Concord.Configuration.Rollouts;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;

namespace Concord.Configuration.Overview;

/// <summary>An aborted rollout needs attention until somebody acknowledges it, or changes its documents.</summary>
internal static class Aborts
{
    /// <summary>Each open home page reads them, so this must not grow with the history.</summary>
    private const int RolloutsRead = 100;

    private static readonly TimeSpan ShownFor = TimeSpan.FromDays(7);

    private static readonly UpdateOptions Acknowledging = new(
        "The acknowledgement",
        1,
        WorkClass.ConfigEdit,
        IsDryRun: false
    );

    public static IEnumerable<Rollout> Open(ConfigState state, List<Rollout> active, DateTimeOffset now)
    {
        var since = (now - ShownFor).ToUnixTimeMilliseconds();
        return state
            .Items(RolloutKeys.AllRecords)
            .OrderByDescending(static item => item.ModRevision)
            .Take(RolloutsRead)
            .Select(item => state.Rollout(ConfigKeys.NumberOf(item))!)
            .TakeWhile(one => one.IsActive || one.EndedUnixMs >= since)
            .Where(one => one.State == RolloutState.Aborted && !IsAcknowledged(state, one) && !IsSuperseded(one));

        bool IsSuperseded(Rollout aborted) =>
            active.Exists(one => one.Paths.Intersect(aborted.Paths).Any())
            || aborted
                .ConfigPaths()
                .Any(path => state.Head(path)?.Release > Math.Max(aborted.Release, aborted.RevertedBy));
    }

    public static async Task<AcknowledgeAbortResponse> AcknowledgeAsync(
        ConfigStore store,
        AcknowledgeAbortRequest request,
        CancellationToken cancellation
    )
    {
        var (response, _) = await store.UpdateAsync(Acknowledging, state => Plan(store, state, request), cancellation);
        return response;
    }

    private static bool IsAcknowledged(ConfigState state, Rollout rollout) =>
        state.Store.Get(RolloutKeys.Acknowledged(rollout.Release).Span) is not null;

    private static Update<AcknowledgeAbortResponse> Plan(
        ConfigStore store,
        ConfigState state,
        AcknowledgeAbortRequest request
    )
    {
        var rollout = state.Rollout(request.Release);
        var visible = rollout?.ConfigPaths().Where(state.Rights.MayRead).ToList() ?? [];
        if (rollout is null || visible.Count == 0)
        {
            throw Refusal.Of(
                ConfigErrorCode.UnknownRelease,
                $"There is no rollout {request.Release}.",
                "Take a number from 'concord rollout list'.",
                "release"
            );
        }

        visible.ForEach(state.Rights.RequirePublish);
        if (rollout.State != RolloutState.Aborted)
        {
            throw Refusal.Of(
                ConfigErrorCode.Conflict,
                $"Rollout {rollout.Release} was not aborted.",
                "Only an abort can be acknowledged. 'concord config activity' lists them.",
                "release"
            );
        }

        var put = new PutOperation(RolloutKeys.Acknowledged(rollout.Release), default);
        var transaction = IsAcknowledged(state, rollout) ? null : new TransactionOperation([], [put], []);
        return new(new(), transaction, ConfigRights.ToPublish(rollout.ConfigPaths()))
        {
            Audit = new("rollout.acknowledge", RolloutEvent.TargetOf(rollout))
            {
                Author = store.ActorOf(request.Author).Author,
                Detail = $"rollout {rollout.Release}",
            },
            Quota = QuotaRule.Overdraft,
        };
    }
}

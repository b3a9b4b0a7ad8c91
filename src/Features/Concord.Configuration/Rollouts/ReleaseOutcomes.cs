using System.Threading.Channels;
using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Configuration.Webhooks;
using Concord.Mvcc;
using RestartMode = Concord.Protocol.V1.WatchConfigRequest.Types.RestartMode;

namespace Concord.Configuration.Rollouts;

/// <summary>
/// Keeps with a release what instances have done with it. The member that gets a rejection records it. A release that
/// everybody applies costs no write, unless somebody waits for it.
/// </summary>
public sealed class ReleaseOutcomes(
    ConfigStore store,
    ConfigHub hub,
    ClusterCensus census,
    ILogger<ReleaseOutcomes> logger
) : BackgroundService
{
    /// <summary>The rejections of a fleet within this time share one write.</summary>
    private static readonly TimeSpan Batching = TimeSpan.FromMilliseconds(500);

    private static readonly UpdateOptions Recording = new("The outcome", 8, WorkClass.ConfigRefresh, IsDryRun: false);

    /// <summary>The releases of recent rejections. Most are equal, so dropping the oldest loses little.</summary>
    private readonly Channel<long> _rejected = Channel.CreateBounded<long>(
        new BoundedChannelOptions(16_384) { FullMode = BoundedChannelFullMode.DropOldest }
    );

    /// <summary>What the connected instances say now, together with what was recorded.</summary>
    internal async Task<DeliveryOutcome> MeasureAsync(long release, CancellationToken cancellation)
    {
        var live = await census.TakeAsync(release, cancellation);
        var outcome = Plan(store.State(), release, live) is { Transaction: null } unchanged
            ? unchanged.Result
            : (await store.UpdateAsync(Recording, state => Plan(state, release, live), cancellation)).Result;

        // A later release carries this one's values, so its fate counts now. It is no part of this one's record.
        var pending = live.Subscribers.Count(static one => one.Later == Uptake.Pending);
        var rejected = live.Subscribers.Count(static one => one.Later == Uptake.Rejected);
        return outcome with
        {
            Pending = outcome.Pending + pending,
            Superseded = outcome.Superseded - pending - rejected,
            RejectedLater = rejected,
            Watched = live.Subscribers.Count(static one => one.IsWatched),
        };
    }

    /// <summary>A completed rollout, with the restarts that are pending now.</summary>
    internal async Task<Rollout> CountRestartsAsync(Rollout rollout, CancellationToken cancellation)
    {
        var (live, silent) = await census.TakeAsync(Math.Max(rollout.Release, rollout.CompletedBy), cancellation);
        var pending = live.Where(static one => one.NeedsRestart || one.RestartMode == RestartMode.Queued).ToList();

        // An instance with a later release may need its restart for that one, so it cannot raise the count.
        var count = Math.Max(
            pending.Count(static one => one.Uptake != Uptake.Superseded),
            Math.Min(pending.Count, rollout.RestartsPending)
        );
        return count == 0 && silent.Count > 0 ? rollout : rollout with { CountedRestarts = count };
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        hub.Pushes.OnRejection = release => _rejected.Writer.TryWrite(release);
        var due = new HashSet<long>();
        return store.Follower(store.Time, new RolloutLog(logger).RecordingFailed).RunAsync(RecordAsync, stoppingToken);

        async Task RecordAsync(CancellationToken stopping)
        {
            while (due.Count > 0 || await _rejected.Reader.WaitToReadAsync(stopping))
            {
                while (_rejected.Reader.TryRead(out var release))
                {
                    due.Add(release);
                }

                foreach (var release in due)
                {
                    await MeasureAsync(release, stopping);
                    due.Remove(release);
                }

                await Task.Delay(Batching, store.Time, stopping);
            }
        }
    }

    /// <summary>Counts only grow, because instances move on to later releases and restart.</summary>
    private Update<DeliveryOutcome> Plan(ConfigState state, long release, Census live)
    {
        var stored = state.Outcome(release) ?? new(0, 0, 0, 0, 0, [], []);
        var counts = live.Subscribers.CountBy(static one => one.Uptake).ToDictionary();
        var reasons = stored.Rejections.Concat(live.Subscribers.Select(static one => one.Rejection).OfType<Finding>());
        var outcome = new DeliveryOutcome(
            Math.Max(stored.Applied, counts.GetValueOrDefault(Uptake.Applied)),
            Math.Max(stored.Rejected, counts.GetValueOrDefault(Uptake.Rejected)),
            counts.GetValueOrDefault(Uptake.Pending),
            counts.GetValueOrDefault(Uptake.Unreported) + counts.GetValueOrDefault(Uptake.Delivered),
            counts.GetValueOrDefault(Uptake.Superseded),
            [.. reasons.DistinctBy(static one => one.Instance).Take(Finding.KeptMax)],
            live.Silent
        )
        {
            RestartPending = live.Subscribers.Count(static one =>
                one is { Uptake: Uptake.Applied, NeedsRestart: true }
            ),
        };
        if (outcome.Rejected == stored.Rejected && (outcome.Pending > 0 || outcome.Applied == stored.Applied))
        {
            return new(outcome, null, []);
        }

        var key = RolloutKeys.Outcome(release);
        List<Operation> writes = [RolloutRecords.Put(release, outcome)];
        if (stored.Rejected == 0 && outcome.Rejected > 0 && state.Release(release) is var (record, _))
        {
            ConfigEvent rejected = new(
                EventTypes.ReleaseRejected,
                store.Time.GetUtcNow(),
                TransitionEncoder.Controller.Author,
                [],
                "was rejected by at least one instance."
            )
            {
                Release = release,
            };
            writes.AddRange(
                ReleaseEvents.Enqueue(state, [.. record.Items.Select(static item => item.ConfigPath)], rejected)
            );
        }

        return new(outcome, new([Unchanged.Key(key, state.Store.Get(key.Span)?.ModRevision ?? 0)], writes, []), [])
        {
            Quota = QuotaRule.Overdraft,
        };
    }
}

using System.Collections.Concurrent;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Store;

namespace Concord.Configuration.Rollouts;

/// <summary>Runs the controller of each active rollout while this member leads. Without one, it only waits.</summary>
public sealed class RolloutDriver(
    IStore node,
    ConfigStore store,
    ClusterCensus census,
    FleetInstances instances,
    IRolloutRegistry registry,
    GateClient gates,
    ILogger<RolloutDriver> logger
) : BackgroundService
{
    /// <summary>The shortest time between two rounds. It limits the writes while a large fleet reports.</summary>
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(200);

    /// <summary>The longest one. A recorded rejection or a command ends it early.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly RolloutLog _log = new(logger);
    private readonly ConcurrentDictionary<long, Run> _runs = new();

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var follower = store.Follower(store.Time, _log.DriverFailed);
        await follower.FollowAsync([new(RolloutKeys.All)], _ => Reconcile(), stoppingToken);
        await Task.WhenAll(_runs.Values.Select(static run => run.Task));

        void Reconcile()
        {
            foreach (var ended in _runs.Where(static run => run.Value.Task.IsCompleted))
            {
                _runs.TryRemove(ended);
            }

            var state = store.State();
            foreach (var release in state.ActiveRollouts().Concat(state.RecoveringRollouts()))
            {
                _runs.GetOrAdd(release, Start).WakeIfChanged(state, release);
            }
        }

        Run Start(long release)
        {
            var wake = new InstanceChangeSignal();
            return new(wake, follower.RunAsync(stopping => DriveAsync(release, wake, stopping), stoppingToken));
        }
    }

    private async Task DriveAsync(long release, InstanceChangeSignal wake, CancellationToken stopping)
    {
        Leadership? leadership = null;
        while (
            (store.View().Get(RolloutKeys.Active(release).Span) ?? store.View().Get(RolloutKeys.Canaries(release).Span))
                is not null
        )
        {
            var (woken, wait) = (wake.Next(), Interval);
            if (node.Status is { Leads: true, Term: var term })
            {
                leadership =
                    leadership?.Term == term
                        ? leadership
                        : new(term, new(), new(store, census, instances, registry, gates));
                wait = await RoundAsync(release, leadership, stopping);
            }

            await Task.Delay(Pace, store.Time, stopping);
            await woken
                .WaitAsync(wait - Pace, store.Time, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>The time until the next round.</returns>
    private async Task<TimeSpan> RoundAsync(long release, Leadership leadership, CancellationToken stopping)
    {
        var state = store.State();
        if (state.Rollout(release) is not { IsActive: true } rollout)
        {
            await RecoverAsync(state, release, leadership, stopping);
            return Interval;
        }

        var seen = await leadership.Observer.ObserveAsync(state, rollout, stopping);
        if (leadership.Controller.Next(rollout, seen) is { } transition)
        {
            await CommitAsync(state, rollout, RestoredWork.Hold(state, rollout, transition), stopping);
        }

        await census.RestartAsync(leadership.Controller.Restarts);
        if (rollout is { Steps.Count: 0, Reason: "" })
        {
            // A follower did not have the release yet.
            return Pace;
        }

        if (rollout.IsWaiting)
        {
            // A person may take days, however short the bake time is.
            return Interval;
        }

        return TimeSpan.FromTicks(
            Math.Clamp(rollout.Plan.BakeMs * TimeSpan.TicksPerMillisecond / 5, Pace.Ticks, Interval.Ticks)
        );
    }

    private async Task RecoverAsync(ConfigState state, long release, Leadership leadership, CancellationToken stopping)
    {
        if (
            state.Rollout(release) is { State: RolloutState.Aborted, Plan.Restarts: true } rollout
            && leadership.Recovery.Next(rollout.Plan, await leadership.Observer.ObserveAsync(state, rollout, stopping))
                is { } workloads
        )
        {
            await census.RestartAsync(workloads);
        }
        else if (state.Canaries(release).Count > 0)
        {
            await store.UpdateAsync(ConfigRollouts.Moving, _ => TransitionEncoder.Recovered(release), stopping);
        }
    }

    /// <summary>An abort is a release, so other releases may conflict with it. Only its own record voids it.</summary>
    private async Task CommitAsync(ConfigState seen, Rollout rollout, Transition transition, CancellationToken stopping)
    {
        var (next, revision) = await store.UpdateAsync(
            ConfigRollouts.Moving,
            state =>
                RevisionOf(state, RolloutKeys.Record(rollout.Release))
                == RevisionOf(seen, RolloutKeys.Record(rollout.Release))
                    ? TransitionEncoder.Encode(state, transition, TransitionEncoder.Controller, store.Time.GetUtcNow())
                    : new(rollout, null, []),
            stopping
        );
        if (revision != 0 && RolloutEvent.Between(rollout, next) is { } news)
        {
            _log.Moved(next.Release, news.Text, next.Reason);
        }
    }

    private static long RevisionOf(ConfigState state, ReadOnlyMemory<byte> key) =>
        state.Store.Get(key.Span)?.ModRevision ?? 0;

    private sealed record Leadership(long Term, RolloutController Controller, RolloutObserver Observer)
    {
        public RestartRecovery Recovery { get; } = new();
    }

    private sealed class Run(InstanceChangeSignal wake, Task task)
    {
        private (long Record, long Outcome) _revisions;

        public Task Task => task;

        public void WakeIfChanged(ConfigState state, long release)
        {
            var before = _revisions;
            _revisions = (
                RevisionOf(state, RolloutKeys.Record(release)),
                RevisionOf(state, RolloutKeys.Outcome(release))
            );
            if (_revisions != before)
            {
                wake.Tell();
            }
        }
    }
}

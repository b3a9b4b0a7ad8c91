using Concord.Admission;
using Concord.Configuration.Approvals;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Storage;
using Presence = Concord.Protocol.V1.ListInstancesResponse.Types.Presence;
using RestartMode = Concord.Protocol.V1.WatchConfigRequest.Types.RestartMode;

namespace Concord.Configuration.Rollouts;

/// <summary>Gathers the observations of one rollout. While nothing changes, it reuses the last fleet.</summary>
internal sealed class RolloutObserver(
    ConfigStore store,
    ClusterCensus census,
    FleetInstances instances,
    IRolloutRegistry registry,
    GateClient gates
)
{
    private readonly long _origin = store.Time.GetTimestamp();
    private Fleet? _fleet;
    private IReadOnlyList<string> _services = [];
    private List<long> _versions = [];
    private int _step = -1;
    private GateReading[] _readings = [];
    private Task<GateReading[]>? _asking;
    private long _askAtMs;

    public async Task<Observation> ObserveAsync(ConfigState state, Rollout rollout, CancellationToken cancellation)
    {
        var (subscribers, silent) = await census.TakeAsync(rollout.Release, cancellation);
        var nowMs = (long)store.Time.GetElapsedTime(_origin).TotalMilliseconds;
        _fleet = FleetOf(state, rollout, subscribers);
        await PollGatesAsync(rollout, _fleet, nowMs, cancellation);
        return new(nowMs, store.Time.GetUtcNow().ToUnixTimeMilliseconds(), _fleet, silent.Count == 0, _readings)
        {
            Recovering = state
                .RecoveringRollouts()
                .FirstOrDefault(other =>
                    state.Rollout(other)?.Scopes().Intersect(state.SourcesOf(rollout.Release)).Any() == true
                ),
            Vacancy =
                rollout is { IsRequired: true, IsActive: true, Steps.Count: 0 }
                && subscribers.All(static one => one.Uptake == Uptake.Unreported)
                    ? await VacancyAsync(state, rollout, cancellation)
                    : null,
            Goodbyes = rollout.IsActive && _fleet.Counts.Disconnected > 0 ? await GoodbyesAsync(state, rollout) : [],
        };
    }

    private async Task<Vacancy> VacancyAsync(ConfigState state, Rollout rollout, CancellationToken cancellation)
    {
        var context = TransitionEncoder.Complete(state, rollout, store.Time.GetUtcNow());
        context.Census = await instances.TakeCensusAsync();
        return await store.RunAsync(WorkClass.ConfigRefresh, Search, cancellation, "census");

        Vacancy Search(ConfigState _) => CanarySearch.VacancyOf(context, rollout.Plan);
    }

    /// <summary>A workload has left if all subscriptions of its last process have said goodbye.</summary>
    private async Task<IReadOnlyList<Goodbye>> GoodbyesAsync(ConfigState state, Rollout rollout)
    {
        var reached = rollout
            .Scopes()
            .SelectMany(scope => Protection.Reach(state, scope, name: null))
            .ToLookup(static scope => scope.Application);
        await instances.NewestOthersAsync();
        var gone = instances.Gone(view =>
            reached[view.Application].Any(new ScopePattern(view.Application, view.Environment).IsReachedFrom)
        );
        return
        [
            .. from one in gone
            group one by WorkloadOf(one) ?? one.Status.Instance.Id into same
            let id = same.MaxBy(static one => one.Status.LastContactUnixMs)!.Status.Instance.Id
            let last = same.Where(one => one.Status.Instance.Id == id).ToList()
            where last.TrueForAll(static one => one.Status.Presence == Presence.Left)
            let first = last.MinBy(static one => one.Status.View.Application, StringComparer.Ordinal)!
            let view = first.Status.View
            select new Goodbye(same.Key, $"{view.Application}/{state.Spelled(view.Application, view.Environment)}")
            {
                HasRejected = last.Exists(one => one.Status.RejectedRelease >= rollout.Release),
                IsWorkload = WorkloadOf(first) is not null,
                HasPods = first.Status.Pods is not null,
                AwaitedRestart = last.Exists(static one =>
                    one.Status.RestartKeys.Count > 0 || one.Status.RestartMode == RestartMode.Stopping
                ),
                StoppedEarly = first.ConnectedUnixMs > rollout.StartedUnixMs && Absences.WasBrief(first),
            },
        ];

        string? WorkloadOf(ConnectedInstance one) =>
            rollout.Plan.Restarts ? one.Status.Instance.WorkloadIn(one.Status.View) : null;
    }

    private Fleet FleetOf(ConfigState state, Rollout rollout, IReadOnlyList<Subscriber> subscribers)
    {
        if (subscribers != _fleet?.Subscribers)
        {
            // Naming another service must not switch off the health gate that a policy requires.
            string[] named = rollout.Plan.Service.Length > 0 ? [rollout.Plan.Service] : [];
            var own = named.Length == 0 || rollout.IsRequired ? subscribers : [];
            _services = [.. _services.Union(named).Union(own.Select(static one => one.Application))];
        }

        var versions = _services.Select(registry.VersionOf).ToList();
        var started = state.RevisionOf(rollout.Release) ?? 0;
        var registered =
            _fleet is not null && versions.SequenceEqual(_versions)
                ? _fleet.Registered
                :
                [
                    .. _services.SelectMany(service =>
                        registry.InstancesOf(service, EnvironmentOf(rollout), started, rollout.StartedUnixMs)
                    ),
                ];
        _versions = versions;
        var chosen = state.Canaries(rollout.Release);
        return
            _fleet?.Subscribers == subscribers
            && _fleet.Registered == registered
            && _fleet.Chosen.Bytes.Span.SequenceEqual(chosen.Bytes.Span)
            && _fleet.Retired.SequenceEqual(rollout.Retired ?? [])
            ? _fleet
            : new(rollout.Release, chosen, subscribers, registered, rollout.Retired);
    }

    /// <summary>A failing instance in dev must not abort a rollout in prod. Empty for several environments.</summary>
    private static string EnvironmentOf(Rollout rollout) =>
        rollout.Paths.Select(static path => path.Split('/')[1]).Distinct().ToList() is [var only] ? only : "";

    /// <summary>It never waits for an answer, because a slow source must not delay an abort.</summary>
    private async Task PollGatesAsync(Rollout rollout, Fleet fleet, long nowMs, CancellationToken cancellation)
    {
        if (_step != rollout.Steps.Count)
        {
            (_step, _readings, _asking, _askAtMs) = (rollout.Steps.Count, GateClient.Unmeasured(rollout.Plan), null, 0);
        }

        if (_asking is { IsCompleted: true } answered)
        {
            _asking = null;
            _readings = await answered;
        }

        if (
            _asking is null
            && rollout.IsActive
            && nowMs >= _askAtMs
            && fleet.Counts is { Pending: 0 } and ({ Applied: > 0 } or { Delivered: > 0 })
        )
        {
            _askAtMs = nowMs + Math.Clamp(rollout.Plan.BakeMs / 10, rollout.IsWaiting ? 5_000 : 500, 15_000);
            _asking = gates.MeasureAsync(rollout, fleet, cancellation);
        }
    }
}

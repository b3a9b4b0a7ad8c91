using Concord.Configuration.Approvals;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Presence = Concord.Protocol.V1.ListInstancesResponse.Types.Presence;

namespace Concord.Configuration.Rollouts;

/// <summary>Gathers the observations of one rollout. While nothing changes, it reuses the last fleet.</summary>
internal sealed class RolloutObserver(
    ClusterCensus census,
    FleetInstances instances,
    IRolloutRegistry registry,
    GateClient gates,
    TimeProvider time
)
{
    private readonly long _origin = time.GetTimestamp();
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
        var nowMs = (long)time.GetElapsedTime(_origin).TotalMilliseconds;
        _fleet = FleetOf(state, rollout, subscribers);
        await PollGatesAsync(rollout, _fleet, nowMs, cancellation);
        return new(nowMs, time.GetUtcNow().ToUnixTimeMilliseconds(), _fleet, silent.Count == 0, _readings)
        {
            Recovering = state
                .RecoveringRollouts()
                .FirstOrDefault(other =>
                    state.Rollout(other)?.Scopes().Intersect(state.SourcesOf(rollout.Release)).Any() == true
                ),
            Vacancy =
                rollout is { IsRequired: true, IsActive: true, Steps.Count: 0 }
                && subscribers.All(static one => one.Uptake == Uptake.Unreported)
                    ? await VacancyAsync(state, rollout)
                    : null,
        };
    }

    private async Task<Vacancy> VacancyAsync(ConfigState state, Rollout rollout)
    {
        var reached = rollout.Scopes().SelectMany(scope => Protection.Reach(state, scope, name: null)).ToList();
        if (!reached.Exists(HasSettings))
        {
            return Vacancy.FirstRelease;
        }

        await instances.OthersAsync();
        var (known, silent) = instances.WithAbsent(
            (view, _) => reached.Exists(new ScopePattern(view.Application, view.Environment).IsReachedFrom)
        );
        return silent.Count > 0 || known.Exists(static one => one.Status.Presence != Presence.Connected)
            ? Vacancy.FleetAway
            : Vacancy.NobodyKnown;

        bool HasSettings(Scope scope) =>
            state
                .PublishedEnvironments(scope.Application)
                .Any(one =>
                    one == ConfigNames.DefaultEnvironment
                    || new ScopePattern(scope.Application, one).IsReachedFrom(scope)
                );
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
            ? _fleet
            : new(rollout.Release, chosen, subscribers, registered);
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

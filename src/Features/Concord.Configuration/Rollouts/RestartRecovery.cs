using Concord.Configuration.Model;

namespace Concord.Configuration.Rollouts;

/// <summary>
/// After an abort, the canaries that have started with the release still use its values. This restarts them once more,
/// at the pace of the rollout. A pure state machine.
/// </summary>
internal sealed class RestartRecovery
{
    /// <summary>The canary that has caused the abort may never return. The others wait this long for it.</summary>
    private const long ReturnMs = 60_000;

    private readonly RestartPacer _pacer = new();
    private int _fewestLeft = int.MaxValue;
    private Streak _stalled;

    /// <summary>Those that have been unavailable in every observation, at most.</summary>
    private int _absent = int.MaxValue;
    private Streak _age;

    /// <returns>The workloads that should restart now. Null if nothing more can be done.</returns>
    public IReadOnlyList<string>? Next(RolloutPlan plan, Observation seen)
    {
        var (waiting, unavailable) = (
            RestartPacer.Automatic(seen.Fleet).Count(),
            _pacer.Unavailable(seen.Fleet, Uptake.Superseded)
        );
        _age.Observe(true, seen.NowMs);
        _stalled.Observe(waiting + unavailable >= _fewestLeft, seen.NowMs);
        (_fewestLeft, _absent) = (Math.Min(_fewestLeft, waiting + unavailable), Math.Min(_absent, unavailable));

        // A canary that is connected may still be starting with the release.
        var areGone = waiting == 0 && unavailable == seen.Fleet.Counts.Disconnected;
        return waiting + unavailable == 0 || _stalled.Ms >= ReturnMs + (areGone ? 0 : plan.TimeoutMs)
            ? null
            : _pacer.Choose(seen.Fleet, Uptake.Superseded, _age.Ms >= ReturnMs ? _absent : 0);
    }
}

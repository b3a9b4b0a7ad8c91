using Concord.Configuration.Model;

namespace Concord.Configuration.Rollouts;

/// <summary>
/// After an abort, the canaries that have started with the release still use its values. This restarts them once more,
/// at the pace of the rollout. A pure state machine.
/// </summary>
internal sealed class RestartRecovery
{
    /// <summary>Even with a short gate timeout, a supervisor gets this long to bring a canary back.</summary>
    private const long ReturnMs = 60_000;

    private readonly RestartPacer _pacer = new();
    private int _fewestLeft = int.MaxValue;
    private Streak _stalled;

    /// <summary>
    /// A canary that stays away keeps its permit. It may be unable to start with the stable settings too, and then so
    /// would the next one.
    /// </summary>
    /// <returns>The workloads that should restart now. Null if nothing more can be done.</returns>
    public IReadOnlyList<string>? Next(RolloutPlan plan, Observation seen)
    {
        var left = RestartPacer.Automatic(seen.Fleet).Count() + _pacer.Unavailable(seen.Fleet, Uptake.Superseded);
        _stalled.Observe(left >= _fewestLeft, seen.NowMs);
        _fewestLeft = Math.Min(_fewestLeft, left);
        return left == 0 || _stalled.Ms >= Math.Max(ReturnMs, plan.TimeoutMs)
            ? null
            : _pacer.Choose(seen.Fleet, Uptake.Superseded);
    }
}

using Concord.Configuration.Model;

namespace Concord.Configuration.Rollouts;

/// <param name="IsUnderway">More canaries are stopping, gone or starting than the plan tolerates.</param>
/// <param name="HasAdvanced">More canaries run with the release than before in this step.</param>
/// <param name="HasReplaced">
/// A canary that ran with the release has a successor, which has not been watched yet.
/// </param>
internal sealed record RestartReading(GateReading Gate, bool IsUnderway, bool HasAdvanced, bool HasReplaced);

/// <summary>Passes when each canary runs with all values of the release. A pure state machine.</summary>
internal sealed class RestartGate
{
    private const string Name = "restarted";

    /// <summary>One restart without need may be a person's. A second one in the same step is a crash loop.</summary>
    private const int ReplacementsMax = 1;

    /// <summary>
    /// By workload: the processes that were first seen with the release, and how many were before them.
    /// </summary>
    private readonly Dictionary<string, (HashSet<string> Ids, int Replacements)> _running = [];
    private int _step;
    private int _mostReady;
    private Streak _away;

    public RestartReading Measure(Rollout rollout, Observation seen, int tolerated)
    {
        var fleet = seen.Fleet;
        if (_step != rollout.Steps.Count)
        {
            (_step, _mostReady, _away) = (rollout.Steps.Count, 0, default);
            _running.Clear();
        }

        var present = fleet.Canaries.Where(one => !fleet.IsRestarting(one)).ToList();
        var ready = present.FindAll(static one =>
            one is { Uptake: Uptake.Applied or Uptake.Delivered, NeedsRestart: false }
        );
        var waiting = present.FindAll(static one => one.NeedsRestart);
        var (away, hasAdvanced) = (fleet.Size - present.Count, ready.Count > _mostReady);
        _mostReady = Math.Max(_mostReady, ready.Count);
        _away.Observe(away > tolerated && seen.IsComplete && !hasAdvanced, seen.NowMs);
        waiting.ForEach(one => _running.Remove(one.Name));
        var replaced = ready.Count(one => NoteRunning(one.Name, fleet));
        var crashing = _running.Count(static one => one.Value.Replacements > ReplacementsMax);
        var gate =
            crashing > tolerated ? Count(crashing, tolerated, true, "kept ending after the start")
            : away > tolerated ? Count(away, tolerated, _away.Ms >= rollout.Plan.TimeoutMs, "did not come back yet")
            : Count(
                waiting.Count,
                0,
                false,
                RestartPacer.Automatic(fleet).Count() < waiting.Count ? "must be restarted by hand" : "must restart"
            );
        return new(gate, away > tolerated, hasAdvanced, replaced > 0 && tolerated == 0);

        GateReading Count(int value, int limit, bool fails, string did) =>
            DefaultGates.Count(Name, fleet, value, limit, DefaultGates.FailIf(fails), did);
    }

    /// <returns>True if all processes that the workload had are gone.</returns>
    private bool NoteRunning(string workload, Fleet fleet)
    {
        var ids = fleet.Processes[workload].Select(static one => one.Id);
        var wasRunning = _running.TryGetValue(workload, out var before);
        if (wasRunning && before.Ids.Overlaps(ids))
        {
            return false;
        }

        _running[workload] = ([.. ids], wasRunning ? before.Replacements + 1 : 0);
        return wasRunning;
    }
}

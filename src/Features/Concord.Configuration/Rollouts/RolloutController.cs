using Concord.Configuration.Model;
using Concord.Configuration.Releases.Impacts;

namespace Concord.Configuration.Rollouts;

/// <summary>What the leader knows at one moment.</summary>
/// <param name="NowMs">A monotonic clock. It decides; <paramref name="UnixMs"/> is only recorded.</param>
/// <param name="IsComplete">Every member has listed its subscribers.</param>
/// <param name="Remote">The newest reading of each remote gate in the present step.</param>
internal sealed record Observation(
    long NowMs,
    long UnixMs,
    Fleet Fleet,
    bool IsComplete,
    IReadOnlyList<GateReading> Remote
)
{
    /// <summary>An aborted rollout of the same instances that still restarts its canaries, or 0.</summary>
    public long Recovering { get; init; }

    /// <summary>Set only while a required rollout has found no instance that could be its canary.</summary>
    public Vacancy? Vacancy { get; init; }

    /// <summary>The recent ones, of canaries and of others. Set only while a canary is missing.</summary>
    public IReadOnlyList<Goodbye> Goodbyes { get; init; } = [];
}

/// <summary>The next record. It must be written only if the one that it was made from is still stored.</summary>
/// <param name="Canaries">Set if they change, as when a step begins.</param>
internal sealed record Transition(Rollout Next, CanarySet? Canaries = null);

/// <summary>
/// Decides how one rollout continues. It is a pure state machine. A new leader starts its timers again, so they
/// can delay a decision but never hasten one. It also does not know of registrations that vanished before its term.
/// </summary>
internal sealed class RolloutController
{
    /// <summary>The time that a canary gets to connect to another member.</summary>
    public const long ReconnectMs = 15_000;

    /// <summary>A step waits this long for a silent member. It may only be a moment behind the leader.</summary>
    private const long CensusMs = 3_000;

    /// <summary>A pod that stops may turn critical before the sync has reported that it is terminating.</summary>
    private const long PodNoticeMs = 10_000;

    /// <summary>The points of a plot. Each is a write, so this also limits what a healthy rollout stores.</summary>
    private const int SamplesMax = 60;

    private readonly HashSet<string> _onceRegistered = [];
    private readonly RestartGate _restarted = new();
    private readonly RestartPacer _pacer = new();
    private readonly PodProgress _pods = new();
    private Fleet? _matched;
    private IReadOnlyList<RegisteredInstance> _watched = [];
    private int _unregistered;
    private (int Begun, int Passed, RolloutState State, int Renewals) _phase;
    private Streak _passing;
    private Streak _blocked;
    private Streak _pending;
    private Streak _disconnected;
    private Streak _incomplete;
    private Streak _unhealthy;
    private Streak _vacant;
    private Streak _leaving;
    private long _bakedMs;
    private int _fewestPending;

    /// <summary>The workloads that should restart, as of the last <see cref="Next"/>.</summary>
    public IReadOnlyList<string> Restarts { get; private set; } = [];

    /// <summary>Ends the present step, whatever its gates say. The last one completes the rollout.</summary>
    public static Rollout Pass(Rollout rollout) =>
        rollout with
        {
            State = rollout.Passed + 1 == rollout.Plan.Steps.Count ? RolloutState.Completed : RolloutState.Running,
            Passed = rollout.Passed + 1,
            BakedMs = 0,
            Reason = "",
        };

    /// <summary>Lets a waiting step end. The controller ends it, as soon as all gates pass.</summary>
    public static Rollout Continue(Rollout rollout) =>
        rollout with
        {
            State = RolloutState.Running,
            Continued = rollout.Passed + 1,
        };

    /// <returns>Null if there is nothing to write.</returns>
    public Transition? Next(Rollout stored, Observation seen)
    {
        var phase = (stored.Steps.Count, stored.Passed, stored.State, stored.Goodbyes + stored.Replacements);
        if (_phase != phase)
        {
            _phase = phase;
            _passing = _blocked = _pending = _disconnected = _incomplete = _vacant = _leaving = default;
            _bakedMs = stored.BakedMs;
            _fewestPending = int.MaxValue;
        }

        if (TurnToRestarts(stored, seen.Fleet) is { } turn)
        {
            (_passing, _bakedMs, Restarts) = (default, 0, []);
            return turn;
        }

        var counted = stored with
        {
            Instances = Count(stored.Instances, seen.Fleet.Counts),
            Retired = seen.Fleet.Away is [_, ..] away ? away : null,
        };
        var excused = Succession.Excused(stored, seen);
        var next = Decide(counted with { Gates = [.. Measure(counted, seen, excused.Count)] }, seen, excused);
        Restarts = next.Next is { Plan.Restarts: true, State: RolloutState.Running }
            ? _pacer.Choose(seen.Fleet, Uptake.Applied)
            : [];
        return next.Canaries is not null || IsNews(stored, next.Next)
            ? next with
            {
                Next = next.Next with { Gates = [.. next.Next.Gates.Select(gate => Plot(stored, gate, seen.UnixMs))] },
            }
            : null;
    }

    /// <summary>
    /// A canary that still runs with its old value tests nothing, whatever the strategy is. So the plan gets restarts,
    /// which makes the members name the workloads. Then those replace the chosen processes.
    /// </summary>
    private static Transition? TurnToRestarts(Rollout rollout, Fleet fleet)
    {
        if (!rollout.Plan.Restarts)
        {
            // A rejection ends the rollout without a restart.
            return fleet.Counts is { RestartPending: > 0, Rejected: 0 }
                ? new(rollout with { Plan = rollout.Plan.WithRestarts(), BakedMs = 0 })
                : null;
        }

        return fleet.ChooseWorkloads() is { } workloads
            ? new(
                rollout with
                {
                    Steps =
                    [
                        .. rollout.Steps.SkipLast(1),
                        rollout.Steps[^1] with
                        {
                            Canaries = workloads.Count - fleet.Away.Count,
                            Fleet = fleet.Processes.Count,
                        },
                    ],
                },
                workloads
            )
            : null;
    }

    /// <summary>The pods of a disconnected workload still exist. A new leader must know that there are some.</summary>
    private static InstanceCounts Count(InstanceCounts stored, InstanceCounts seen) =>
        seen.Disconnected > 0 && seen.WantedPods < stored.WantedPods
            ? seen with
            {
                ReadyPods = stored.ReadyPods,
                WantedPods = stored.WantedPods,
            }
            : seen;

    private static int Tolerated(Rollout rollout, Fleet fleet) => fleet.Size * rollout.Plan.TolerancePercent / 100;

    private IEnumerable<GateReading> Measure(Rollout rollout, Observation seen, int excused)
    {
        var (fleet, plan) = (seen.Fleet, rollout.Plan);
        MatchRegistrations(fleet);
        if (fleet.Size == 0 && rollout.Departures is null)
        {
            yield break;
        }

        var tolerated = Tolerated(rollout, fleet);
        var restarts = plan.Restarts ? _restarted.Measure(rollout, seen, tolerated) : null;
        if (restarts is not null)
        {
            if (restarts.HasAdvanced)
            {
                // The timeout is for one restart, and not for all of a step.
                _blocked = _pending = _disconnected = default;
            }

            _bakedMs = restarts.HasReplaced ? 0 : _bakedMs;
        }

        if (
            _pods.HasAdvanced(fleet)
            || (fleet.Counts.Pending < _fewestPending && fleet.Canaries.Any(static one => one.IsPaced))
        )
        {
            // Pods and paced programs start one after another. The timeout is for one of them.
            _blocked = _pending = default;
        }

        _fewestPending = Math.Min(_fewestPending, fleet.Counts.Pending);

        // A canary that is missing while a member is silent may be connected to that member.
        _disconnected.Observe(fleet.Counts.Disconnected - excused > tolerated && seen.IsComplete, seen.NowMs);
        _pending.Observe(fleet.Counts.Pending > 0, seen.NowMs);
        if (DefaultGates.Authorized(fleet) is { Verdict: GateVerdict.Fail } lockedOut)
        {
            yield return lockedOut;
        }

        yield return DefaultGates.Accepted(fleet);
        if (rollout.Departures is { } departures)
        {
            yield return Succession.Measure(departures, fleet, plan.TolerancePercent);
        }

        if (restarts is not null)
        {
            yield return restarts.Gate;
        }

        yield return DefaultGates.Applied(fleet, _pending.Ms >= plan.TimeoutMs);
        yield return DefaultGates.Connected(
            fleet,
            tolerated,
            _disconnected.Ms >= Math.Max(ReconnectMs, plan.Restarts ? plan.TimeoutMs : 0)
        );
        if (
            fleet.Registered.Count > 0
            || plan.Service.Length > 0
            || rollout.Gates.Any(static gate => gate.Name == DefaultGates.HealthName)
        )
        {
            // A process that a signal has ended is critical until its successor registers.
            yield return restarts is { IsUnderway: true }
                ? new(DefaultGates.HealthName, GateVerdict.NoData, null, tolerated, "a canary is restarting")
                : Confirm(
                    DefaultGates.Healthy(fleet, _watched, tolerated, _unregistered),
                    rollout.Instances,
                    seen.NowMs
                );
        }

        foreach (var reading in seen.Remote)
        {
            yield return reading;
        }
    }

    /// <summary>Among pods, a failure counts only when the sync has had time to say that the pod is stopping.</summary>
    private GateReading Confirm(GateReading health, InstanceCounts counts, long nowMs)
    {
        // Nobody reports the pods of a disconnected workload. The gate 'connected' decides then.
        var fails = health.Verdict == GateVerdict.Fail;
        _unhealthy.Observe(fails && counts.Disconnected <= health.Limit, nowMs);
        return fails && counts.WantedPods > 0 && _unhealthy.Ms < PodNoticeMs
            ? new(health.Name, GateVerdict.NoData, null, health.Limit, "a pod is unhealthy, but may only be stopping")
            : health;
    }

    /// <summary>Finds the canaries' registrations, and those that have vanished. Some never register.</summary>
    private void MatchRegistrations(Fleet fleet)
    {
        if (_matched != fleet)
        {
            _onceRegistered.UnionWith(fleet.Subscribers.Where(fleet.IsRegistered).Select(static one => one.Name));
            _unregistered = fleet.Canaries.Count(one => !fleet.IsRegistered(one) && _onceRegistered.Contains(one.Name));
            _watched = fleet.Watched(_onceRegistered);
            _matched = fleet;
        }
    }

    private Transition Decide(Rollout rollout, Observation seen, List<Goodbye> excused)
    {
        if (rollout.Gates.FirstOrDefault(static gate => gate.Verdict == GateVerdict.Fail) is { } failed)
        {
            var reason = $"The gate '{failed.Name}' failed: {failed.Summary}.";
            return new(rollout with { State = RolloutState.Aborted, Reason = reason });
        }

        // Goodbyes within the tolerance leave the bake time alone. A large fleet always has some.
        _leaving.Observe(excused.Count > 0, seen.NowMs);
        var gone = excused.FindAll(one => !one.MayReturn || _leaving.Ms >= ReconnectMs);
        var beyond = seen.Fleet.Counts.Disconnected - Tolerated(rollout, seen.Fleet);

        // Only a goodbye names the environment of a missing canary. So the count waits until all are explained.
        if (beyond > 0 && gone.Count >= beyond)
        {
            return Succession.Release(rollout, seen.Fleet, gone);
        }

        // A replacement would start the timers again, so a canary that has crashed might never fail its gate.
        return rollout.State == RolloutState.Paused ? new(rollout)
            : rollout.Passed == rollout.Steps.Count ? BeginStep(rollout, seen)
            : beyond > 0 ? new(Bake(rollout, seen))
            : Succession.Refill(rollout, seen.Fleet) ?? new(Bake(rollout, seen));
    }

    private Transition BeginStep(Rollout rollout, Observation seen)
    {
        if (seen.Recovering != 0)
        {
            return new(
                rollout with
                {
                    Reason = $"The canaries of rollout {seen.Recovering} are returning to the stable settings.",
                }
            );
        }

        _vacant.Observe(seen.Vacancy == Vacancy.Nobody, seen.NowMs);
        _incomplete.Observe(!seen.IsComplete, seen.NowMs);
        if (!seen.IsComplete && _incomplete.Ms < CensusMs)
        {
            return new(rollout);
        }

        if (seen.Fleet.Counts.Disconnected > Tolerated(rollout, seen.Fleet))
        {
            // The step would count a canary that has left, and its successor too.
            var reason = "The next step begins when the missing canaries have returned or said goodbye.";
            return new(Wait(rollout, seen, reason, rollout.Plan.TimeoutMs));
        }

        if (seen.Vacancy is { } vacancy)
        {
            return new(WithoutCanary(rollout, seen, vacancy));
        }

        var step = rollout.Plan.Steps[rollout.Passed];
        var isLastShare = !rollout
            .Plan.Steps.Skip(rollout.Passed + 1)
            .Any(static later => RolloutStep.Parse(later) is RolloutStep.Share { Percent: < 100 });
        if (seen.Fleet.Choose(RolloutStep.Parse(step), isLastShare) is not { } canaries)
        {
            var reason =
                $"No connected instance whose settings change matches the step {step}. "
                + "If 'concord config instances' lacks a service, check its endpoints and credentials.";
            return new(Wait(rollout, seen, reason, rollout.Plan.TimeoutMs));
        }

        var (counts, added) = (rollout.Instances, canaries.Count - seen.Fleet.Chosen.Count);
        var begun = rollout with
        {
            Steps = [.. rollout.Steps, new(seen.UnixMs, seen.Fleet.Size + added, seen.Fleet.Processes.Count)],
            Departures = null,
            Instances = counts with { Pending = counts.Pending + added, Stable = counts.Stable - added },
            Reason = "",
        };
        return new(begun, canaries);
    }

    /// <summary>Only an emergency could end a pause while the policy has no instance to protect.</summary>
    private Rollout WithoutCanary(Rollout rollout, Observation seen, Vacancy vacancy) =>
        vacancy switch
        {
            // An instance that returns during an observation is in neither of its lists. The next one has it.
            Vacancy.Nobody when _vacant.Ms == 0 => rollout,
            Vacancy.Nobody => rollout with
            {
                State = RolloutState.Completed,
                Reason = "No instance could be a canary.",
            },

            // These count only for the time of return, so only a fleet that keeps stopping causes a pause.
            Vacancy.Returning or Vacancy.Starting => Wait(
                rollout,
                seen,
                ImpactText.TextOf(vacancy),
                2 * rollout.Plan.ReturnMs
            ),
            _ => Wait(rollout, seen, ImpactText.TextOf(vacancy), rollout.Plan.TimeoutMs),
        };

    private Rollout Bake(Rollout rollout, Observation seen)
    {
        var open = rollout.Gates.FirstOrDefault(static gate => gate.Verdict is GateVerdict.NoData or GateVerdict.Error);
        _bakedMs += _passing.Observe(open is null, seen.NowMs);
        if (open is not null)
        {
            return Wait(
                rollout with
                {
                    BakedMs = Math.Min(rollout.BakedMs, _bakedMs),
                },
                seen,
                $"The gate '{open.Name}' has not passed: {open.Summary}.",
                open.Name == Succession.GateName ? rollout.Plan.ReturnMs : rollout.Plan.TimeoutMs
            );
        }

        _blocked = default;
        if (_bakedMs < rollout.Plan.BakeMs)
        {
            return rollout with { BakedMs = _bakedMs, Reason = "" };
        }

        return rollout.NeedsPerson ? WaitForPerson(rollout) : Pass(rollout);
    }

    /// <summary>It is a pause, so the gates still guard the step, and no timeout ends it.</summary>
    private static Rollout WaitForPerson(Rollout rollout) =>
        rollout with
        {
            State = RolloutState.Paused,
            BakedMs = rollout.Plan.BakeMs,
            Reason = "The step has passed its gates, and waits for a person to continue.",
        };

    /// <summary>Missing data says nothing about the release, so after the timeout a person decides.</summary>
    private Rollout Wait(Rollout rollout, Observation seen, string reason, long timeoutMs)
    {
        _blocked.Observe(true, seen.NowMs);
        return rollout with
        {
            State = _blocked.Ms >= timeoutMs ? RolloutState.Paused : RolloutState.Running,
            Reason = reason,
        };
    }

    private static bool IsNews(Rollout stored, Rollout next) =>
        (stored.State, stored.Passed, stored.Reason) != (next.State, next.Passed, next.Reason)
        || stored.Instances with { Stable = 0 } != next.Instances with { Stable = 0 }
        || !stored.Gates.Select(static gate => gate.Verdict).SequenceEqual(next.Gates.Select(static one => one.Verdict))
        || stored.Retired?.Count != next.Retired?.Count
        || next.BakedMs < stored.BakedMs
        || next.BakedMs - stored.BakedMs >= Math.Max(1_000, next.Plan.BakeMs * next.Plan.Steps.Count / SamplesMax);

    private static GateReading Plot(Rollout stored, GateReading gate, long unixMs)
    {
        var earlier = stored.Gates.FirstOrDefault(one => one.Name == gate.Name)?.Samples ?? [];
        return gate with
        {
            Samples = gate.Value is { } value ? [.. earlier.TakeLast(SamplesMax - 1), new(unixMs, value)] : earlier,
        };
    }
}

using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Rollouts;

/// <summary>Prints rollouts.</summary>
internal static class RolloutReport
{
    public static void Summary(Invocation call, RolloutProgress rollout)
    {
        if (call.WantsJson)
        {
            call.WriteJson(rollout, OutputJson.Pretty.RolloutProgress);
            return;
        }

        Summary(call.Screen, rollout);
    }

    public static void Summary(Screen screen, RolloutProgress rollout)
    {
        var reason = rollout is { State: RolloutPhase.Completed, Regional: { } all } ? all.AbortReason : rollout.Reason;
        screen.Line($"Rollout {rollout.Release} is ", State(rollout), Visible.Of($". {reason}".TrimEnd()));
        Reasons(screen, rollout.Gates.SelectMany(static gate => gate.Findings));
        if (rollout.IsWaiting)
        {
            screen.Hint($"Next:  concord rollout continue {rollout.Release}");
        }

        if (rollout.RestartsPending > 0)
        {
            screen.Hint("These instances still use earlier values:  concord config instances --behind");
        }

        if (rollout.RevertedBy is { } release)
        {
            screen.Line($"Release {release} has restored the stable settings.");
        }

        if (rollout.Regional is { } regional)
        {
            RegionalReport.Write(screen, regional);
        }
    }

    public static void Reasons(Screen screen, IEnumerable<InstanceReason> reasons)
    {
        foreach (var (instance, reason) in reasons)
        {
            screen.Line("  ", new Ink(Visible.Of(instance), Palette.Name), $": {Visible.Of(reason)}");
        }
    }

    public static void Tables(Invocation call, RolloutProgress rollout)
    {
        call.Screen.Line(
            Ink.Dim(
                Visible.Of(
                    $"{string.Join(' ', rollout.Configurations)}, "
                        + $"by {Visible.Author(rollout.Author)}: {rollout.Message}"
                )
            )
        );
        var steps = new TableView(new("STEP"), new("INSTANCES"), new("STARTED", KeepWidth: true), new("STATE"));
        foreach (var (index, step) in rollout.Steps.Index())
        {
            steps.Row(
                Visible.Of(step.Name),
                step.Started is null ? "-" : $"{step.Canaries} of {step.Fleet}",
                step.Started is { } time ? Moment.Local(time, call.Host.Time) : "-",
                index < rollout.Passed ? "done"
                    : index > rollout.Passed ? "-"
                    : rollout.State == RolloutPhase.Running ? $"baked {Baked(rollout)}"
                    : State(rollout)
            );
        }

        call.Screen.Line();
        call.Screen.Table(steps);
        if (rollout.Gates.Count > 0)
        {
            var gates = new TableView(new("GATE", KeepWidth: true), new("VERDICT", KeepWidth: true), new("READING"));
            foreach (var gate in rollout.Gates)
            {
                gates.Row(gate.Name, Verdict(gate.Verdict), Visible.Of(gate.Summary));
            }

            call.Screen.Line();
            call.Screen.Table(gates);
        }
    }

    public static void List(Invocation call, RolloutPage page)
    {
        var table = new TableView(
            new("ROLLOUT", KeepWidth: true, Right: true),
            new("STATE", KeepWidth: true),
            new("STEP", KeepWidth: true),
            new("STARTED", KeepWidth: true),
            new("MESSAGE"),
            new("CONFIGURATIONS")
        );
        foreach (var rollout in page.Rollouts)
        {
            table.Row(
                Ink.Strong($"{rollout.Release}"),
                State(rollout),
                $"{Math.Min(rollout.Passed + 1, rollout.Steps.Count)}/{rollout.Steps.Count}",
                Moment.Local(rollout.Started, call.Host.Time),
                Visible.Of(rollout.Message),
                string.Join(' ', rollout.Configurations)
            );
        }

        call.Screen.Table(table);
        if (page.More)
        {
            call.Screen.Hint($"Older ones:  --before {page.Rollouts[^1].Release}");
        }
    }

    public static string Baked(RolloutProgress rollout) =>
        $"{(int)rollout.Baked.TotalSeconds} of {(int)rollout.Bake.TotalSeconds} s";

    private static Ink State(RolloutProgress rollout) =>
        rollout.State switch
        {
            RolloutPhase.Completed
                when rollout
                    is {
                        RestartsPending: > 0 and var count,
                        Regional: null or { HasEnded: true, AbortReason: null }
                    } => new($"completed, {count} {(count == 1 ? "restart" : "restarts")} pending", Palette.Warning),
            RolloutPhase.Completed when rollout.Regional is { } all => RegionalReport.State(all),
            RolloutPhase.Completed => new("completed", Palette.Added),
            RolloutPhase.Aborted => new("aborted", Palette.Problem),
            RolloutPhase.Paused => new(rollout.IsWaiting ? "waiting" : "paused", Palette.Warning),
            _ => new("running", Palette.Name),
        };

    private static Ink Verdict(GateResult verdict) =>
        verdict switch
        {
            GateResult.Pass => new("pass", Palette.Added),
            GateResult.Fail => new("fail", Palette.Problem),
            GateResult.Error => new("error", Palette.Warning),
            GateResult.Skipped => Ink.Dim("skipped"),
            _ => new("no data", Palette.Warning),
        };
}

using Concord.Cli.Output;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Config;

internal sealed record TroubleJson(CountsJson Instances, InstanceJson Example);

/// <param name="Drafts">The environments with the caller's drafts.</param>
internal sealed record ActivityJson(
    IReadOnlyList<TroubleJson> Troubles,
    int MoreTroubles,
    IReadOnlyList<ChangeReport> Rollouts,
    IReadOnlyList<ChangeReport> Reviews,
    IReadOnlyList<string> Drafts,
    IReadOnlyList<EarlyStopJson> StoppedEarly
);

internal sealed class ActivityCommand : CliCommand
{
    public ActivityCommand()
        : base("activity", "Show what is going on: instances in trouble, rollouts, open reviews and your drafts.") =>
        Add(OutputOption.TableOrJson());

    public override IReadOnlyList<string> Examples { get; } = ["concord config activity"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var now = await new V1.Overview.OverviewClient(call.Client.Invoker).GetActivityAsync(
            new(),
            cancellationToken: stop
        );
        FleetText.WarnOfSilent(call, now.Silent);
        var json = new ActivityJson(
            [
                .. now.Troubles.Select(static one => new TroubleJson(
                    CountsJson.Of(one.Instances),
                    InstanceJson.Of(one.Example)
                )),
            ],
            now.MoreTroubles,
            [.. now.Rollouts.Select(ChangeReport.Of)],
            [.. now.Reviews.Select(ChangeReport.Of)],
            [.. now.Drafts.Select(static one => $"{one.Application}/{one.Environment}")],
            [.. now.StoppedEarly.Select(EarlyStopJson.Of)]
        );
        if (call.WantsJson)
        {
            call.WriteJson(json, OutputJson.Pretty.ActivityJson);
            return ExitCode.Ok;
        }

        foreach (var trouble in now.Troubles)
        {
            var (view, host) = (trouble.Example.Subscriber.View, trouble.Example.Subscriber.Instance.Host);
            call.Screen.Line(Ink.Strong($"{view.Application}/{view.Environment}  "), FleetText.Of(trouble.Instances));
            call.Screen.Line($"  {Visible.Of(host)}  ", FleetText.StateOf(trouble.Example, call.Host.Time));
        }

        if (now.MoreTroubles > 0)
        {
            call.Screen.Hint($"{now.MoreTroubles} more environments:  concord config instances --behind");
        }

        FleetText.WriteStoppedEarly(call, now.StoppedEarly);
        foreach (var entry in now.Rollouts.Concat(now.Reviews))
        {
            entry.State += entry.WaitsForMe ? " for you" : "";
            ChangeReport.Write(call, entry);
        }

        if (json.Drafts.Count > 0)
        {
            call.Screen.Line($"Drafts: {string.Join(", ", json.Drafts)}");
        }
        else if (json is { Troubles: [], Rollouts: [], Reviews: [], StoppedEarly: [] })
        {
            call.Screen.Line("Nothing needs attention.");
        }

        return ExitCode.Ok;
    }
}

using System.CommandLine;
using System.Diagnostics;
using Concord.Cli.Output;
using Concord.Cli.Rollouts;
using Concord.Client;
using Concord.Client.Configs;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Config;

/// <param name="Instances">The first 100 that were asked or cannot retry, as they were before.</param>
/// <param name="Outcome">Null without --wait.</param>
internal sealed record RetryJson(int Asked, int Unable, IReadOnlyList<InstanceJson> Instances, RetryOutcome? Outcome);

/// <param name="Pending">Lost instances are among them.</param>
internal sealed record RetryOutcome(int Applied, int Rejected, int Pending, IReadOnlyList<string> Silent);

internal sealed class RetryCommand : CliCommand
{
    private readonly Argument<string> _scope = new("APP/ENV")
    {
        Description =
            "The application and environment. Applications that import it are included, and 'default' includes "
            + "all environments",
    };

    private readonly Option<bool> _wait = new("--wait")
    {
        Description = "Wait until the instances have tried. Exits with 1 if one still rejects the release",
    };

    private readonly Option<TimeSpan?> _timeout = TimeOption.Create(
        "--wait-timeout",
        "How long --wait waits before it ends with the exit code 5. Default: 30s"
    );

    public RetryCommand()
        : base("retry", "Ask the instances that have rejected the newest release to try it once more.")
    {
        Add(_scope);
        Add(_wait);
        Add(_timeout);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord config retry orders/prod", "concord config retry platform/prod --wait"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        if (call.Get(_scope).Split('/') is not [[_, ..] application, [_, ..] environment])
        {
            throw new CommandException(ExitCode.Usage, $"'{call.Get(_scope)}' is not APP/ENV, such as orders/prod.");
        }

        var request = new V1.RetryRequest { Application = application, Environment = environment };
        var retry = await new V1.Configs.ConfigsClient(call.Client.Invoker).RetryAsync(
            request,
            cancellationToken: stop
        );
        if (!call.WantsJson)
        {
            WriteAsked(call, retry, $"{application}/{environment}");
        }

        FleetText.WarnOfSilent(call, retry.Silent);
        var outcome = call.Get(_wait) ? await WaitAsync(call, request, retry, stop) : null;
        if (call.WantsJson)
        {
            var instances = retry.Instances.Select(static one => InstanceJson.Of(new() { Subscriber = one }));
            call.WriteJson(new(retry.Asked, retry.Unable, [.. instances], outcome), OutputJson.Pretty.RetryJson);
        }

        return outcome switch
        {
            { Rejected: > 0 } => ExitCode.Failure,
            null or { Pending: 0, Silent.Count: 0 } => ExitCode.Ok,
            _ => ExitCode.Unavailable,
        };
    }

    private void WriteAsked(Invocation call, V1.RetryResponse retry, string scope)
    {
        var all = retry.Asked + retry.Unable;
        if (all == 0)
        {
            call.Screen.Line($"No connected instance has rejected the newest release of {scope}.");
            return;
        }

        var table = new TableView([
            new("INSTANCE"),
            new("PID", KeepWidth: true, Right: true, Dispensable: true),
            new("CONFIGURATION"),
            new("ASKED", KeepWidth: true),
            new("REASON"),
        ]);
        foreach (var one in retry.Instances)
        {
            table.Row([
                Ink.Strong(Visible.Of(one.Instance.Host)),
                one.Instance.ProcessId == 0 ? "" : $"{one.Instance.ProcessId}",
                Visible.Of(InstanceJson.ViewOf(one.ToRecord().View)),
                one.HasRetry ? "yes" : "no",
                one.RejectedRelease > 0 ? $"rejected {one.RejectedRelease}: {Visible.Of(one.Reason)}" : "still trying",
            ]);
        }

        call.Screen.Line($"Asked {retry.Asked} {(retry.Asked == 1 ? "instance" : "instances")} to try again.");
        call.Screen.Table(table);
        if (all > retry.Instances.Count)
        {
            call.Screen.Line(Ink.Dim($"… and {all - retry.Instances.Count} more"));
        }

        if (retry.Unable > 0)
        {
            call.Screen.Flush();
            var advice = "Restart them, or update their client.";
            PublishReport.Warn(call, [$"Instances that cannot retry: {retry.Unable}. {advice}"]);
        }

        if (!call.Get(_wait) && retry.Asked > 0)
        {
            call.Screen.Hint("See the outcome:  concord config instances --behind");
        }
    }

    private async Task<RetryOutcome> WaitAsync(
        Invocation call,
        V1.RetryRequest scope,
        V1.RetryResponse retry,
        CancellationToken stop
    )
    {
        var (started, limit) = (call.Host.Time.GetTimestamp(), call.Get(_timeout) ?? TimeSpan.FromSeconds(30));
        var overview = new V1.Overview.OverviewClient(call.Client.Invoker);
        var request = new V1.ListFleetRequest
        {
            Application = scope.Application,
            Environment = scope.Environment == "default" ? "" : scope.Environment,
            WithImporters = true,
        };
        var concerned = retry.Instances.Select(KeyOf).ToHashSet();
        var shown = "";
        try
        {
            await foreach (var fleet in Polling.EachAsync(call, ListAsync, stop))
            {
                // The response has named only the first ones.
                concerned.UnionWith(fleet.Instances.Where(IsRejecting).Select(static one => KeyOf(one.Subscriber)));
                var instances = fleet.Instances.Where(one => concerned.Contains(KeyOf(one.Subscriber))).ToList();
                var outcome = OutcomeOf(instances, retry.Retry, fleet.Silent);
                var line = $"{outcome.Applied} applied, {outcome.Rejected} rejected, {outcome.Pending} pending";
                if (outcome is { Pending: 0, Silent.Count: 0 } || call.Host.Time.GetElapsedTime(started) >= limit)
                {
                    WriteOutcome(call, outcome, line, instances);
                    return outcome;
                }

                if (line != shown)
                {
                    call.ErrorScreen.Line(Ink.Dim($"  {shown = line}"));
                }
            }
        }
        catch (ConcordException error)
        {
            throw new CommandException(
                ExitCode.Unavailable,
                $"The instances are asked, but the outcome is not known: {error.Message}",
                "See 'concord config instances'."
            );
        }

        throw new UnreachableException();

        Task<V1.ListFleetResponse> ListAsync() =>
            overview.ListFleetAsync(request, cancellationToken: stop).ResponseAsync;
    }

    /// <summary>A member that is behind the retry still lists the old rejection, with a lower number.</summary>
    private static RetryOutcome OutcomeOf(List<V1.FleetInstance> instances, long retry, IReadOnlyList<string> silent)
    {
        var applied = instances.Count(HasApplied);
        var rejected = instances.Count(one =>
            one.State == "rejected" && (!one.Subscriber.HasRetry || one.Subscriber.Retry >= retry)
        );
        return new(applied, rejected, instances.Count - applied - rejected, silent);
    }

    private static void WriteOutcome(Invocation call, RetryOutcome outcome, string line, List<V1.FleetInstance> all)
    {
        if (call.WantsJson)
        {
            return;
        }

        var isSettled = outcome is { Pending: 0, Silent.Count: 0 };
        if (all.Count > 0 || !isSettled)
        {
            call.Screen.Line($"{(isSettled ? "Outcome" : "The wait has timed out")}: {line}.");
        }

        if (all.FindAll(static one => !HasApplied(one)) is [_, ..] behind)
        {
            call.Screen.Table(InstancesCommand.TableOf(call, behind));
        }
    }

    private static bool HasApplied(V1.FleetInstance one) => one.State is "applied" or "restart-pending";

    private static bool IsRejecting(V1.FleetInstance one) =>
        one is { State: "rejected" } or { State: "pending", Subscriber.HasRetry: true };

    private static (string Id, V1.ViewId View) KeyOf(V1.ListInstancesResponse.Types.Entry one) =>
        (one.Instance.Id, one.View);
}

using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client;
using Concord.Client.Configs;
using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Config;

internal sealed class InstancesCommand : CliCommand
{
    private readonly Argument<Scope> _scope = ConfigArguments.Scope();
    private readonly Option<bool> _behind = new("--behind")
    {
        Description = "Only those that are pending, lost or refused, or have rejected a release. Includes importers",
    };

    public InstancesCommand()
        : base("instances", "List instances with their release and health, also those that were lost a moment ago.")
    {
        Add(_scope);
        Add(_behind);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord config instances orders/prod", "concord config instances --behind", "concord config instances -o json"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var fleet = await ReadAsync(call, call.GetOptional(_scope), call.Get(_behind), stop);
        if (call.WantsJson)
        {
            call.WriteJson(
                InstanceList.Of(fleet.Instances) with
                {
                    StoppedEarly = [.. fleet.StoppedEarly.Select(EarlyStopJson.Of)],
                },
                OutputJson.Pretty.InstanceList
            );
        }
        else if (fleet.Instances.Count == 0)
        {
            call.Screen.Line(call.Get(_behind) ? "No instance is behind." : "No connected instances.");
        }
        else
        {
            call.Screen.Table(TableOf(call, fleet.Instances));
        }

        FleetText.WriteStoppedEarly(call, call.WantsJson ? [] : fleet.StoppedEarly);
        FleetText.WarnOfSilent(call, fleet.Silent);
        return ExitCode.Ok;
    }

    private static async Task<V1.ListFleetResponse> ReadAsync(
        Invocation call,
        Scope scope,
        bool isBehind,
        CancellationToken stop
    )
    {
        var (application, environment) = (scope.Application ?? "", scope.Environment ?? "");
        try
        {
            return await new V1.Overview.OverviewClient(call.Client.Invoker).ListFleetAsync(
                new()
                {
                    Application = application,
                    Environment = environment,
                    BehindOnly = isBehind,
                    WithImporters = isBehind,
                    WithRegistry = true,

                    // Scripts wait for the release of one view.
                    ByProcess = !call.WantsJson,
                },
                cancellationToken: stop
            );
        }
        catch (ConcordServerException error) when (error.Status == StatusCode.Unimplemented && !isBehind)
        {
            // An agent knows only the connected instances.
            var listed = await new V1.Configs.ConfigsClient(call.Client.Invoker).ListInstancesAsync(
                new() { Application = application, Environment = environment },
                cancellationToken: stop
            );
            return new()
            {
                Instances = { listed.Entries.Select(static one => new V1.FleetInstance { Subscriber = one }) },
                Silent = { listed.Silent },
            };
        }
    }

    internal static TableView TableOf(Invocation call, IReadOnlyList<V1.FleetInstance> instances)
    {
        var hasHealth = instances.Any(static one => one.Registered is not null);
        var hasPods = instances.Any(static one => one.Subscriber?.Pods is not null);
        var table = new TableView([
            new("INSTANCE"),
            new("PID", KeepWidth: true, Right: true, Dispensable: true),
            new("CONFIGURATION"),
            new("STATE"),
            new("CONNECTED", KeepWidth: true),
            new("SERVER", Dispensable: true),
            .. hasHealth ? (Column[])[new("HEALTH", KeepWidth: true)] : [],
            .. hasPods ? (Column[])[new("READY", KeepWidth: true)] : [],
        ]);
        foreach (var one in instances)
        {
            var instance = one.Subscriber?.ToRecord();
            table.Row([
                Ink.Strong(Visible.Of(instance?.Host ?? one.Registered!.Id)),
                instance is null or { ProcessId: 0 } ? "" : $"{instance.ProcessId}",
                Visible.Of(
                    instance is null ? one.Registered!.Service : InstanceJson.ViewOf(Followed(instance.View, one))
                ),
                FleetText.StateOf(one, call.Host.Time),
                instance is null ? "" : Moment.Since(instance.Connected, call.Host.Time),
                Visible.Of(instance?.Server ?? ""),
                .. hasHealth ? (Ink[])[one.Registered?.Health ?? ""] : [],
                .. hasPods ? (Ink[])[V1.PodText.Of(one.Subscriber)] : [],
            ]);
        }

        return table;
    }

    private static ConfigurationView Followed(ConfigurationView view, V1.FleetInstance process) =>
        process.Names.Count == 0 ? view : view with { Names = process.Names };
}

using System.CommandLine;
using Concord.Cli.Output;

namespace Concord.Cli.Services;

internal sealed class ServiceListCommand : CliCommand
{
    private readonly Option<string?> _prefix = new("--prefix")
    {
        HelpName = "PREFIX",
        Description = "Only services whose names start with this",
    };
    private readonly Option<string?> _tag = new("--tag")
    {
        HelpName = "TAG",
        Description = "Only services with an instance that has this tag",
    };

    public ServiceListCommand()
        : base("list", "List the services: how many instances they have, and how many of these are healthy.")
    {
        Add(_prefix);
        Add(_tag);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord service list", "concord service list --tag blue -o json"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var services = await call.Client.Registry.ListServicesAsync(
            call.Get(_prefix) ?? "",
            call.Get(_tag) ?? "",
            stop
        );
        if (call.WantsJson)
        {
            call.WriteJson(new ServiceListJson(services), OutputJson.Pretty.ServiceListJson);
            return ExitCode.Ok;
        }

        if (services.Count == 0)
        {
            call.Screen.Line("No services.");
            call.Screen.Hint("Register one: concord service register NAME --id ID --address URL");
            return ExitCode.Ok;
        }

        var hasEnvironments = services.Any(static one => one.Environments.Count > 0);
        var table = new TableView([
            new("SERVICE"),
            new("INSTANCES", Right: true),
            new("HEALTHY", Right: true),
            new("HELD", Right: true, Dispensable: true),
            .. hasEnvironments ? (Column[])[new("ENVIRONMENTS")] : [],
            new("TAGS", Dispensable: true),
        ]);
        foreach (var one in services)
        {
            table.Row([
                Ink.Strong(Visible.Of(one.Name)),
                $"{one.Total}",
                new Ink(
                    $"{one.Healthy}",
                    one.Panic ? Palette.Removed
                        : one.Healthy < one.Total ? Palette.Changed
                        : Palette.Added
                ),
                $"{one.Held}",
                .. hasEnvironments ? (Ink[])[Visible.Of(string.Join(' ', one.Environments))] : [],
                Visible.Of(string.Join(' ', one.Tags)),
            ]);
        }

        call.Screen.Table(table);
        ServiceText.Warn(call, services, askedHealthy: false);
        return ExitCode.Ok;
    }
}

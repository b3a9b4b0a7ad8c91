using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Environments;

internal sealed class CompareCommand : CliCommand
{
    private readonly Argument<ReleaseTarget[]> _targets = ConfigArguments.Targets(required: true);
    private readonly Option<Dictionary<string, string>> _labels = ConfigArguments.Labels();
    private readonly Option<bool> _exitCode = new("--exit-code")
    {
        Description = "Exit with code 7 if there are differences, 0 if there are none",
    };

    public CompareCommand()
        : base("compare", "Show how the effective values of environments differ.")
    {
        _targets.Description = "Two or more environments. With a NAME, only that configuration";
        Add(_targets);
        Add(_labels);
        Add(_exitCode);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord config compare orders/dev orders/prod"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var targets = call.Get(_targets);
        var names = targets.Select(static one => one.Name).OfType<string>().Distinct().ToList();
        if (targets.Length < 2 || names.Count > 1 || targets.Any(static one => one.Labels.Count > 0))
        {
            throw new CommandException(
                ExitCode.Usage,
                "Name two or more environments, with the same NAME or none.",
                "Labels are given with --label, and apply to all of them."
            );
        }

        var request = new Protocol.V1.CompareEnvironmentsRequest
        {
            Columns =
            {
                targets.Select(static one => new Protocol.V1.ScopeId
                {
                    Application = one.Application,
                    Environment = one.Environment,
                }),
            },
            Name = names.SingleOrDefault() ?? "",
            Labels = { call.Get(_labels) ?? [] },
            OnlyDifferent = true,
        };
        var compared = EnvironmentDifferences.Of(
            await call.Client.Environments.CompareEnvironmentsAsync(request, cancellationToken: stop)
        );
        if (compared.Environments.FirstOrDefault(static one => one.Restricted) is { Name: var hidden })
        {
            throw new CommandException(
                ExitCode.NotPermitted,
                $"Permission denied: you may not read all of {hidden} and its imports.",
                $"Ask for a role with this permission: 'concord role grant-config ROLE read {hidden}' grants it."
            );
        }

        if (call.Get(_labels) is not { Count: > 0 } && compared.Environments.Any(static one => one.HasOverlays))
        {
            call.ErrorScreen.Line(new Ink("note: ", Palette.Warning), "There are overlays. Compare them with --label.");
        }

        if (call.WantsJson)
        {
            call.WriteJson(compared, OutputJson.Pretty.EnvironmentDifferences);
        }
        else
        {
            Write(call.Screen, compared);
        }

        return call.Get(_exitCode) && compared.Differences.Count > 0 ? ExitCode.Differences : ExitCode.Ok;
    }

    private static void Write(Screen screen, EnvironmentDifferences compared)
    {
        var table = new TableView([
            new("KEY"),
            .. compared.Environments.Select(static one => new Column(one.Name)),
            new("NOTE"),
        ]);
        foreach (var (name, key, values, stays) in compared.Differences)
        {
            var shown = name == ConfigurationPath.DefaultName ? key : $"{name}/{key}";
            table.Row([
                Ink.Strong(Visible.Of(shown)),
                .. values.Select(one => Cell(one, values)),
                Ink.Dim(Drafting.Words(stays)),
            ]);
        }

        if (table.Count > 0)
        {
            screen.Table(table);
        }

        screen.Line(
            table.Count == 0 ? "No differences." : Ink.Dim($"Different keys: {table.Count} of {compared.Total}")
        );
    }

    private static Ink Cell(ComparedValue? cell, IReadOnlyList<ComparedValue?> row) =>
        ChangeList.Typed(cell?.Value, cell?.Type, row.Select(static one => one?.Type)) switch
        {
            null => Ink.Dim(cell is null ? "(not set)" : "null"),
            "" => "\"\"",
            var text when cell!.Inherited => Ink.Dim(Visible.Of(text)),
            var text => Visible.Of(text),
        };
}

using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Output;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.FeatureFlags;

/// <param name="Exceptions">The overlays and the canaries that get it the other way.</param>
internal sealed record FoundFlag(
    string Application,
    string Environment,
    string Name,
    bool Enabled,
    string Audience,
    IReadOnlyList<string> Exceptions
);

internal sealed record FoundFlags(IReadOnlyList<FoundFlag> Flags);

internal sealed class FlagSearchCommand : CliCommand
{
    private readonly Argument<string[]> _words = new("WORD")
    {
        Description = "A part of the application, the flag or its description. Default: all flags",
        Arity = ArgumentArity.ZeroOrMore,
    };

    public FlagSearchCommand()
        : base("search", "Find flags in all applications, with their state in each environment.")
    {
        Add(_words);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord flag search payment"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var request = new V1.SearchFlagsRequest { Text = string.Join(' ', call.GetOptional(_words) ?? []) };
        var (overview, found) = (new V1.Overview.OverviewClient(call.Client.Invoker), new List<FoundFlag>());
        do
        {
            var page = await overview.SearchFlagsAsync(request, cancellationToken: stop);
            found.AddRange(
                from row in page.Rows
                from cell in row.Cells
                select new FoundFlag(
                    row.Application,
                    cell.Environment,
                    row.Name,
                    cell.Enabled,
                    cell.Audience,
                    cell.Exceptions
                )
            );
            request.After = page.Next;
            PublishReport.Warn(
                call,
                page.Unreadable.Select(static one =>
                    $"The flags of {one} are missing. 'concord flag list {one}' names the right that you lack."
                )
            );
        } while (request.After.Length > 0);

        if (call.WantsJson)
        {
            call.WriteJson(new(found), OutputJson.Pretty.FoundFlags);
        }
        else if (found.Count == 0)
        {
            call.Screen.Line("No flags.");
        }
        else
        {
            var table = new TableView(new("FLAG"), new("ENVIRONMENT"), new("STATE"), new("AUDIENCE"));
            foreach (var (application, environment, name, isOn, audience, exceptions) in found)
            {
                var but = string.Concat(exceptions.Select(labels => $"; {(isOn ? "off" : "on")} for {labels}"));
                table.Row(
                    Ink.Strong(Visible.Of(name)),
                    $"{application}/{environment}",
                    FlagCommands.State(isOn),
                    Visible.Of(audience + but)
                );
            }

            call.Screen.Table(table);
        }

        return ExitCode.Ok;
    }
}

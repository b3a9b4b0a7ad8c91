using System.CommandLine;
using System.Text.Json.Nodes;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.FeatureFlags;

internal sealed record FlagResultJson(string Name, bool Enabled, string? Variant, JsonNode? Value, string Explanation);

internal sealed record FlagResultsJson(IReadOnlyList<FlagResultJson> Flags);

internal sealed class FlagEvalCommand : CliCommand
{
    private readonly Argument<ConfigurationPath> _path = FlagCommands.Path();
    private readonly Argument<string?> _flag = new("FLAG")
    {
        Description = "Default: all flags",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private readonly Option<string> _user = new("--for")
    {
        HelpName = "USER",
        Description = "The user of your application",
        Required = true,
    };
    private readonly Option<string[]> _groups = new("--groups")
    {
        HelpName = "GROUP,…",
        Description = "The groups of that user",
        CustomParser = FlagCommands.Items,
    };

    public FlagEvalCommand()
        : base("eval", "Show what a user gets, and why. The exit code is 1 if a flag cannot be evaluated.")
    {
        Add(_path);
        Add(_flag);
        Add(_user);
        Add(_groups);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord flag eval orders/prod new-checkout --for ann --groups beta"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var request = new Protocol.V1.EvaluateFlagsRequest
        {
            Id = call.Get(_path).ToMessage(),
            Flag = call.GetOptional(_flag) ?? "",
            User = call.Get(_user)!,
            Groups = { call.Get(_groups) ?? [] },
        };
        var results = (await call.Client.Flags.EvaluateFlagsAsync(request, cancellationToken: stop)).Results;
        if (call.WantsJson)
        {
            var flags = results.Select(static one => new FlagResultJson(
                one.Name,
                one.Enabled,
                Json.Optional(one.Variant),
                JsonNode.Parse(Json.Optional(one.Value) ?? "null"),
                one.Explanation
            ));
            call.WriteJson(new([.. flags]), OutputJson.Pretty.FlagResultsJson);
        }
        else if (results.Count == 0)
        {
            call.Screen.Line("No flags.");
        }
        else
        {
            var table = new TableView(new("FLAG"), new("RESULT"), new("VALUE"), new("WHY"));
            foreach (var one in results)
            {
                var state = one.Value.Length == 0 ? new("error", Palette.Problem) : FlagCommands.State(one.Enabled);
                table.Row(Ink.Strong(Visible.Of(one.Name)), state, Visible.Of(one.Value), Visible.Of(one.Explanation));
            }

            call.Screen.Table(table);
        }

        return results.Any(static one => one.Value.Length == 0) ? ExitCode.Failure : ExitCode.Ok;
    }
}

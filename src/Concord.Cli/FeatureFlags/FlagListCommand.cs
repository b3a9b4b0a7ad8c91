using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.FeatureFlags;

internal sealed class FlagListCommand : CliCommand
{
    private const int IgnoredShown = 10;

    private readonly Argument<ConfigurationPath> _path = FlagCommands.Path();

    public FlagListCommand()
        : base("list", "List the published flags of an environment, and who gets them.")
    {
        Add(_path);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord flag list orders/prod"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var path = call.Get(_path);
        var list = await call.Client.Flags.ListFlagsAsync(new() { Id = path.ToMessage() }, cancellationToken: stop);
        if (call.WantsJson)
        {
            FlagJson[] flags = [.. list.Flags.Select(static one => new FlagJson(one))];
            call.WriteJson(new(flags, list.Ignored, list.Release), OutputJson.Pretty.FlagList);
            return ExitCode.Ok;
        }

        var table = new TableView(
            new("FLAG"),
            new("STATE"),
            new("AUDIENCE"),
            new("VARIANTS"),
            new("OWNER", Dispensable: true),
            new("DESCRIPTION", Dispensable: true)
        );
        foreach (var flag in list.Flags)
        {
            var variants = string.Join(", ", flag.Variants.Select(static one => $"{one.Name} {one.Percent} %"));
            table.Row(
                Ink.Strong(Visible.Of(flag.Name)),
                FlagCommands.State(flag.Enabled),
                Visible.Of(flag.Audience),
                Visible.Of(variants),
                Visible.Of(flag.Owner),
                Visible.Of(flag.Description)
            );
        }

        if (table.Count > 0)
        {
            call.Screen.Table(table);
        }
        else
        {
            call.Screen.Line("No flags.");
            call.Screen.Hint($"Create one: concord flag on {path.Application}/{path.Environment} NAME --percent 10");
        }

        PublishReport.Warn(
            call,
            from one in list.Flags
            where one.Problem.Length > 0
            select $"{one.Name}: {one.Problem}"
        );
        if (list.Ignored.Count > 0)
        {
            call.ErrorScreen.Line(
                new Ink("note: ", Palette.Warning),
                $"These entries are ordinary settings: {Visible.Of(string.Join(", ", list.Ignored.Take(IgnoredShown)))}"
                    + $"{(list.Ignored.Count > IgnoredShown ? ", …" : ".")} A flag is an object whose 'id' is its name."
            );
        }

        return ExitCode.Ok;
    }
}

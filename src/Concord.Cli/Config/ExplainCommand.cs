using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

internal sealed class ExplainCommand : CliCommand
{
    private readonly Argument<ConfigurationView> _view = ConfigArguments.View();
    private readonly Argument<string?> _key = ConfigArguments.Key();

    private readonly Option<Dictionary<string, string>> _labels = ConfigArguments.Labels();

    public ExplainCommand()
        : base(
            "explain",
            "Show where the value of each key comes from (layer, release, person), and which lower values it hides."
        )
    {
        Add(_view);
        Add(_key);
        Add(_labels);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord config explain orders/prod", "concord config explain orders/prod pricing:discount --label zone=eu-1"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var view = call.Get(_view).With(call.Get(_labels));
        var key = call.GetOptional(_key);
        var explanation = await call.Client.Configs.ExplainAsync(view, key, stop);
        if (key is not null && explanation.Keys.Count == 0)
        {
            throw new CommandException(
                ExitCode.NotFound,
                $"There is no key '{key}'.",
                "Leave KEY out to see all keys."
            );
        }

        if (call.WantsJson)
        {
            call.WriteJson(explanation, OutputJson.Pretty.Explanation);
        }
        else
        {
            Write(call.Screen, explanation);
        }

        return ExitCode.Ok;
    }

    private static void Write(Screen screen, Explanation explanation)
    {
        screen.Line(Ink.Dim("Layers, the lowest first:"));
        var width = explanation.Layers.Max(layer => (int?)layer.Path.ToString().Length) ?? 0;
        foreach (var layer in explanation.Layers)
        {
            screen.Line(
                $"  {layer.Path.ToString().PadRight(width)}",
                Ink.Dim($"  {layer.Kind}, {(layer.Release == 0 ? "nothing published" : $"release {layer.Release}")}")
            );
        }

        screen.Line();
        if (explanation.Keys.Count == 0)
        {
            screen.Line("No settings.");
            return;
        }

        // Several names must not take the room of the values.
        var isShort = explanation
            .Keys.SelectMany(static key => key.Hidden.Append(key.Source))
            .All(static source => source is { WrittenBy: null, ApprovedBy: null });
        var table = new TableView(
            new("KEY"),
            new("VALUE"),
            new("FROM"),
            new("RELEASE", KeepWidth: isShort, Right: isShort)
        );
        foreach (var key in explanation.Keys)
        {
            table.Row(
                new Ink(Visible.Of(key.Key), Palette.Name),
                Visible.Of(key.Value),
                key.Source.Path.ToString(),
                ReleaseOf(key.Source)
            );
            if (key.Source.Value != key.Value)
            {
                table.Row(Ink.Dim("  written as"), Ink.Dim(Visible.Of(key.Source.Value)), "", "");
            }

            foreach (var hidden in key.Hidden)
            {
                table.Row(
                    Ink.Dim("  hides"),
                    Ink.Dim(Visible.Of(hidden.Value)),
                    Ink.Dim(hidden.Path.ToString()),
                    Ink.Dim(ReleaseOf(hidden))
                );
            }
        }

        screen.Table(table);
    }

    private static string ReleaseOf(ValueSource source) =>
        source.Author is null
            ? $"{source.Release}"
            : $"{source.Release} {Visible.Credit(source.Author, source.WrittenBy, source.ApprovedBy)}";
}

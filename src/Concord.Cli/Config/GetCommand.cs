using System.CommandLine;
using Concord.Cli.Output;
using Concord.Cli.Sidecar;
using Concord.Client.Configs;
using Concord.Protocol.V1;

namespace Concord.Cli.Config;

internal sealed class GetCommand : CliCommand
{
    private readonly Argument<ConfigurationView> _view = ConfigArguments.View();
    private readonly Argument<string?> _key = ConfigArguments.Key();

    private readonly Option<Dictionary<string, string>> _labels = ConfigArguments.Labels();
    private readonly Option<long?> _release = NumberOption.Create(
        "--release",
        "RELEASE",
        "Use the settings as they were when this release was published. Default: the newest",
        min: 1
    );

    private readonly OutputOption _output = new(
        OutputFormat.Table,
        OutputFormat.Json,
        OutputFormat.Yaml,
        OutputFormat.Properties,
        OutputFormat.Env,
        OutputFormat.Value
    )
    {
        Description =
            "How to print: table for people; json, yaml or properties as the document that the service sees; "
            + "env as quoted variables for a shell; value for the bare value of KEY. Docker's --env-file would keep "
            + "the quotes, so use 'concord render' with the format docker-env",
    };

    private readonly Option<bool> _reveal = new("--reveal")
    {
        Description = "Show secrets instead of their masks. It needs the right read-secrets, and is audited",
    };

    private readonly VariableOptions _variables = new();

    public GetCommand()
        : base("get", "Show the effective configuration: all layers merged, as an instance gets it.")
    {
        Add(_view);
        Add(_key);
        Add(_labels);
        Add(_release);
        Add(_reveal);
        Add(_output);
        _variables.AddTo(this);
        Validators.Add(result =>
        {
            var output = result.GetResult(_output)?.Tokens.SingleOrDefault()?.Value;
            var hasKey = result.GetResult(_key) is { Tokens.Count: > 0 };
            if (output == "value" && !hasKey)
            {
                result.AddError("-o value prints one value: name its KEY");
            }

            if (output == "yaml" && hasKey)
            {
                result.AddError("-o yaml prints the whole document: leave KEY out, or use -o json");
            }
        });
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord config get orders/prod",
        "concord config get orders/prod --label zone=eu-1 -o yaml",
        "concord config get orders/prod pricing:discount -o value",
        "concord config get orders/prod pricing -o json",
    ];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var view = call.Get(_view).With(call.Get(_labels)) with { Release = call.Get(_release) ?? 0 };
        var format = call.Get(_output);
        var snapshot = call.Get(_reveal)
            ? await call.Client.Configs.RevealKeyAsync(call.GetOptional(_key) ?? "", view, RenderOf(format), stop)
            : await call.Client.Configs.GetMaskedAsync(view, RenderOf(format), stop);
        var settings = Settings.Below(snapshot.Settings, call.GetOptional(_key));
        if (
            format is not (OutputFormat.Table or OutputFormat.Value)
            && !call.Get(_reveal)
            && settings.Pairs.FirstOrDefault(static one => SecretMask.IsIn(one.Value)).Key is { } secret
        )
        {
            throw Masked(secret);
        }

        switch (format)
        {
            case OutputFormat.Value:
                WriteValue(call, settings);
                break;
            case OutputFormat.Json:
                RenderedDocument.WriteJson(call.Host.Out, snapshot.Rendered, settings);
                WarnOfKeysBelowValue(call, settings);
                break;
            case OutputFormat.Yaml:
                RenderedDocument.WriteText(call.Host.Out, snapshot.Rendered);
                break;
            case OutputFormat.Properties:
                RenderedDocument.WriteProperties(call.Host.Out, snapshot.Rendered, settings);
                break;
            case OutputFormat.Env:
                var script = _variables.Of(call, new(call.ErrorScreen)).ToScript(settings.Pairs);
                RenderedDocument.WriteText(call.Host.Out, call.Host.OutIsTerminal ? Visible.Lines(script) : script);
                break;
            default:
                WriteTable(call, snapshot, settings);
                break;
        }

        foreach (var problem in snapshot.Problems)
        {
            call.ErrorScreen.Line(new Ink("warning: ", Palette.Warning), Visible.Of(problem));
        }

        return ExitCode.Ok;
    }

    /// <summary>A script would use the mask as the value.</summary>
    private static CommandException Masked(string key) =>
        new(ExitCode.Usage, $"'{key}' is secret.", "Add --reveal, or leave -o out for a table with masks.");

    private static DocumentFormat RenderOf(OutputFormat format) =>
        format switch
        {
            OutputFormat.Json => DocumentFormat.Json,
            OutputFormat.Yaml => DocumentFormat.Yaml,
            OutputFormat.Properties => DocumentFormat.Properties,
            _ => DocumentFormat.Unspecified,
        };

    /// <summary>A node of JSON is a value or a group, but a key of a flat format can be both.</summary>
    private static void WarnOfKeysBelowValue(Invocation call, Settings settings)
    {
        if (settings.Pairs.Count > 1 && settings.Pairs.Any(pair => pair.Key.Length == settings.Key?.Length))
        {
            call.ErrorScreen.Line(
                new Ink("warning: ", Palette.Warning),
                Visible.Of(
                    $"'{settings.Key}' has a value and keys below it. JSON shows only the value. "
                        + "To get all of them, use -o properties, or leave KEY out."
                )
            );
        }
    }

    private static void WriteValue(Invocation call, Settings settings)
    {
        var exact = settings
            .Pairs.Where(pair => pair.Key.Equals(settings.Key, StringComparison.OrdinalIgnoreCase))
            .ToList();
        if (exact.Count == 0)
        {
            throw new CommandException(
                ExitCode.NotFound,
                $"'{settings.Key}' has no value of its own, only keys below it.",
                $"Name one of them, such as {settings.Pairs[0].Key}, or leave -o value out."
            );
        }

        if (SecretMask.IsIn(exact[0].Value))
        {
            throw Masked(exact[0].Key);
        }

        call.Host.Out.Write(call.Host.OutIsTerminal ? Visible.Lines(exact[0].Value) : exact[0].Value);
        call.Host.Out.Write('\n');
    }

    private static void WriteTable(Invocation call, ConfigurationSnapshot snapshot, Settings settings)
    {
        var table = new TableView(new("KEY"), new("VALUE"));
        foreach (var (key, value) in settings.Pairs)
        {
            table.Row(new Ink(Visible.Of(key), Palette.Name), Visible.Of(value));
        }

        if (table.Count == 0)
        {
            call.Screen.Line("No settings.");
        }
        else
        {
            call.Screen.Table(table);
        }

        call.Screen.Hint($"release {snapshot.Release}, revision {snapshot.Revision}");
    }
}

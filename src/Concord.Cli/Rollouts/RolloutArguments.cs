using System.CommandLine;
using System.Globalization;
using Concord.Client.Configs;

namespace Concord.Cli.Rollouts;

/// <summary>The options for the steps and gates of a rollout.</summary>
internal sealed class RolloutArguments
{
    private readonly Option<string?> _strategy = Text(
        "--strategy",
        "NAME",
        "canary (10,50,100 with 5m each; the default), restart (like canary, but it waits until the canaries "
            + "have restarted), linear (20% every 5m), all-at-once (watched for 10m) or quick (10,50,100 with 10s "
            + "each)"
    );
    private readonly RolloutSettingsArguments _settings = new();
    private readonly Option<string?> _service = Text(
        "--service",
        "NAME",
        "The service whose health counts. Default: the application"
    );
    private readonly Option<string?> _prometheus = Text("--prometheus", "URL", "The Prometheus that answers --query");
    private readonly Option<string?> _query = Text(
        "--query",
        "PROMQL",
        "A gate with --max or --min. $canaries and $stable become regular expressions for the instances"
    );
    private readonly Option<string?> _max = Text("--max", "NUMBER", "Abort if the query gives more");
    private readonly Option<string?> _min = Text("--min", "NUMBER", "Abort if the query gives less");
    private readonly Option<string?> _webhook = Text("--webhook", "URL", "A gate that must answer {\"pass\": true}");
    private readonly GateHeaderOption _prometheusHeader = new("--prometheus");
    private readonly GateHeaderOption _webhookHeader = new("--webhook");
    private readonly Option<string?> _regions = Text(
        "--regions",
        "NAME,…",
        "Run it in these regions in turn, beginning with this one. An abort takes all of them back. Needs root"
    );

    public void AddTo(Command command)
    {
        Option[] options =
        [
            _strategy,
            .. _settings.All,
            _service,
            _prometheus,
            _query,
            _max,
            _min,
            _webhook,
            _prometheusHeader,
            _webhookHeader,
            _regions,
        ];
        Array.ForEach(options, command.Add);
    }

    public RolloutOptions Options(Invocation call)
    {
        var settings = _settings.Of(call) ?? new();
        return new()
        {
            Strategy = call.Get(_strategy) ?? "",
            Steps = settings.Steps ?? [],
            Bake = settings.Bake,
            Manual = settings.Manual ?? false,
            GateTimeout = settings.GateTimeout,
            TolerancePercent = settings.TolerancePercent ?? 0,
            Service = call.Get(_service) ?? "",
            Gates = [.. Gates(call)],
            Regions = call.Get(_regions)?.Split(',', StringSplitOptions.TrimEntries) ?? [],
        };
    }

    private IEnumerable<RolloutGate> Gates(Invocation call)
    {
        var (url, query, min, max) = (Url(call, _prometheus), call.Get(_query), Number(call, _min), Number(call, _max));
        var prometheusHeaders = _prometheusHeader.Read(call, _prometheus);
        var webhookHeaders = _webhookHeader.Read(call, _webhook);
        if (url is not null && query is not null && (min is null) != (max is null))
        {
            yield return new(url)
            {
                Query = query,
                Min = min,
                Max = max,
                SecretHeaders = prometheusHeaders,
            };
        }
        else if ((url, query, min, max) is not (null, null, null, null))
        {
            throw new CommandException(
                ExitCode.Usage,
                "The Prometheus gate is not complete.",
                "Give --prometheus, --query, and either --max or --min."
            );
        }

        if (Url(call, _webhook) is { } webhook)
        {
            yield return new(webhook) { SecretHeaders = webhookHeaders };
        }
    }

    private static Uri? Url(Invocation call, Option<string?> option) =>
        call.Get(option) is not { } text ? null
        : Uri.TryCreate(text, UriKind.Absolute, out var url) ? url
        : throw new CommandException(ExitCode.Usage, $"{option.Name} is not a URL.", "Write it as http://HOST:PORT.");

    private static double? Number(Invocation call, Option<string?> option) =>
        call.Get(option) is not { } text ? null
        : double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number
        : throw new CommandException(ExitCode.Usage, $"{option.Name} is not a number.", "Write it as 0.05.");

    private static Option<string?> Text(string name, string value, string description) =>
        new(name) { HelpName = value, Description = description };
}

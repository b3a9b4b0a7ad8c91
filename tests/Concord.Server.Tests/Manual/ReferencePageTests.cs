using System.CommandLine;
using System.Diagnostics.Metrics;
using System.Net;
using System.Text.RegularExpressions;
using Concord.Cli;
using Concord.Server.CommandLine;
using Concord.Server.Hosting;
using Concord.Server.Telemetry;
using Concord.Settings;
using Concord.Tests.Rules;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Manual;

/// <summary>
/// Generates reference pages from the code, and compares them with docs/reference. CONCORD_UPDATE_DOCS=1 rewrites them.
/// </summary>
public sealed partial class ReferencePageTests
{
    [Fact]
    public void The_page_of_commands_is_current()
    {
        var root = new ConcordCommand(80);
        Compare(
            "commands.md",
            [
                "# Commands of `concord`",
                "Generated from the help. See also [names, exit codes and JSON output](command-line.md).",
                Table(
                    ["Command", "Purpose"],
                    Children(root).Select(one => Row($"[{one.Name}](#{one.Name})", Text(one.Description)))
                ),
                "## Options of every command",
                Table(["Option", "Meaning"], root.Options.Where(one => one.Recursive && !one.Hidden).Select(RowOf)),
                .. Children(root).SelectMany(one => Section(one, one.Name, "##")),
            ]
        );
    }

    [Fact]
    public void The_page_of_server_flags_is_current()
    {
        var defaults = new ServerOptions();
        var rows = ServerFlags
            .All.Where(flag => !flag.IsHidden)
            .Select(flag => Row(Code($"{flag.Option} {flag.Hint}"), Code(flag.Show(defaults)), Text(flag.Help)));
        Compare(
            "server-flags.md",
            [
                "# Flags of `concord-server`",
                """
                Generated from the help. `--data-dir` can also be the variable `CONCORD_DATA_DIR` or `ETCD_DATA_DIR`,
                or the key `data-dir` in the YAML file of `--config-file`. Flags override variables, and variables the
                file. Paths in the file are relative to its folder.
                [Further flags of etcd](etcd-compatibility.md#flags) are accepted too.
                """,
                Table(["Flag", "Default", "Meaning"], rows),
            ]
        );
    }

    [Fact]
    public async Task The_page_of_metrics_is_current()
    {
        await using var server = await ConcordServer.StartAsync(
            new ServerOptions
            {
                ListenClientUrls = [new("http://127.0.0.1:0")],
                GossipListen = new(IPAddress.Loopback, 0),
                Metrics = ServerOptions.ExtensiveMetrics,
            },
            NullLoggerFactory.Instance,
            TestContext.Current.CancellationToken
        );

        // A scrape would miss the instruments that have no value yet.
        var meter = server.Services.GetRequiredService<ServerTelemetry>().Meter;
        SortedSet<string> rows = new(StringComparer.Ordinal);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == meter)
            {
                rows.Add(Row(Code(instrument.Name), TypeOf(instrument), Text(instrument.Description)));
            }
        };
        listener.Start();

        Compare(
            "metrics.md",
            [
                "# Metrics of the server",
                """
                Generated from the instruments behind `/metrics`. Some appear only with gossip, an engine or
                `--metrics extensive`. See [alerts](../operate/observability.md) and [labels](monitoring.md#labels).
                """,
                Table(["Metric", "Type", "Meaning"], rows),
            ]
        );
    }

    [Fact]
    public void Every_exit_code_is_explained()
    {
        var page = Repository.Read("docs/reference/command-line.md");
        Assert.All(Enum.GetValues<Concord.Cli.ExitCode>(), code =>
            Assert.Contains($"\n| {(int)code} | ", page, StringComparison.Ordinal)
        );
    }

    private static void Compare(string name, IEnumerable<string> paragraphs)
    {
        var path = Repository.PathOf($"docs/reference/{name}");
        var text = string.Join("\n\n", paragraphs.Where(paragraph => paragraph.Length > 0)) + "\n";
        if (Environment.GetEnvironmentVariable("CONCORD_UPDATE_DOCS") == "1")
        {
            File.WriteAllText(path, text);
        }

        Assert.True(text == File.ReadAllText(path), $"{name} is outdated. Run this test with CONCORD_UPDATE_DOCS=1.");
    }

    private static IEnumerable<Command> Children(Command command) => command.Subcommands.Where(one => !one.Hidden);

    private static IEnumerable<string> Section(Command command, string path, string level)
    {
        string[] rows =
        [
            .. command.Arguments.Select(one => Row(Code(UsageOf(one)), Text(one.Description))),
            .. command.Options.Where(one => !one.Hidden).Select(RowOf),
        ];
        return
        [
            $"{level} {path}",
            Text(command.Description),
            command is CliCommand leaf ? $"```text\n{string.Join('\n', leaf.Examples)}\n```" : "",
            rows.Length > 0 ? Table(["Argument or option", "Meaning"], rows) : "",
            .. Children(command).SelectMany(one => Section(one, $"{path} {one.Name}", level + "#")),
        ];
    }

    private static string UsageOf(Argument argument)
    {
        var name = (argument.HelpName ?? argument.Name) + (argument.Arity.MaximumNumberOfValues > 1 ? "…" : "");
        return argument.Arity.MinimumNumberOfValues == 0 ? $"[{name}]" : name;
    }

    private static string RowOf(Option option) =>
        Row(
            Code($"{string.Join(", ", option.Aliases.Append(option.Name))} {option.HelpName}"),
            (option.Required ? "Required. " : "") + Text(option.Description)
        );

    private static string TypeOf(Instrument instrument) =>
        instrument switch
        {
            Histogram<double> => "histogram",
            ObservableCounter<long> or ObservableCounter<double> => "counter",
            _ => "gauge",
        };

    private static string Table(string[] header, IEnumerable<string> rows) =>
        $"{Row(header)}\n|{string.Concat(header.Select(_ => "---|"))}\n{string.Join('\n', rows)}";

    private static string Row(params string[] cells) =>
        $"| {string.Join(" | ", cells.Select(cell => cell.Replace("|", @"\|", StringComparison.Ordinal)))} |";

    private static string Code(string text) => text.Length == 0 ? "" : $"`{text.Trim()}`";

    private static string Text(string? help) => Markup().Replace((help ?? "").ReplaceLineEndings(" "), @"\$0");

    [GeneratedRegex(@"[\\*<$]")]
    private static partial Regex Markup();
}

using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

internal sealed class HistoryCommand : CliCommand
{
    /// <summary><c>config show</c> has all of them.</summary>
    private const int PathsShown = 3;

    private readonly Argument<Scope> _scope = ConfigArguments.Scope();
    private readonly Option<long?> _limit = NumberOption.Create(
        "--limit",
        "COUNT",
        "At most this many releases. Default: 20",
        min: 1
    );
    private readonly Option<long?> _before = NumberOption.Create(
        "--before",
        "RELEASE",
        "Only releases older than this one",
        min: 1
    );

    private readonly Option<bool> _own = new("--own")
    {
        Description = "Leave out the releases of an environment's defaults and imports",
    };

    public HistoryCommand()
        : base(
            "history",
            "List releases, newest first. An environment's list includes the releases of its defaults and imports."
        )
    {
        Add(_scope);
        Add(_limit);
        Add(_before);
        Add(_own);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord config history orders/prod", "concord config history orders --limit 5 -o json"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var scope = call.GetOptional(_scope);
        var (limit, before) = ((int)Math.Min(call.Get(_limit) ?? 20, int.MaxValue), call.Get(_before) ?? 0);
        var page = await (
            scope is { Application: { } application, Environment: { } environment } && !call.Get(_own)
                ? call.Client.History.ListAsync(application, environment, limit, before, stop)
                : call.Client.Configs.ListReleasesAsync(scope.Application, scope.Environment, limit, before, stop)
        );
        if (call.WantsJson)
        {
            call.WriteJson(page, OutputJson.Pretty.ReleasePage);
        }
        else if (page.Releases.Count == 0)
        {
            call.Screen.Line("No releases.");
        }
        else
        {
            Write(call, page);
        }

        return ExitCode.Ok;
    }

    internal static string Emergency(Release release) =>
        release.Emergency is { } reason ? $" (EMERGENCY: {Visible.Of(reason)})" : "";

    private static string People(Release release) =>
        release is { WrittenBy: null, ApprovedBy: null }
            ? Visible.Author(release.Author)
            : Visible.Credit(release.Author, release.WrittenBy, release.ApprovedBy);

    private static string Paths(IReadOnlyList<ReleaseItem> items) =>
        string.Join(' ', items.Take(PathsShown).Select(static item => $"{(item.Removed ? "-" : "")}{item.Path}"))
        + (items.Count > PathsShown ? $" and {items.Count - PathsShown} more" : "");

    private static void Write(Invocation call, ReleasePage page)
    {
        var table = new TableView(
            new("RELEASE", KeepWidth: true, Right: true),
            new("TIME", KeepWidth: true),
            new("AUTHOR"),
            new("MESSAGE"),
            new("CONFIGURATIONS")
        );
        foreach (var release in page.Releases)
        {
            table.Row(
                Ink.Strong($"{release.Number}"),
                Moment.Local(release.Time, call.Host.Time),
                People(release),
                Visible.Of(release.RollbackTo is { } to ? $"{release.Message} (back to {to})" : release.Message)
                    + (release.Reverts is { } reverted ? $" (reverts {reverted})" : "")
                    + (release.Source is { } source ? $" (from {Visible.Of(source)})" : "")
                    + Emergency(release)
                    + (release.Status is { } status ? $" ({Visible.Of(status)})" : ""),
                Paths(release.Items)
            );
        }

        call.Screen.Table(table);
        if (page.More)
        {
            call.Screen.Hint($"Older ones:  --before {page.Releases[^1].Number}");
        }
    }
}

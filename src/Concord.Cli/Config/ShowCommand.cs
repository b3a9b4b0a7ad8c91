using System.CommandLine;
using System.Text.Json;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

internal sealed class ShowCommand : CliCommand
{
    private readonly Argument<long?> _number = NumberOption.Release("RELEASE", "The number of the release");

    public ShowCommand()
        : base("show", "Show one release: who, when, why, and what it changed.")
    {
        Add(_number);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord config show 12"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var number = call.Get(_number)!.Value;
        var details = await call.Client.Configs.GetReleaseAsync(number, stop)
            ?? throw new CommandException(
                ExitCode.NotFound,
                $"There is no release {number}.",
                "List the releases: concord config history"
            );
        if (call.WantsJson)
        {
            // The same document as in the history, with the changes.
            var shown = JsonSerializer.SerializeToNode(details.Release, OutputJson.Pretty.Release)!.AsObject();
            shown.Add(
                "changes",
                JsonSerializer.SerializeToNode(details.Changes, OutputJson.Pretty.IReadOnlyListKeyChange)
            );
            if (details.ChangesPruned)
            {
                shown.Add("changesPruned", true);
            }

            call.WriteJson(shown, OutputJson.Pretty.JsonObject);
        }
        else
        {
            Write(call, details);
        }

        return ExitCode.Ok;
    }

    private static void Write(Invocation call, ReleaseDetails details)
    {
        var (screen, release) = (call.Screen, details.Release);
        screen.Line(Ink.Strong($"Release {release.Number}"), Ink.Dim($"  revision {release.Revision}"));
        if (release.Items.Count == 0)
        {
            screen.Line("You may not see what this release changed.");
            return;
        }

        screen.Line(Ink.Dim("by    "), Visible.Author(release.Author));
        if (release is not { WrittenBy: null, ApprovedBy: null })
        {
            screen.Line("      ", Visible.Credit(release.Author, release.WrittenBy, release.ApprovedBy));
        }

        screen.Line(
            Ink.Dim("at    "),
            Moment.Local(release.Time, call.Host.Time),
            Ink.Dim($" ({Moment.Ago(release.Time, call.Host.Time)})")
        );
        screen.Line(Ink.Dim("why   "), Visible.Of(release.Message), HistoryCommand.Emergency(release));
        if (release.Commit is { } commit)
        {
            screen.Line(Ink.Dim("from  "), $"commit {Visible.Of(commit)}");
        }

        if (release.RollbackTo is { } to)
        {
            screen.Line(Ink.Dim("how   "), $"back to the state of release {to}");
        }

        if (release.Reverts is { } reverted)
        {
            screen.Line(Ink.Dim("how   "), $"reverts release {reverted}");
        }

        foreach (var item in release.Items.Where(item => item.Removed))
        {
            screen.Line(Ink.Dim("withdraws "), new Ink(item.Path.ToString(), Palette.Removed));
        }

        screen.Line();

        if (details.ChangesPruned)
        {
            ChangeList.Write(screen, new ConfigurationDiff { Changes = details.Changes, TextOnly = [] });
            screen.Line(Ink.Dim("Some changes cannot be shown, because the versions to compare were pruned."));
            return;
        }

        var changed = details.Changes.Select(change => change.Path).ToHashSet();
        var diff = new ConfigurationDiff
        {
            Changes = details.Changes,
            TextOnly =
            [
                .. release.Items.Where(item => !item.Removed && !changed.Contains(item.Path)).Select(item => item.Path),
            ],
        };
        ChangeList.Write(screen, diff);
        screen.Line(Ink.Dim(ChangeList.Summary(diff)));
    }
}

using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>The commands "share" and "unshare".</summary>
internal sealed class ShareCommand : CliCommand
{
    private const int NamesShown = 10;

    private readonly Argument<string> _application = new("APP") { Description = "The application that others import" };
    private readonly Option<string> _with = new("--with")
    {
        HelpName = "PATTERN",
        Description = "The importers; * stands for any text",
        Required = true,
    };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only show who would be affected" };
    private readonly bool _shares;

    public ShareCommand(bool shares)
        : base(
            shares ? "share" : "unshare",
            shares
                ? "Let everybody who may read an importing application also get the settings that it imports "
                    + "from APP."
                : "End a share, and show who can then no longer read their settings."
        )
    {
        _shares = shares;
        Add(_application);
        Add(_with);
        Add(_dryRun);
        if (!shares)
        {
            Add(Question.YesOption("Do not ask before instances are locked out"));
        }

        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples => [$"concord config {Name} platform --with 'shop-*'"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (application, with, isDryRun) = (call.Get(_application), call.Get(_with)!, call.Get(_dryRun));
        var sharing = call.Client.Sharing;
        if (
            !_shares
            && !isDryRun
            && Question.CanAsk(call)
            && await sharing.UnshareAsync(application, with, call.Author, dryRun: true, stop)
                is { LockedOutInstances: > 0 } preview
        )
        {
            WriteLockedOut(call.Screen, preview);
            if (!await Question.AskAsync(call, "Lock them out?", stop))
            {
                throw new CommandException(
                    ExitCode.Conflict,
                    "The share stays.",
                    "Give them another share or their own permissions first."
                );
            }
        }

        var result = _shares
            ? await sharing.ShareAsync(application, with, call.Author, isDryRun, stop)
            : await sharing.UnshareAsync(application, with, call.Author, isDryRun, stop);
        if (call.WantsJson)
        {
            call.WriteJson(result, OutputJson.Pretty.ShareResult);
            return ExitCode.Ok;
        }

        call.Screen.Line(Summary(Visible.Of(application), Visible.Of(with), result));
        if (result.Changed)
        {
            call.Screen.Line(Importers(result));
        }

        if (!_shares)
        {
            WriteLockedOut(call.Screen, result);
        }

        return ExitCode.Ok;
    }

    private static void WriteLockedOut(Screen screen, ShareResult result)
    {
        var (count, verb) = (result.LockedOutInstances, result.DryRun ? "would be" : "is");
        screen.Line(
            count switch
            {
                0 => $"No connected instance {verb} locked out.",
                1 => $"1 connected instance {verb} locked out. It gets no new settings, and cannot start again.",
                _ => $"{count} connected instances {(result.DryRun ? verb : "are")} locked out. "
                    + "They get no new settings, and cannot start again.",
            }
        );
        if (result.LockedOut.Count > 0)
        {
            var table = new TableView(new("ENVIRONMENT"), new("USER"), new("INSTANCES", KeepWidth: true, Right: true));
            foreach (var one in result.LockedOut)
            {
                table.Row(Visible.Of($"{one.Application}/{one.Environment}"), Visible.Of(one.User), $"{one.Instances}");
            }

            screen.Table(table);
        }

        if (result.Silent.Count > 0)
        {
            screen.Line($"The instances at {Visible.Of(string.Join(", ", result.Silent))} are not counted: no answer.");
        }
    }

    private string Summary(string application, string with, ShareResult result) =>
        (result.Changed, result.DryRun, _shares) switch
        {
            (false, _, _) => $"{application} is already shared with '{with}'.",
            (_, true, true) => $"Dry run: {application} would be shared with '{with}'.",
            (_, true, false) => $"Dry run: {application} would no longer be shared with '{with}'.",
            (_, false, true) => $"{application} is shared with '{with}'.",
            (_, false, false) => $"{application} is no longer shared with '{with}'.",
        };

    private string Importers(ShareResult result)
    {
        var names = result.Importers.Take(NamesShown).Select(Visible.Of).ToList();
        var others = result.Importers.Count - names.Count + result.OtherImporters;
        var list =
            names.Count == 0 ? $"{others}" : string.Join(", ", names) + (others > 0 ? $" and {others} more" : "");
        return names.Count + others == 0
            ? "That changes nothing for its present importers."
            : $"Importers that {(_shares ? "get" : "lose")} the share: {list}.";
    }
}

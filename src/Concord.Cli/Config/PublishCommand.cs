using System.CommandLine;
using System.CommandLine.Parsing;
using Concord.Cli.Approvals;
using Concord.Cli.Output;
using Concord.Cli.Regions;
using Concord.Cli.Rollouts;
using Concord.Client;
using Concord.Client.Approvals;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

internal sealed class PublishCommand : CliCommand
{
    private readonly DraftTargets _targets = new();
    private readonly PublishArguments _publish = new();
    private readonly ScheduleOption _at = new();
    private readonly ReleaseWait _wait = new();
    private readonly Option<long?> _expect = NumberOption.Create(
        "--expect",
        "RELEASE",
        "The newest release that you know for these targets (0: none). "
            + "If a newer one exists, nothing is published and the exit code is 3"
    );

    private readonly Option<bool> _own = new("--own")
    {
        Description =
            "Publish only your own edits. "
            + "If a draft contains edits by others, nothing is published and the exit code is 3",
    };

    private readonly AllRegionsOption _allRegions = new();

    public PublishCommand()
        : base("publish", "Publish drafts as one release: all of them or none. Running services get it at once.")
    {
        _targets.AddTo(this);
        _publish.AddTo(this);
        _wait.AddTo(this);
        Add(_at);
        Add(_expect);
        Add(_own);
        Add(Question.YesOption("Do not ask before drafts by others are published, or services are locked out"));
        Add(_allRegions);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord config publish orders/prod --dry-run",
        "concord config publish orders/prod -m 'Ten percent off'",
        "concord config publish orders/prod --key Db:Password -m 'New password'",
        "concord config publish orders/prod billing/prod -m 'New currency' --expect 12",
    ];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var targets = await _targets.FindAsync(call, stop);
        var options = _publish.Options(call) with { OwnOnly = call.Get(_own) };
        if (_at.Of(call) is { } at)
        {
            return await ScheduleAsync(call, targets, options, at, stop);
        }

        var isForAll = await _allRegions.IsSetAsync(call, stop);
        PublishResult result;
        try
        {
            if (!options.DryRun && Question.CanAsk(call))
            {
                options = await ConfirmAsync(call, targets, options, stop);
            }

            result = await PublishAsync(call, targets, options, stop);
        }
        catch (ConcordServerException nothing)
            when (isForAll && !options.DryRun && nothing.Code == "nothing_to_publish")
        {
            // It is published here already, perhaps by a first try that did not reach the other regions.
            await AllRegionsOption.SpreadAsync(call, targets, null, "Repeat the command", stop);
            return await SpreadWait.RunAsync(call, targets, ExitCode.Ok, stop);
        }

        NoteOthers(call, result);

        var exit = await _wait.ReportAsync(call, result, $"Release {result.Release} is published.", stop);
        return isForAll && !result.DryRun ? await SpreadWait.RunAsync(call, targets, exit, stop) : exit;
    }

    /// <summary>The dry run checks --own and --expect, and its plan ties the review to what it has checked.</summary>
    private async Task<ExitCode> ScheduleAsync(
        Invocation call,
        ReleaseTarget[] targets,
        PublishOptions options,
        DateTimeOffset at,
        CancellationToken stop
    )
    {
        string[] immediate = ["--dry-run", "--emergency", "--all-regions", "--wait"];
        if (
            immediate.FirstOrDefault(name => call.Parsed.GetResult(name) is OptionResult { Implicit: false }) is
            { } other
        )
        {
            throw new CommandException(
                ExitCode.Usage,
                $"--at cannot be combined with {other}.",
                "Leave one of them out."
            );
        }

        var planned = await PublishAsync(call, targets, options with { DryRun = true }, stop);
        NoteOthers(call, planned);
        if (Question.CanAsk(call))
        {
            await ImpactReport.ConfirmAsync(call, planned.Impact, stop);
        }

        var request = new ReviewRequest
        {
            Author = options.Author,
            Message = options.Message,
            At = at,
            IfPlan = planned.Plan,
        };
        return ReviewPrinter.Write(
            call,
            await _targets.Client(call).Approvals.RequestReviewAsync(targets, request, stop),
            isFull: true
        );
    }

    /// <summary>
    /// Asks before drafts by others are published, and before a lock-out. The returned options refuse what others
    /// draft in the meantime.
    /// </summary>
    private async Task<PublishOptions> ConfirmAsync(
        Invocation call,
        ReleaseTarget[] targets,
        PublishOptions options,
        CancellationToken stop
    )
    {
        var trial = options with { DryRun = true };
        var planned = await PublishAsync(call, targets, trial, stop);
        if (planned.Others.Count > 0)
        {
            ChangeList.Write(call.Screen, planned.Diff);
            await call.Host.Out.FlushAsync(stop);
            NoteOthers(call, planned);
            if (!await Question.AskAsync(call, "Publish their changes too?", stop))
            {
                throw new CommandException(
                    ExitCode.Conflict,
                    "Nothing is published.",
                    "Name only your own keys with --key, or publish when the others are ready."
                );
            }
        }

        await ImpactReport.ConfirmAsync(call, planned.Impact, stop);
        return options with { IfPlan = planned.Plan };
    }

    internal static void NoteOthers(Invocation call, PublishResult result)
    {
        foreach (var drafted in result.Others)
        {
            call.ErrorScreen.Line(
                new Ink("note: ", Palette.Warning),
                $"{drafted.Path} {(result.DryRun ? "holds" : "held")} changes "
                    + $"that {Visible.Author(drafted.Authors)} drafted."
            );
        }
    }

    /// <summary>An older server ignores <see cref="ReleaseTarget.OrOlder"/>, so it needs a number for each.</summary>
    private async Task<PublishResult> PublishAsync(
        Invocation call,
        ReleaseTarget[] targets,
        PublishOptions options,
        CancellationToken stop
    )
    {
        var (configs, expected) = (_targets.Client(call).Configs, call.Get(_expect));
        try
        {
            return await SendAsync([
                .. targets.Select(target => target with { ExpectedRelease = expected, OrOlder = true }),
            ]);
        }
        catch (ConcordServerException refused)
            when (refused.Code == "conflict"
                && refused.Detail.ActualRelease < expected
                && refused.Detail.ExpectedRelease == expected
            )
        {
            // The expected release must exist.
            if (
                (await configs.ListReleasesAsync(limit: 1, cancellationToken: stop)).Releases is not [var last]
                || last.Number < expected
            )
            {
                throw;
            }
        }

        var known = new List<ReleaseTarget>();
        foreach (var target in targets)
        {
            var newest = await configs.ListReleasesAsync(
                target.Application,
                target.Environment,
                limit: 1,
                cancellationToken: stop
            );
            known.Add(
                target with
                {
                    ExpectedRelease = Math.Min(newest.Releases is [var one] ? one.Number : 0, expected!.Value),
                }
            );
        }

        return await SendAsync([.. known]);

        Task<PublishResult> SendAsync(ReleaseTarget[] checkedTargets) =>
            call.Get(_allRegions)
                ? AllRegionsOption.PublishAsync(call, checkedTargets, options, stop)
                : configs.PublishAsync(checkedTargets, options, stop);
    }
}

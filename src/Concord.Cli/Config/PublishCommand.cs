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
    private readonly PublishArguments _publish = new(PublishArguments.HarmsOfDrafts);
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
            "If others have drafted changes too, publish nothing and exit with 3. By default, only your changes "
            + "are published",
    };

    private readonly AllRegionsOption _allRegions = new();

    public PublishCommand()
        : base("publish", "Publish your drafted changes as one release. Running services get it at once.")
    {
        _targets.AddTo(this);
        _publish.AddTo(this);
        _wait.AddTo(this);
        Add(_at);
        Add(_expect);
        Add(_own);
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
        var options = _publish.Options(call);
        if (_at.Of(call) is { } at)
        {
            return await ScheduleAsync(call, targets, at, stop);
        }

        var isForAll = await _allRegions.IsSetAsync(call, stop);
        PublishResult result;
        try
        {
            result = await _publish.PublishAsync(call, given => PublishAsync(call, targets, given, stop), stop);
        }
        catch (ConcordServerException nothing)
            when (isForAll && !options.DryRun && nothing.Code == "nothing_to_publish")
        {
            // It is published here already, perhaps by a first try that did not reach the other regions.
            await AllRegionsOption.SpreadAsync(call, targets, stop);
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

        return ReviewPrinter.Write(call, await _publish.SendAsync(call, RequestAsync, stop), isFull: true);

        async Task<ReviewDetails> RequestAsync(PublishOptions options)
        {
            var planned = await PublishAsync(call, targets, options with { DryRun = true }, stop);
            var request = new ReviewRequest
            {
                Author = options.Author,
                Message = options.Message,
                At = at,
                IfPlan = planned.Plan,
                Confirm = options.Confirm,
            };
            var review = await _targets.Client(call).Approvals.RequestReviewAsync(targets, request, stop);
            NoteOthers(call, planned);
            PublishReport.Warn(call, ImpactReport.Others(planned.Impact, planned.Warnings));
            return review;
        }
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

    private Task<PublishResult> PublishAsync(
        Invocation call,
        ReleaseTarget[] targets,
        PublishOptions options,
        CancellationToken stop
    )
    {
        var expected = call.Get(_expect);
        targets = [.. targets.Select(target => target with { ExpectedRelease = expected, OrOlder = true })];
        options = options with { OwnOnly = call.Get(_own) };
        return call.Get(_allRegions)
            ? call.PatientClient.Regions.PublishAsync(targets, options, stop)
            : _targets.Client(call).Configs.PublishAsync(targets, options, stop);
    }
}

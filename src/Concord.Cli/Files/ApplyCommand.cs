using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Output;
using Concord.Client;
using Concord.Client.Configs;

namespace Concord.Cli.Files;

internal sealed class ApplyCommand : CliCommand
{
    private readonly Argument<string> _directory = ConfigDirectory.Argument();
    private readonly Option<string> _message = new("--message", "-m")
    {
        HelpName = "TEXT",
        Description = "The reason, shown in the history",
        Required = true,
    };
    private readonly Option<string?> _commit = new("--commit")
    {
        HelpName = "ID",
        Description = "The commit to record. Default: git's HEAD, else $GITHUB_SHA or $CI_COMMIT_SHA",
    };
    private readonly Option<bool> _prune = PlanCommand.PruneOption();
    private readonly Option<bool> _force = new("--force")
    {
        Description = "Overwrite changes that were made by hand. Without it, the exit code is 3",
    };
    private readonly Option<bool> _review = new("--review")
    {
        Description = "Request a review even if no policy requires one",
    };

    public ApplyCommand()
        : base("apply", "Publish a directory as one release, or request one review if that is required.")
    {
        Add(_directory);
        Add(_message);
        Add(_commit);
        Add(_prune);
        Add(_force);
        Add(_review);
        Add(ImpactReport.YesOption());
        Add(new OutputOption(OutputFormat.Table, OutputFormat.Json, OutputFormat.Markdown));
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord apply ./config -m 'Ten percent off'"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var directory = new ConfigDirectory(call.Get(_directory));
        var options = new ApplyOptions
        {
            Author = call.Author,
            Message = call.Get(_message)!,
            Commit = call.Get(_commit) ?? await GitCommit.OfAsync(call.Get(_directory), call.Host, stop),
            Prune = call.Get(_prune),
            Force = call.Get(_force),
            Review = call.Get(_review),
        };
        if (!options.Review && Question.CanAsk(call))
        {
            var plan = await PlanCommand.RequestAsync(call, directory, options with { DryRun = true }, stop);
            await ImpactReport.ConfirmAsync(call, plan.NeedsReview ? null : plan.Impact, stop);
        }

        try
        {
            await PlanCommand.SendAsync(call, directory, options, stop);
            return ExitCode.Ok;
        }
        catch (ConcordServerException drift) when (drift.Detail.Field == "force")
        {
            // The plan has the keys and the reasons.
            await PlanCommand.SendAsync(call, directory, options with { DryRun = true }, stop);
            throw;
        }
    }
}

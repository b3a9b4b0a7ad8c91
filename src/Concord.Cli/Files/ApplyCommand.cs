using System.CommandLine;
using Concord.Cli.AccessFiles;
using Concord.Cli.Config;
using Concord.Cli.Output;
using Concord.Client;
using Concord.Client.Configs;
using ApplyConfigsRequest = Concord.Protocol.V1.ApplyConfigsRequest;
using Harms = Concord.Protocol.V1.Harms;

namespace Concord.Cli.Files;

internal sealed class ApplyCommand : CliCommand
{
    private const int RolloutsPerPage = 200;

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
    private readonly AccessOptions _access = new();
    private readonly Option<bool> _force = new("--force")
    {
        Description = "Overwrite changes that were made by hand. Without it, the exit code is 3",
    };
    private readonly Option<bool> _review = new("--review")
    {
        Description = "Request a review even if no policy requires one",
    };

    private readonly ConfirmOption _confirm = new(
        Harms.LockOut,
        Harms.Delete,
        Harms.AsWritten,
        Harms.Reread,
        Harms.Rejected
    );

    public ApplyCommand()
        : base("apply", "Publish a directory as one release, or request one review if that is required.")
    {
        Add(_directory);
        Add(_message);
        Add(_commit);
        Add(_prune);
        _access.AddTo(this);
        Add(_force);
        Add(_review);
        Add(_confirm);
        Add(ConfirmOption.YesOption());
        Add(new OutputOption(OutputFormat.Table, OutputFormat.Json, OutputFormat.Markdown));
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord apply ./config -m 'Ten percent off'"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var directory = _access.Read(call, call.Get(_directory));
        var options = new ApplyConfigsRequest
        {
            Author = call.Author,
            Message = call.Get(_message)!,
            Commit = call.Get(_commit) ?? await GitCommit.OfAsync(call.Get(_directory), call.Host, stop),
            Prune = call.Get(_prune),
            Force = call.Get(_force),
            Review = call.Get(_review),
        };
        var access = await _access.PlanAsync(call, directory, stop);
        access?.RequirePermitted();
        foreach (var record in access?.Matches ?? [])
        {
            await record(stop);
        }

        if (access is not { Changes.Count: > 0 })
        {
            PlanReport.Write(call, await PublishAsync(call, directory, options, access, stop), access);
            return ExitCode.Ok;
        }

        await CheckAsync(call, directory, options, access, stop);
        await access.ConfirmAsync(call, stop);
        var (result, isComplete) = (PlanCommand.NoSettings, false);
        string? awaited = null;
        try
        {
            await access.WriteAsync(call, Stage.BeforeSettings, stop);
            result = await PublishAsync(call, directory, options, access, stop);
            await access.WriteAsync(call, Stage.AfterSettings, stop);
            if (access.Changes.Exists(static one => !one.Applied))
            {
                awaited = await AwaitedAsync(call, directory, result, stop);
                if (awaited is null)
                {
                    await access.WriteAsync(call, Stage.Last, stop);
                }
            }

            isComplete = true;
            return ExitCode.Ok;
        }
        finally
        {
            const string Stopped = "The apply has stopped. What it has applied stays; repeat it to apply the rest.";
            PlanReport.Write(call, result, access, isComplete ? awaited : Stopped);
        }
    }

    /// <summary>Says why instances may still run old settings, which need the old access. Else null.</summary>
    private static async Task<string?> AwaitedAsync(
        Invocation call,
        ConfigDirectory directory,
        ApplyResult result,
        CancellationToken stop
    )
    {
        if (result.Review is { } review)
        {
            return $"Removals and weaker policies wait for review {review}. Apply again when it is published.";
        }

        var applications = directory.Applications.Select(static one => one.Name).ToHashSet();
        var (before, hasMore) = (0L, applications.Count > 0);
        while (hasMore)
        {
            var page = await call.PatientClient.Rollouts.ListAsync(null, null, RolloutsPerPage, before, stop);
            foreach (var rollout in page.Rollouts)
            {
                if (
                    rollout.State is RolloutPhase.Running or RolloutPhase.Paused
                    && rollout.Configurations.Any(path => applications.Contains(path.Application))
                )
                {
                    return $"Removals and weaker policies wait for rollout {rollout.Release}. "
                        + "Apply again when it has ended, or at once with --only access.";
                }

                before = rollout.Release;
            }

            hasMore = page.More;
        }

        return null;
    }

    /// <summary>Finds what would refuse the settings, before any access is changed.</summary>
    private static async Task CheckAsync(
        Invocation call,
        ConfigDirectory directory,
        ApplyConfigsRequest options,
        AccessPlan access,
        CancellationToken stop
    )
    {
        if (options.Review)
        {
            throw new CommandException(
                ExitCode.Usage,
                "A review cannot hold changes of access, so nothing is applied.",
                "Request it with --only settings, and apply the access files with --only access."
            );
        }

        var plan = await PlanCommand.RequestAsync(call, directory, new(options) { DryRun = true }, stop);
        if (plan.Drift.Count + access.Drift.Count > 0 && !options.Force)
        {
            PlanReport.Write(call, plan, access);
            throw new CommandException(
                ExitCode.Conflict,
                "The files would overwrite changes that were made by hand, so nothing is applied.",
                "Take them over into the files, or overwrite them with --force."
            );
        }

        if (plan.Items.Count > 0 && access.MixedPolicies is [var pattern, ..])
        {
            throw new CommandException(ExitCode.Usage, AccessPlanReport.Mixed(pattern), AccessPlanReport.MixedRemedy);
        }
    }

    /// <param name="access">If it has changes, the caller prints the report of a failure.</param>
    private async Task<ApplyResult> PublishAsync(
        Invocation call,
        ConfigDirectory directory,
        ApplyConfigsRequest options,
        AccessPlan? access,
        CancellationToken stop
    )
    {
        try
        {
            return await _confirm.SendAsync(
                call,
                given => PlanCommand.RequestAsync(call, directory, new(options) { Confirm = { given.Words } }, stop),
                stop
            );
        }
        catch (ConcordServerException drift) when (drift.Detail.Field == "force" && access?.Changes.Count is null or 0)
        {
            // The plan has the keys and the reasons.
            var plan = await PlanCommand.RequestAsync(call, directory, new(options) { DryRun = true }, stop);
            PlanReport.Write(call, plan, access);
            throw;
        }
    }
}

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

    /// <summary>It is required, but in <c>apply --force DIR</c> the parser gives it to the option.</summary>
    private readonly Argument<string> _directory = ConfigDirectory.Argument();
    private readonly SelectionOptions _selection = new();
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
    private readonly Option<string[]> _force = new("--force")
    {
        HelpName = "NAME",
        Description =
            "Overwrite the changes by hand in APP, APP/ENV or APP/ENV/NAME. Can be repeated. Without a name: all",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly Option<bool> _review = new("--review")
    {
        Description = "Request a review even if no policy requires one",
    };

    private readonly ConfirmOption _confirm = new(
        Harms.LockOut,
        Harms.Delete,
        Harms.Flags,
        Harms.AsWritten,
        Harms.Reread,
        Harms.Rejected
    );

    public ApplyCommand()
        : base(
            "apply",
            "Publish a directory, one release for each environment, and request the reviews that are required."
        )
    {
        _directory.Arity = ArgumentArity.ZeroOrOne;
        Add(_directory);
        _selection.AddTo(this);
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

    public override IReadOnlyList<string> Examples { get; } =
    ["concord apply ./config -m 'Ten percent off'", "concord apply ./config --env dev -m 'Try a longer timeout'"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (root, forced) = (call.Parsed.GetValue(_directory), call.Get(_force) ?? []);
        if (root is null)
        {
            (root, forced) = forced is [.. var names, var last]
                ? (last, names)
                : throw new CommandException(
                    ExitCode.Usage,
                    "The directory is missing.",
                    "Write: concord apply DIR -m TEXT"
                );
        }

        var directory = _access.Read(call, root);
        var options = new ApplyConfigsRequest
        {
            Author = call.Author,
            Message = call.Get(_message)!,
            Commit = call.Get(_commit) ?? await GitCommit.OfAsync(root, call.Host, stop),
            Prune = call.Get(_prune),
            Selection = _selection.Of(call, directory),
            Force = call.Parsed.GetResult(_force) is { Implicit: false } && forced.Length == 0,
            Forced = { forced },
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
            var settings = await PublishAsync(call, directory, options, stop);
            PlanReport.Write(call, settings, access);
            return settings.Failure is { } failure ? throw failure : ExitCode.Ok;
        }

        await CheckAsync(call, directory, options, access, stop);
        await access.ConfirmAsync(call, stop);
        var (result, isComplete) = (PlanCommand.NoSettings, false);
        var hasDrift = access.Drift.Count > 0 && !options.Force;
        string? awaited = null;
        try
        {
            await access.WriteAsync(call, Stage.BeforeSettings, stop);
            result = await PublishAsync(call, directory, options, stop);
            await access.WriteAsync(call, Stage.AfterSettings, stop);
            if (access.Changes.Exists(static one => !one.Applied))
            {
                awaited = hasDrift
                    ? "Removals and weaker policies wait until the access files have no drift."
                    : await AwaitedAsync(call, directory, options, result, stop);
                if (awaited is null)
                {
                    await access.WriteAsync(call, Stage.Last, stop);
                }
            }

            isComplete = true;
            return result.Failure is { } failure ? throw failure
                : hasDrift ? throw AccessDrift("so no access is removed")
                : ExitCode.Ok;
        }
        finally
        {
            const string Stopped = "The apply has stopped. What it has applied stays; repeat it to apply the rest.";
            PlanReport.Write(call, result, access, isComplete ? awaited : Stopped);
        }
    }

    private static CommandException AccessDrift(string consequence) =>
        new(
            ExitCode.Conflict,
            $"The access files would overwrite changes that were made by hand, {consequence}.",
            "Take them over into the files, or overwrite them with --force."
        );

    /// <summary>Says why instances may still run old settings, which need the old access. Else null.</summary>
    private static async Task<string?> AwaitedAsync(
        Invocation call,
        ConfigDirectory directory,
        ApplyConfigsRequest options,
        ApplyResult result,
        CancellationToken stop
    )
    {
        if (result.Failure is not null || options.Selection is not { Applications: [], Environments: [] })
        {
            return "Removals and weaker policies wait for an apply of the whole directory that leaves nothing out.";
        }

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
        // The settings may need the new rights and the stricter policies, so they cannot go without them.
        var early = access
            .Changes.Where(static one => one.Stage <= Stage.AfterSettings)
            .Select(static one => one.Subject)
            .Concat(access.MixedPolicies.Select(static pattern => $"policy {pattern}"));
        if (!options.Force && early.Intersect(access.Drift.Select(static one => one.Path)).Any())
        {
            PlanReport.Write(call, plan, access);
            throw AccessDrift("so nothing is applied");
        }

        if (plan.Items.Count > 0 && access.MixedPolicies is [var pattern, ..])
        {
            throw new CommandException(ExitCode.Usage, AccessPlanReport.Mixed(pattern), AccessPlanReport.MixedRemedy);
        }
    }

    /// <summary>A person is asked about the harms of each refused part. The other parts are applied by then.</summary>
    private async Task<ApplyResult> PublishAsync(
        Invocation call,
        ConfigDirectory directory,
        ApplyConfigsRequest options,
        CancellationToken stop
    )
    {
        var result = PlanCommand.NoSettings;
        try
        {
            return await _confirm.SendAsync(call, SendAsync, stop);
        }
        catch (Exception e) when (e is CommandException or ConcordServerException && result.Parts.Count > 0)
        {
            // The report must show what an earlier call has applied.
            PlanReport.Write(call, result, access: null);
            throw;
        }

        async Task<ApplyResult> SendAsync(Confirmed given)
        {
            var request = new ApplyConfigsRequest(options) { Confirm = { given.Words } };
            result = (await PlanCommand.RequestAsync(call, directory, request, stop)).After(result);
            var unconfirmed = result.Parts.FirstOrDefault(one =>
                one.Cause?.Detail.Confirm.Except(given.Words).Any() is true
            );
            return unconfirmed is not null && Question.CanAsk(call) ? throw unconfirmed.Cause! : result;
        }
    }
}

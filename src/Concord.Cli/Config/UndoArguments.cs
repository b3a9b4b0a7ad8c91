using System.CommandLine;
using Concord.Cli.Output;
using Concord.Cli.Regions;
using Concord.Cli.Rollouts;
using Concord.Client;
using Concord.Client.Configs;
using Grpc.Core;

namespace Concord.Cli.Config;

/// <summary>What rollback and revert have in common.</summary>
internal sealed class UndoArguments
{
    private readonly PublishArguments _publish = new(optionalWith: "--draft");
    private readonly ReleaseWait _wait = new();
    private readonly Option<bool> _keepSecrets = new("--keep-secrets")
    {
        Description = "Secrets keep their present values",
    };
    private readonly Option<bool> _keepFlags = new("--keep-flags") { Description = "Feature flags stay as they are" };
    private readonly Option<bool> _draft = new("--draft")
    {
        Description = "Only save drafts, for a review or a rollout",
    };

    public void AddTo(Command command)
    {
        _publish.AddTo(command);
        _wait.AddTo(command);
        command.Add(_keepSecrets);
        command.Add(_keepFlags);
        command.Add(_draft);
        command.Add(
            Question.YesOption(
                "Do not ask before secrets are taken back, flags are switched on or services are locked out"
            )
        );
    }

    public bool Publishes(Invocation call) => !call.Get(_draft) && !_publish.Options(call).DryRun;

    public async Task<UndoResult> RunAsync(
        Invocation call,
        UndoOptions undo,
        CancellationToken stop,
        bool isForAllRegions = false
    )
    {
        var options = _publish.Options(call);
        undo = undo with
        {
            KeepSecrets = call.Get(_keepSecrets),
            KeepFlags = call.Get(_keepFlags),
            AsDrafts = call.Get(_draft),
        };
        if (Publishes(call) && Question.CanAsk(call))
        {
            options = await ConfirmAsync(call, undo, options, stop);
        }

        if (!isForAllRegions)
        {
            return await UndoHereAsync(call, undo, options, stop);
        }

        try
        {
            return await call.PatientClient.Regions.UndoAsync(undo, options, stop);
        }
        catch (ConcordServerException older) when (older.Status == StatusCode.Unimplemented)
        {
            var undone = await UndoHereAsync(call, undo, options, stop);
            var retry = $"Repeat the command with --to {undone.RollbackTo}";
            await AllRegionsOption.SpreadAsync(
                call,
                Publishes(call) ? [.. undo.Targets] : [],
                undone.Release.Release,
                retry,
                stop
            );
            return undone;
        }
    }

    private static async Task<UndoResult> UndoHereAsync(
        Invocation call,
        UndoOptions undo,
        PublishOptions options,
        CancellationToken stop
    )
    {
        try
        {
            return await call.Client.History.UndoAsync(undo, options, stop);
        }
        catch (ConcordServerException older) when (older.Status == StatusCode.Unimplemented)
        {
            return undo is { ToRelease: { } to, KeepSecrets: false, KeepFlags: false, AsDrafts: false }
                ? new()
                {
                    Release = await call.Client.Configs.RollbackAsync(to, undo.Targets, options, stop),
                    RollbackTo = to,
                }
                : throw new CommandException(
                    ExitCode.Failure,
                    "This server is older than the command, and can only roll back to a numbered release.",
                    "Use 'concord config rollback APP/ENV --to RELEASE -m REASON' without further options."
                );
        }
    }

    /// <param name="what">Completes "Release 7 is published: ".</param>
    public async Task<ExitCode> ReportAsync(Invocation call, PublishResult result, string what, CancellationToken stop)
    {
        if (!call.Get(_draft) || _publish.Options(call).DryRun || call.WantsJson)
        {
            return await _wait.ReportAsync(call, result, $"Release {result.Release} is published: {what}.", stop);
        }

        call.Screen.Line(new Ink($"Draft saved: {what}.", Palette.Added));
        ChangeList.Write(call.Screen, result.Diff);
        ImpactReport.Write(call, result.Impact, result.Warnings);
        var paths = result.Diff.Changes.Select(static one => one.Path).Concat(result.Diff.TextOnly).Distinct();
        call.Screen.Hint(
            $"Publish it, or ask for a review:  concord review request {string.Join(' ', paths)} -m 'why'"
        );
        return ExitCode.Ok;
    }

    /// <summary>The returned options refuse any other change than the one that was shown.</summary>
    private static async Task<PublishOptions> ConfirmAsync(
        Invocation call,
        UndoOptions undo,
        PublishOptions options,
        CancellationToken stop
    )
    {
        var planned = await UndoHereAsync(call, undo, options with { DryRun = true }, stop);
        if (planned.RestoresSecrets || planned.SwitchesFlagsOn)
        {
            ChangeList.Write(call.Screen, planned.Release.Diff);
            ImpactReport.Write(call, planned.Release.Impact, planned.Release.Warnings);
            if (!await Question.AskAsync(call, "Publish all of this?", stop))
            {
                throw new CommandException(
                    ExitCode.Conflict,
                    "Nothing is published.",
                    "Repeat the command with --keep-secrets or --keep-flags."
                );
            }
        }

        await ImpactReport.ConfirmAsync(call, planned.Release.Impact, stop);
        return options with { IfPlan = planned.Release.Plan };
    }
}

using System.CommandLine;
using Concord.Cli.Output;
using Concord.Cli.Rollouts;
using Concord.Client.Configs;
using Harms = Concord.Protocol.V1.Harms;

namespace Concord.Cli.Config;

/// <summary>What rollback and revert have in common.</summary>
internal sealed class UndoArguments
{
    private readonly PublishArguments _publish = new(
        [Harms.Secrets, Harms.Flags, Harms.LockOut, Harms.Delete, Harms.Rejected],
        optionalWith: "--draft"
    );
    private readonly ReleaseWait _wait = new();
    private readonly Option<bool> _keepSecrets = new("--keep-secrets")
    {
        Description =
            "Do not restore secrets that were removed. Existing secrets keep their values even without this option",
    };
    private readonly Option<bool> _keepFlags = new("--keep-flags")
    {
        Description =
            "Leave all feature flags unchanged. By default, changes to flags are undone too, unless that would "
            + "turn a flag on",
    };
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
    }

    public bool Publishes(Invocation call) => !call.Get(_draft) && !_publish.Options(call).DryRun;

    public Task<UndoResult> RunAsync(
        Invocation call,
        UndoOptions undo,
        CancellationToken stop,
        bool isForAllRegions = false
    )
    {
        undo = undo with
        {
            KeepSecrets = call.Get(_keepSecrets),
            KeepFlags = call.Get(_keepFlags),
            AsDrafts = call.Get(_draft),
        };
        return _publish.SendAsync(
            call,
            options =>
                isForAllRegions
                    ? call.PatientClient.Regions.UndoAsync(undo, options, stop)
                    : call.Client.History.UndoAsync(undo, options, stop),
            stop
        );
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
}

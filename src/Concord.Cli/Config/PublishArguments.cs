using System.CommandLine;
using System.CommandLine.Parsing;
using Concord.Client.Configs;
using Harms = Concord.Protocol.V1.Harms;

namespace Concord.Cli.Config;

/// <summary>What publish and rollback have in common.</summary>
/// <param name="harms">Those that the command can do.</param>
/// <param name="optionalWith">A further option of the command with which it needs no message.</param>
internal sealed class PublishArguments(string[] harms, bool needsMessage = true, string? optionalWith = null)
{
    private readonly ConfirmOption _confirm = new(harms);
    private readonly Option<string?> _message = new("--message", "-m")
    {
        HelpName = "TEXT",
        Description = "The reason, shown in the history" + (needsMessage ? ". Required unless --dry-run" : ""),
    };

    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Show what would change, write nothing" };
    private readonly Option<string?> _emergency = new("--emergency")
    {
        HelpName = "REASON",
        Description = "Skip approvals, freezes and required rollouts. The history marks the release as an emergency",
    };

    /// <summary>For a command that publishes drafts.</summary>
    public static string[] HarmsOfDrafts =>
        [Harms.LockOut, Harms.Delete, Harms.Others, Harms.AsWritten, Harms.Reread, Harms.Rejected];

    public void AddTo(Command command)
    {
        command.Add(_message);
        command.Add(_dryRun);
        command.Add(_emergency);
        command.Add(_confirm);
        command.Add(ConfirmOption.YesOption());
        command.Validators.Add(result =>
        {
            var hasMessage = result.GetResult(_message)?.Tokens is [var text] && !string.IsNullOrWhiteSpace(text.Value);
            var isExempt =
                optionalWith is not null && result.GetResult(optionalWith) is OptionResult { Implicit: false };
            if (needsMessage && result.GetResult(_dryRun) is null && !hasMessage && !isExempt)
            {
                result.AddError("give a reason with --message (-m), or preview the changes with --dry-run");
            }
        });
    }

    public PublishOptions Options(Invocation call) =>
        new()
        {
            Author = call.Author,
            Message = call.Get(_message) ?? "",
            Emergency = call.Get(_emergency) ?? "",
            DryRun = call.Get(_dryRun),
            WithPreview = call.Get(_dryRun),
            Confirm = _confirm.Words(call),
        };

    /// <inheritdoc cref="ConfirmOption.SendAsync"/>
    public Task<T> SendAsync<T>(Invocation call, Func<PublishOptions, Task<T>> send, CancellationToken stop) =>
        _confirm.SendAsync(call, given => send(Options(call, given)), stop);

    /// <summary>As <see cref="SendAsync"/>, and shows the drafts of others before it asks about them.</summary>
    public Task<PublishResult> PublishAsync(
        Invocation call,
        Func<PublishOptions, Task<PublishResult>> send,
        CancellationToken stop
    ) =>
        _confirm.SendAsync(
            call,
            given => send(Options(call, given)),
            stop,
            given => send(Options(call, given) with { DryRun = true })
        );

    private PublishOptions Options(Invocation call, Confirmed given) =>
        Options(call) with
        {
            Confirm = given.Words,
            IfPlan = given.Plan,
        };
}

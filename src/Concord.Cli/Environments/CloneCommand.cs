using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Output;

namespace Concord.Cli.Environments;

internal sealed class CloneCommand : CliCommand
{
    private readonly Argument<string> _from = new("FROM") { Description = "APP or APP/ENV" };
    private readonly Argument<string> _to = new("TO") { Description = "The new APP or APP/ENV" };
    private readonly Option<bool> _dryRun = Drafting.DryRunOption();
    private readonly ConfirmOption _confirm = new(Protocol.V1.Harms.Differences);

    public CloneCommand()
        : base("clone", "Draft a copy of an environment or an application, with imported values and without secrets.")
    {
        Add(_from);
        Add(_to);
        Add(_dryRun);
        Add(_confirm);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord config clone orders/prod orders/staging", "concord config clone orders returns"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var request = new Protocol.V1.CloneScopeRequest
        {
            From = Drafting.ScopeOf(call.Get(_from)),
            To = Drafting.ScopeOf(call.Get(_to)),
            Author = call.Author,
            DryRun = call.Get(_dryRun),
        };
        var drafted = await _confirm.SendAsync(call, SendAsync, stop);
        return Drafting.Report(call, drafted, request.DryRun);

        Task<Protocol.V1.DraftedSettings> SendAsync(Confirmed confirmed) =>
            call
                .Client.Environments.CloneScopeAsync(
                    new(request) { Confirm = { confirmed.Words } },
                    cancellationToken: stop
                )
                .ResponseAsync;
    }
}

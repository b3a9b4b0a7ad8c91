using Concord.Cli.Output;

namespace Concord.Cli.Access;

internal sealed class AuthStatusCommand : CliCommand
{
    public AuthStatusCommand()
        : base("status", "Show whether access control is on.") => Add(OutputOption.TableOrJson());

    public override IReadOnlyList<string> Examples { get; } = ["concord auth status", "concord auth status -o json"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var status = await call.Client.Auth.AuthStatusAsync(new(), cancellationToken: stop);
        return AccessReport.Write(
            call,
            new AccessJson(status.Enabled, status.AuthRevision),
            status.Enabled ? "Every call is checked." : "Calls are not checked: everybody may do everything."
        );
    }
}

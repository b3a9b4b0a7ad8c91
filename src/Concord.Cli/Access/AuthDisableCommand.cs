using Concord.Cli.Output;

namespace Concord.Cli.Access;

internal sealed class AuthDisableCommand : CliCommand
{
    public AuthDisableCommand()
        : base("disable", "Switch access control off: everybody may do everything. Users and roles stay.") =>
        Add(OutputOption.TableOrJson());

    public override IReadOnlyList<string> Examples { get; } = ["concord auth disable --user root:secret"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        await call.Client.Auth.AuthDisableAsync(new(), cancellationToken: stop);
        return AccessReport.Write(
            call,
            new AccessJson(Enabled: false, Revision: null),
            "Access is no longer checked: everybody may do everything."
        );
    }
}

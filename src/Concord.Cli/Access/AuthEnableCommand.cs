using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client;
using Grpc.Core;

namespace Concord.Cli.Access;

internal sealed class AuthEnableCommand : CliCommand
{
    private readonly Option<string?> _password = new("--root-password")
    {
        Description =
            "Add the user root with this password and the role root if they are missing; "
            + "'-' reads the password from standard input",
        HelpName = "PASSWORD",
    };

    public AuthEnableCommand()
        : base("enable", "Switch access control on. Needs a user 'root' with the role 'root'.")
    {
        Add(_password);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord auth enable --root-password -", "concord auth enable"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        if (call.Get(_password) is { } given)
        {
            await AddRootAsync(call, await PasswordText.ReadAsync(call, given, stop), stop);
        }

        await call.Client.Auth.AuthEnableAsync(new(), cancellationToken: stop);
        var exitCode = AccessReport.Write(
            call,
            new AccessJson(Enabled: true, Revision: null),
            "Access is checked from now on: run 'concord login', or set CONCORD_USER."
        );
        if (!call.WantsJson)
        {
            call.Screen.Hint("Services get no more releases without credentials:  concord token create --help");
        }

        return exitCode;
    }

    private static async Task AddRootAsync(Invocation call, string password, CancellationToken stop)
    {
        try
        {
            await call.Client.Auth.UserAddAsync(new() { Name = "root", Password = password }, cancellationToken: stop);
        }
        catch (ConcordServerException error)
            when (error is { Status: StatusCode.FailedPrecondition }
                && error.Message.Contains("already exists", StringComparison.Ordinal)
            )
        {
            throw new CommandException(
                ExitCode.Conflict,
                "The user root exists already.",
                "Leave --root-password out, or change it with 'concord user password root'."
            );
        }

        await call.Client.Auth.UserGrantRoleAsync(new() { User = "root", Role = "root" }, cancellationToken: stop);
    }
}

using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client;
using Grpc.Core;

namespace Concord.Cli.Access;

internal sealed class UserPasswordCommand : CliCommand
{
    private readonly Argument<string> _user = new("NAME") { Description = "The user. Only root may name another one" };
    private readonly Argument<string> _password = new("PASSWORD")
    {
        Description = "The new password; without it, it is read from standard input",
        DefaultValueFactory = _ => PasswordText.FromInput,
    };

    public UserPasswordCommand()
        : base("password", "Change a user's password. Programs that signed in with the old one have to sign in again.")
    {
        Add(_user);
        Add(_password);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord user password orders", "concord user password orders n3w"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var name = call.Get(_user);
        var password = await PasswordText.ReadAsync(call, call.Get(_password), stop);
        try
        {
            await call.Client.Auth.UserChangePasswordAsync(
                new() { Name = name, Password = password },
                cancellationToken: stop
            );
        }
        catch (ConcordServerException error)
            when (error.Status == StatusCode.PermissionDenied
                && call.Client.Options.Credentials is { } own
                && own.User == name
            )
        {
            await call.Client.Identities.ChangeOwnPasswordAsync(
                new() { CurrentPassword = own.Password, NewPassword = password },
                cancellationToken: stop
            );
        }

        return AccessReport.Write(
            call,
            new AccessChanged { User = name, Done = "changed" },
            $"The password of {Visible.Of(name)} is changed."
        );
    }
}

using System.CommandLine;
using Concord.Cli.AccessFiles;
using Concord.Cli.Output;

namespace Concord.Cli.Access;

internal sealed class UserAddCommand : CliCommand
{
    private readonly Argument<string> _user = new("NAME[:PASSWORD]")
    {
        Description = "The new user; without a password it is read from standard input",
    };
    private readonly Option<bool> _noPassword = new("--no-password")
    {
        Description = "The user signs in only with a client certificate that has the user's name",
    };
    private readonly Option<string[]> _roles = new("--role")
    {
        Description = "Also give the user this role",
        HelpName = "ROLE",
    };

    public UserAddCommand()
        : base("add", "Add a user.")
    {
        Add(_user);
        Add(_noPassword);
        Add(_roles);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord user add orders:s3cret --role orders-reader", "concord user add machine-7 --no-password"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var text = call.Get(_user);
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        var name = colon < 0 ? text : text[..colon];
        if (call.Get(_noPassword) && colon >= 0)
        {
            throw new CommandException(
                ExitCode.Usage,
                "A user with --no-password cannot have a password.",
                "Leave out the password or --no-password."
            );
        }

        // The user and its roles are separate writes, so a misspelled role must fail before the first. The role root
        // needs no record.
        var roles = call.Get(_roles) ?? [];
        foreach (var role in roles.Where(static role => role != AccessSet.RootRole))
        {
            await call.Client.Auth.RoleGetAsync(new() { Role = role }, cancellationToken: stop);
        }

        var password =
            call.Get(_noPassword) ? null
            : colon >= 0 ? text[(colon + 1)..]
            : await PasswordText.ReadAsync(call, PasswordText.FromInput, stop);
        var request = new Protocol.Etcd.AuthUserAddRequest
        {
            Name = name,
            Password = password ?? "",
            Options = new() { NoPassword = password is null },
        };
        await call.Client.Auth.UserAddAsync(request, cancellationToken: stop);
        foreach (var role in roles)
        {
            await call.Client.Auth.UserGrantRoleAsync(new() { User = name, Role = role }, cancellationToken: stop);
        }

        return AccessReport.Write(
            call,
            new AccessChanged { User = name, Done = "added" },
            $"The user {Visible.Of(name)} is added."
        );
    }
}

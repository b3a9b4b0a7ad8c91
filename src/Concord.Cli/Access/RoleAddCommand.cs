using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Kv;
using Concord.Protocol.V1;

namespace Concord.Cli.Access;

internal sealed class RoleAddCommand : CliCommand
{
    private readonly Argument<string> _name = new("ROLE") { Description = "The new role" };
    private readonly Option<string?> _template = new("--template")
    {
        HelpName = "JOB",
        Description = string.Join("; ", RoleTemplate.All.Select(static one => $"{one.Name}: {one.Meaning}")),
    };

    private readonly Option<string?> _target = new("--on")
    {
        HelpName = "APP[/ENV]",
        Description = "The applications of the template; * stands for any text. Default: all",
    };

    public RoleAddCommand()
        : base("add", "Add a role, without any permission or with those of a template.")
    {
        Add(_name);
        Add(_template);
        Add(_target);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord role add orders-reader",
        "concord role add on-call --template on-call",
        "concord role add orders-app --template service --on orders/prod",
    ];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var name = call.Get(_name);
        var (grants, keys) = Permissions(call.Get(_template), call.Get(_target));
        await call.Client.Auth.RoleAddAsync(new() { Name = name }, cancellationToken: stop);
        foreach (var grant in grants)
        {
            await call.Client.GrantRightAsync(name, grant, stop);
        }

        foreach (var (key, isPrefix, writes) in keys)
        {
            var range = isPrefix ? KeyRange.Prefix(key) : KeyRange.Single(key);
            await call.Client.GrantPermissionAsync(
                name,
                new(writes ? KeyAccess.ReadWrite : KeyAccess.Read, range),
                stop
            );
        }

        var rights = grants.Count > 0 ? $" It has these rights: {string.Join(", ", grants)}." : "";
        return AccessReport.Write(
            call,
            new AccessChanged { Role = name, Done = "added" },
            $"The role {Visible.Of(name)} is added.{rights}"
        );
    }

    private static (IReadOnlyList<ConfigurationGrant>, IReadOnlyList<(string, bool, bool)>) Permissions(
        string? template,
        string? target
    )
    {
        try
        {
            return template is null && target is null
                ? ([], [])
                : RoleTemplate.Named(template ?? "").For(target ?? "*");
        }
        catch (FormatException error)
        {
            throw new CommandException(ExitCode.Usage, error.Message, "See 'concord role add --help'.");
        }
    }
}

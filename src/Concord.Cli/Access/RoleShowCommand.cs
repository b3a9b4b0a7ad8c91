using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Users;
using Concord.Protocol.V1;

namespace Concord.Cli.Access;

internal sealed class RoleShowCommand : CliCommand
{
    private readonly Argument<string> _role = new("ROLE")
    {
        Description = "The role. Every user may see their own roles",
    };

    public RoleShowCommand()
        : base("show", "Show the permissions of a role.")
    {
        Add(_role);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord role show orders-reader"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var name = call.Get(_role);
        var permissions = await call.Client.Users.GetRoleAsync(name, stop);
        if (call.WantsJson)
        {
            call.WriteJson(new(name, [.. permissions.Select(PermissionText.ToJson)]), OutputJson.Pretty.RoleJson);
            return ExitCode.Ok;
        }

        if (permissions.Count == 0)
        {
            call.Screen.Line(Ink.Dim("no permission"));
        }

        var table = new TableView(new("ACCESS", KeepWidth: true), new("KEYS"));
        foreach (var permission in permissions)
        {
            var keys = PermissionText.KeysOf(permission.Range);
            if (
                permission is { Access: KeyAccess.ReadWrite, Range.IsSingle: true }
                && ConfigurationGrant.FromKey(keys) is { } grant
            )
            {
                table.Row(grant.Right.Name, $"configurations of {grant.Target}");
                continue;
            }

            var isLiteralPattern =
                keys.StartsWith("/concord/config/", StringComparison.Ordinal) && NamePattern.IsPattern(keys[..^1]);
            table.Row(
                PermissionText.WordOf(permission.Access),
                isLiteralPattern ? $"{keys} (no effect; grant it again with grant-config)" : keys
            );
        }

        if (permissions.Count > 0)
        {
            call.Screen.Table(table);
        }

        return ExitCode.Ok;
    }
}

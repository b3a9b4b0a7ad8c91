using Concord.Protocol.Etcd;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Keys;
using Concord.WebConsole.Shared;
using Google.Protobuf;

namespace Concord.WebConsole.Pages.Access;

/// <summary>The permissions of one role.</summary>
internal static class RolePage
{
    private const string Place = "access/role";

    public static string Of(string role) => Link.With(Place, ("name", role));

    /// <summary>Names a permission in a form. Keys need not be text.</summary>
    public static string IdOf(Permission permission) => permission.ToByteString().ToBase64();

    public static void Map(PageRoutes pages) => AccessForms.Map(pages, Place, ShowAsync, ChangeAsync);

    private static async Task ShowAsync(Visit visit) => await visit.ShowFormAsync<RoleView>(await ReadAsync(visit));

    private static async Task ChangeAsync(Visit visit)
    {
        var (auth, role) = (new Auth.AuthClient(visit.Api), await ReadAsync(visit));
        switch (visit.Form("do"))
        {
            case "grant":
                await visit.Identities().GrantRightAsync(RightsPage.Sent(visit), cancellationToken: visit.Aborted);
                break;
            case "grant-keys" when visit.Form("prefix") is { Length: > 0 } text:
                var prefix = ByteString.CopyFromUtf8(text);
                var permission = new Permission
                {
                    PermType =
                        visit.Form("access") == "readwrite"
                            ? Permission.Types.Type.Readwrite
                            : Permission.Types.Type.Read,
                    Key = prefix,
                    RangeEnd = KeyLevel.After(prefix),
                };
                await auth.RoleGrantPermissionAsync(
                    new() { Name = role.Name, Perm = permission },
                    cancellationToken: visit.Aborted
                );
                break;
            case "revoke":
                var revoked = role.Permissions.FirstOrDefault(one => IdOf(one) == visit.Form("permission"))
                    ?? throw AccessForms.Invalid("This permission was changed or removed meanwhile.");
                await auth.RoleRevokePermissionAsync(
                    new()
                    {
                        Role = role.Name,
                        Key = revoked.Key,
                        RangeEnd = revoked.RangeEnd,
                    },
                    cancellationToken: visit.Aborted
                );
                break;
            case "delete":
                await auth.RoleDeleteAsync(new() { Role = role.Name }, cancellationToken: visit.Aborted);
                await visit.GoTo("access");
                return;
            default:
                throw AccessForms.Invalid("The form is incomplete.");
        }

        await visit.GoTo(Of(role.Name));
    }

    private static async Task<RoleRow> ReadAsync(Visit visit)
    {
        AccessForms.RequireRoot(visit);
        var name = visit.Query("name");
        var role = await new Auth.AuthClient(visit.Api).RoleGetAsync(
            new() { Role = name },
            cancellationToken: visit.Aborted
        );
        return new(name, role.Perm);
    }
}

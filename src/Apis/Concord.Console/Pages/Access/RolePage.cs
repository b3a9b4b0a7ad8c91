using Concord.Protocol.Etcd;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Keys;
using Concord.WebConsole.Shared;
using Google.Protobuf;

namespace Concord.WebConsole.Pages.Access;

/// <param name="Permissions">Those that are no part of one of the rights.</param>
public sealed record RoleModel(string Name, IReadOnlyList<RoleRight> Rights, IReadOnlyList<Permission> Permissions);

/// <summary>The rights and permissions of one role.</summary>
internal static class RolePage
{
    private const string Place = "access/role";

    public static string Of(string role) => Link.With(Place, ("name", role));

    /// <summary>Names a permission in a form. Keys need not be text.</summary>
    public static string IdOf(Permission permission) => permission.ToByteString().ToBase64();

    public static void Map(PageRoutes pages) => AccessForms.Map(pages, Place, ShowAsync, ChangeAsync);

    /// <summary>Adds a role, with the permissions of the template in the form.</summary>
    public static async Task AddAsync(Visit visit, string role)
    {
        var (auth, (grants, keys)) = (new Auth.AuthClient(visit.Api), Template(visit));
        await auth.RoleAddAsync(new() { Name = role }, cancellationToken: visit.Aborted);
        foreach (var grant in grants)
        {
            var right = new RoleRight
            {
                Role = role,
                Right = grant.Right.Name,
                Target = grant.Target,
            };
            await visit.Identities().GrantRightAsync(right, cancellationToken: visit.Aborted);
        }

        foreach (var (key, isPrefix, writes) in keys)
        {
            await auth.RoleGrantPermissionAsync(
                new() { Name = role, Perm = PermissionOf(key, isPrefix, writes) },
                cancellationToken: visit.Aborted
            );
        }
    }

    private static (IReadOnlyList<ConfigurationGrant>, IReadOnlyList<(string, bool, bool)>) Template(Visit visit)
    {
        try
        {
            var (name, target) = (visit.Form("template"), visit.Form("target").Trim());
            if (target.Equals("all", StringComparison.OrdinalIgnoreCase))
            {
                throw AccessForms.Invalid("Write * for all applications, or all/* for one with the name 'all'.");
            }

            return name + target == "" ? ([], []) : RoleTemplate.Named(name).For(target.Length > 0 ? target : "*");
        }
        catch (FormatException error)
        {
            throw AccessForms.Invalid(error.Message);
        }
    }

    private static Permission PermissionOf(string key, bool isPrefix, bool writes) =>
        new()
        {
            PermType = writes ? Permission.Types.Type.Readwrite : Permission.Types.Type.Read,
            Key = ByteString.CopyFromUtf8(key),
            RangeEnd = isPrefix ? KeyLevel.After(ByteString.CopyFromUtf8(key)) : ByteString.Empty,
        };

    /// <summary>A right may consist of several permissions, and is revoked as a whole.</summary>
    private static async Task ShowAsync(Visit visit)
    {
        var role = await ReadAsync(visit);
        var rights = (await RightsPage.ListAsync(visit)).Where(one => one.Role == role.Name).ToList();
        var others = role.Permissions.Where(permission => !rights.Exists(one => Right.IsPartOf(permission, one)));
        await visit.ShowFormAsync<RoleView>(new RoleModel(role.Name, rights, [.. others]));
    }

    private static async Task ChangeAsync(Visit visit)
    {
        var (auth, role) = (new Auth.AuthClient(visit.Api), await ReadAsync(visit));
        switch (visit.Form("do"))
        {
            case "grant":
                await visit.Identities().GrantRightAsync(RightsPage.Sent(visit), cancellationToken: visit.Aborted);
                break;
            case "grant-keys" when visit.Form("prefix") is { Length: > 0 } text:
                var permission = PermissionOf(text, isPrefix: true, writes: visit.Form("access") == "readwrite");
                await auth.RoleGrantPermissionAsync(
                    new() { Name = role.Name, Perm = permission },
                    cancellationToken: visit.Aborted
                );
                break;
            case "revoke":
                await visit.Identities().RevokeRightAsync(RightsPage.Sent(visit), cancellationToken: visit.Aborted);
                break;
            case "remove":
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

using Concord.Protocol.Etcd;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Access;

public sealed record UserRow(string Name, IReadOnlyList<string> Roles);

public sealed record RoleRow(string Name, IReadOnlyList<Permission> Permissions);

/// <summary>The answer to a question about a permission.</summary>
/// <param name="By">The role that allows it; null if none does.</param>
/// <param name="IsUser">There is a user with this name.</param>
public sealed record Verdict(string User, string RightName, string Place, string? By, bool IsUser = true);

/// <param name="Total">Users that match the filter.</param>
public sealed record AccessModel(
    string Filter,
    int Page,
    int Total,
    IReadOnlyList<UserRow> Users,
    IReadOnlyList<RoleRow> Roles,
    Verdict? Verdict
)
{
    public const int RowsPerPage = 100;
}

/// <summary>Users, and the permissions of roles in words.</summary>
internal static class AccessPage
{
    private const string Root = "root";

    public static readonly IReadOnlyList<string> RightNames =
    [
        .. Protocol.V1.ConfigurationRight.All.Select(static right => right.Name),
    ];

    public static void Map(PageRoutes pages)
    {
        AccessForms.Map(pages, "access", ShowAsync, AddAsync);
        UserPage.Map(pages);
        RolePage.Map(pages);
        RightsPage.Map(pages);
        TokensPage.Map(pages);
        TrustPage.Map(pages);
        AccountPage.Map(pages);
    }

    private static async Task AddAsync(Visit visit)
    {
        var auth = new Auth.AuthClient(visit.Api);
        if (visit.Form("do") == "add-role")
        {
            var role = visit.Form("role-name").Trim();
            await RolePage.AddAsync(visit, role);
            await visit.GoTo(RolePage.Of(role));
            return;
        }

        var user = visit.Form("user-name").Trim();
        if (user.Split(':') is [("token" or "jwt" or "oidc") and var prefix, _, ..])
        {
            throw AccessForms.Invalid($"Names that begin with '{prefix}:' are for users that the server adds itself.");
        }

        await auth.UserAddAsync(
            new() { Name = user, Password = visit.Form("new-password") },
            cancellationToken: visit.Aborted
        );
        await visit.GoTo(UserPage.Of(user));
    }

    private static async Task ShowAsync(Visit visit)
    {
        if (!visit.SeesEverything && (await RightsPage.ListAsync(visit)).Count > 0)
        {
            await visit.GoTo(RightsPage.Place);
            return;
        }

        var auth = new Auth.AuthClient(visit.Api);
        var filter = visit.Query("q");
        var names = (await NamesAsync(auth, visit))
            .Where(name => Filters.Has(name, filter))
            .Order(StringComparer.Ordinal)
            .ToList();
        var page = Paging.Clamp(visit.Number("page"), names.Count, AccessModel.RowsPerPage);
        var users = new List<UserRow>();
        foreach (var name in names.Skip((page - 1) * AccessModel.RowsPerPage).Take(AccessModel.RowsPerPage))
        {
            users.Add(new(name, await RolesAsync(auth, name, visit)));
        }

        var roles = new List<RoleRow>();
        foreach (
            var role in (await auth.RoleListAsync(new(), cancellationToken: visit.Aborted)).Roles.Order(
                StringComparer.Ordinal
            )
        )
        {
            roles.Add(new(role, await PermissionsAsync(auth, role, visit)));
        }

        await visit.ShowFormAsync<Access>(
            new AccessModel(filter, page, names.Count, users, roles, await JudgeAsync(auth, roles, visit))
        );
    }

    private static async Task<IReadOnlyList<string>> NamesAsync(Auth.AuthClient auth, Visit visit)
    {
        try
        {
            return (await auth.UserListAsync(new(), cancellationToken: visit.Aborted)).Users;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            // The API of etcd does not say which right is missing.
            throw new RpcException(new(e.StatusCode, "Only the role root may see users and roles.", e));
        }
    }

    private static async Task<Verdict?> JudgeAsync(Auth.AuthClient auth, IReadOnlyList<RoleRow> roles, Visit visit)
    {
        var (user, rightName, place) = (visit.Query("user").Trim(), visit.Query("may"), visit.Query("place").Trim());
        if (user.Length == 0 || place.Length == 0 || !RightNames.Contains(rightName))
        {
            return null;
        }

        if (!(await auth.UserListAsync(new(), cancellationToken: visit.Aborted)).Users.Contains(user))
        {
            return new(user, rightName, place, null, IsUser: false);
        }

        var own = await RolesAsync(auth, user, visit);
        var by = own.Contains(Root)
            ? Root
            : roles
                .FirstOrDefault(role =>
                    own.Contains(role.Name) && role.Permissions.Any(one => Right.Gives(one, rightName, place))
                )
                ?.Name;
        return new(user, rightName, place, by);
    }

    private static async Task<IReadOnlyList<string>> RolesAsync(Auth.AuthClient auth, string user, Visit visit) =>
        (await auth.UserGetAsync(new() { Name = user }, cancellationToken: visit.Aborted)).Roles;

    private static async Task<IReadOnlyList<Permission>> PermissionsAsync(
        Auth.AuthClient auth,
        string role,
        Visit visit
    ) => (await auth.RoleGetAsync(new() { Role = role }, cancellationToken: visit.Aborted)).Perm;
}

using Concord.Protocol.Etcd;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;

namespace Concord.WebConsole.Pages.Access;

public sealed record UserModel(UserRow User, IReadOnlyList<string> AllRoles)
{
    public bool IsOfProvider => User.Name.StartsWith("oidc:", StringComparison.Ordinal);

    public bool IsMachine => User.Name.Split(':') is ["token" or "jwt", _];
}

/// <summary>The roles and the password of one user.</summary>
internal static class UserPage
{
    private const string Place = "access/user";

    public static string Of(string user) => Link.With(Place, ("name", user));

    public static void Map(PageRoutes pages) => AccessForms.Map(pages, Place, ShowAsync, ChangeAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var (name, roles) = (visit.Query("name"), await visit.RolesAsync());
        var user = await new Auth.AuthClient(visit.Api).UserGetAsync(
            new() { Name = name },
            cancellationToken: visit.Aborted
        );
        await visit.ShowFormAsync<UserView>(new UserModel(new(name, user.Roles), roles));
    }

    private static async Task ChangeAsync(Visit visit)
    {
        var (auth, name, role) = (new Auth.AuthClient(visit.Api), visit.Query("name"), visit.Form("role"));
        var options = new Grpc.Core.CallOptions(cancellationToken: visit.Aborted);
        var action = visit.Form("do");
        Task change = action switch
        {
            "grant" => auth.UserGrantRoleAsync(new() { User = name, Role = role }, options).ResponseAsync,
            "revoke" => auth.UserRevokeRoleAsync(new() { Name = name, Role = role }, options).ResponseAsync,
            "password" => auth.UserChangePasswordAsync(
                new() { Name = name, Password = visit.Form("new-password") },
                options
            ).ResponseAsync,
            "delete" => auth.UserDeleteAsync(new() { Name = name }, options).ResponseAsync,
            _ => throw AccessForms.Invalid("The form names no action."),
        };
        await change;
        await visit.GoTo(action == "delete" ? "access" : Link.With(Of(name), ("done", action)));
    }
}

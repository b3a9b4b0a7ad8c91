using Concord.Protocol.Etcd;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Grpc.Core;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Pages.Access;

/// <summary>After a refused form, these pages show themselves again, with the reason and the input.</summary>
internal static class AccessForms
{
    public static void Map(PageRoutes pages, string place, Func<Visit, Task> show, Func<Visit, Task> submit)
    {
        pages.Get(place, show);
        pages.Post(place, async visit =>
        {
            try
            {
                await submit(visit);
            }
            catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
            {
                visit.Http.Features.Set(visit.ProblemOfWrite(e));
                await show(visit);
            }
        });
    }

    public static PageProblem? FormProblem(this Visit visit) => visit.Http.Features.Get<PageProblem>();

    /// <summary>A field of the form that was refused. Null if none was.</summary>
    public static string? Refused(this Visit visit, string field) =>
        visit.FormProblem() is null ? null : visit.Form(field);

    public static Task ShowFormAsync<TPage>(this Visit visit, object model)
        where TPage : IComponent =>
        visit.ShowAsync<TPage>(model, visit.FormProblem()?.Status ?? StatusCodes.Status200OK);

    public static Identities.IdentitiesClient Identities(this Visit visit) => new(visit.Api);

    /// <summary>The roles that were ticked in <see cref="RoleChoice"/>.</summary>
    public static IEnumerable<string> ChosenRoles(this Visit visit) => visit.Http.Request.Form["role"].OfType<string>();

    /// <summary>Includes root, which can be granted although nobody has added it.</summary>
    public static async Task<IReadOnlyList<string>> RolesAsync(this Visit visit)
    {
        RequireRoot(visit);
        var list = await new Auth.AuthClient(visit.Api).RoleListAsync(new(), cancellationToken: visit.Aborted);
        return [.. list.Roles.Union(["root"])];
    }

    /// <summary>The API checks it too, but does not say which right is missing.</summary>
    public static void RequireRoot(Visit visit)
    {
        if (!visit.SeesEverything)
        {
            throw new RpcException(new(StatusCode.PermissionDenied, "Only the role root may see this page."));
        }
    }

    public static RpcException Invalid(string message) => new(new(StatusCode.InvalidArgument, message));
}

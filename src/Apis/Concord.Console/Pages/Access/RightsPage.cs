using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;

namespace Concord.WebConsole.Pages.Access;

public sealed record RightsModel(string Filter, int Page, int Total, IReadOnlyList<RoleRight> Rights);

/// <summary>Lets root and owners grant rights on applications.</summary>
internal static class RightsPage
{
    public const string Place = "access/rights";

    public static void Map(PageRoutes pages) => AccessForms.Map(pages, Place, ShowAsync, ChangeAsync);

    public static async Task<IReadOnlyList<RoleRight>> ListAsync(Visit visit) =>
        (await visit.Identities().ListRightsAsync(new(), cancellationToken: visit.Aborted)).Rights;

    public static RoleRight Sent(Visit visit) =>
        new()
        {
            Role = visit.Form("role"),
            Right = visit.Form("right"),
            Target = visit.Form("target").Trim(),
        };

    private static async Task ShowAsync(Visit visit)
    {
        var filter = visit.Query("q");
        var rights = (await ListAsync(visit))
            .Where(one =>
                Filters.Has($"{one.Role} {one.Right} {one.Target}", filter)
                || NamePattern.Matches(one.Target.Split('/')[0], filter)
            )
            .ToList();
        var page = Paging.Clamp(visit.Number("page"), rights.Count, AccessModel.RowsPerPage);
        var rows = rights.Skip((page - 1) * AccessModel.RowsPerPage).Take(AccessModel.RowsPerPage);
        await visit.ShowFormAsync<RightsView>(new RightsModel(filter, page, rights.Count, [.. rows]));
    }

    private static async Task ChangeAsync(Visit visit)
    {
        await (
            visit.Form("do") switch
            {
                "grant" => visit.Identities().GrantRightAsync(Sent(visit), cancellationToken: visit.Aborted),
                "revoke" => visit.Identities().RevokeRightAsync(Sent(visit), cancellationToken: visit.Aborted),
                _ => throw AccessForms.Invalid("The form names no action."),
            }
        );
        await visit.GoTo(visit.Here);
    }
}

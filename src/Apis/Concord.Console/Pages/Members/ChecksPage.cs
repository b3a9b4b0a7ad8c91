using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Members;

/// <param name="State">ok, problem or unknown.</param>
public sealed record CheckRow(string Check, string State, string Message, string? Remedy);

/// <summary>The findings of <c>concord doctor</c>, from the same checks.</summary>
internal static class ChecksPage
{
    public static void Map(PageRoutes pages) => pages.Get("checks", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var facts = await new Protocol.V1.Cluster.ClusterClient(visit.Api).GetFactsAsync(
            new(),
            cancellationToken: visit.Aborted
        );
        var members = await MembersPage.ReadAsync(visit);
        var quorum = ProductionChecks.OfQuorum(
            members.Judgement,
            [
                .. members.Cluster.Members.Select(one => new MemberCondition(
                    members.NameOf(one.Id),
                    members.StateOf(one),
                    []
                )),
            ]
        );
        List<CheckRow> rows =
        [
            .. quorum
                .Concat(ProductionChecks.Of(facts))
                .OrderBy(static one => one.State == ProductionFinding.Ok)
                .Select(static one => new CheckRow(one.Check, one.State, one.Message, one.Remedy)),
        ];
        await visit.ShowAsync<Checks>(rows);
    }
}

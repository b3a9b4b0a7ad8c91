using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Configurations;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Applications;

/// <summary>Publishes the drafts of all environments of an application as one release.</summary>
internal static class DraftsPage
{
    public static void Map(PageRoutes pages)
    {
        pages.Get("drafts", static visit => ShowAsync(visit, null));
        pages.Post("drafts", static async visit =>
        {
            try
            {
                var shown = Targets(visit.Query("app"), visit.Http.Request.Form["env"].OfType<string>());
                await visit.GoTo(await PendingRelease.PublishAsync(visit, shown));
            }
            catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
            {
                await ShowAsync(visit, visit.ProblemOfWrite(e));
            }
        });
    }

    private static async Task ShowAsync(Visit visit, PageProblem? problem)
    {
        var head = await ApplicationHead.ReadAsync(visit, visit.Query("app"));
        var drafted = head.Present.Where(static one => one.Drafts > 0).Select(static one => one.Name);
        var pending = await PendingRelease.ReadAsync(visit, Targets(head.Name, drafted));
        await visit.ShowAsync<AllDrafts>((head, pending, problem), problem?.Status ?? 200);
    }

    private static Target[] Targets(string application, IEnumerable<string> environments) =>
        [.. environments.Select(one => new Target { Application = application, Environment = one })];
}

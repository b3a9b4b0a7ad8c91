using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Configurations;

/// <summary>Who gets a key or the settings of an environment, and who overrides them.</summary>
internal static class UsesPage
{
    public static void Map(PageRoutes pages) => pages.Get("apps/{app}/{env}/uses", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var head = await EnvironmentHead.ReadAsync(visit, mayBeMissing: true);
        var request = new FindUsesRequest
        {
            Application = head.Application,
            Environment = head.Environment,
            Key = visit.Query("key").Trim(),
            After = visit.Query("after"),
        };
        await visit.ShowAsync<Uses>(
            (head, await visit.Overview.FindUsesAsync(request, cancellationToken: visit.Aborted))
        );
    }
}

using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Configurations;

/// <summary>How the instances of an environment read each key.</summary>
internal static class UsagePage
{
    public static void Map(PageRoutes pages) => pages.Get("apps/{app}/{env}/usage", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var head = await EnvironmentHead.ReadAsync(visit, mayBeMissing: true);
        var request = new GetUsageRequest { Application = head.Application, Environment = head.Environment };
        await visit.ShowAsync<Usage>(
            (
                head,
                head.Release == 0
                    ? new()
                    : await visit.Overview.GetUsageAsync(request, cancellationToken: visit.Aborted)
            )
        );
    }
}

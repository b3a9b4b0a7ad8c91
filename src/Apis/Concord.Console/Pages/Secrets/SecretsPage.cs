using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Secrets;

/// <summary>The keys that encrypt secrets, and their rotation.</summary>
internal static class SecretsPage
{
    public static void Map(PageRoutes pages)
    {
        pages.Get("secrets", static async visit =>
            await visit.ShowAsync<SecretsView>(
                await Keys(visit).GetStatusAsync(new(), cancellationToken: visit.Aborted)
            )
        );
        pages.Post("secrets", static async visit =>
        {
            await Keys(visit).RotateAsync(new(), cancellationToken: visit.Aborted);
            await visit.GoTo("secrets?done=rotate");
        });
    }

    private static SecretKeys.SecretKeysClient Keys(Visit visit) => new(visit.Api);
}

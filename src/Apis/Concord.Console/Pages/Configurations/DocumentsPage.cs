using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Configurations;

/// <summary>The documents of an environment.</summary>
internal static class DocumentsPage
{
    public static void Map(PageRoutes pages) =>
        pages.Get("apps/{app}/{env}/documents", static async visit =>
            await visit.ShowAsync<DocumentList>(await EnvironmentHead.ReadAsync(visit))
        );
}

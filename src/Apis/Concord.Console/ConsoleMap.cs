using Concord.WebConsole.Hosting;
using Concord.WebConsole.Identity;
using Concord.WebConsole.Pages.Access;
using Concord.WebConsole.Pages.Applications;
using Concord.WebConsole.Pages.Auditing;
using Concord.WebConsole.Pages.Configurations;
using Concord.WebConsole.Pages.Documents;
using Concord.WebConsole.Pages.FeatureFlags;
using Concord.WebConsole.Pages.Feed;
using Concord.WebConsole.Pages.Home;
using Concord.WebConsole.Pages.Keys;
using Concord.WebConsole.Pages.Members;
using Concord.WebConsole.Pages.Notifications;
using Concord.WebConsole.Pages.Releases;
using Concord.WebConsole.Pages.Reviews;
using Concord.WebConsole.Pages.Rollouts;
using Concord.WebConsole.Pages.Schemas;
using Concord.WebConsole.Pages.Searching;
using Concord.WebConsole.Pages.Secrets;
using Concord.WebConsole.Pages.Services;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;

namespace Concord.WebConsole;

/// <summary>The list of the console's pages.</summary>
public static class ConsoleMap
{
    /// <param name="server">Called by the first request to a page.</param>
    public static void MapConsole(
        this IEndpointRouteBuilder endpoints,
        Func<IConsoleServer> server,
        ILoggerFactory logging
    )
    {
        endpoints.MapGet(Places.Root + "/assets/{hash}/{**name}", AssetFiles.AnswerAsync).ExcludeFromDescription();
        var pages = new PageRoutes(endpoints, server, logging);
        Sessions.Map(pages);
        ProviderPages.Map(pages);
        LiveStream.Map(pages);
        HomePage.Map(pages);
        ApplicationsPage.Map(pages);
        ComparisonPage.Map(pages);
        ScopePage.Map(pages);
        SharingPage.Map(pages);
        DraftsPage.Map(pages);
        ValuesPage.Map(pages);
        DocumentsPage.Map(pages);
        ChangesPage.Map(pages);
        HistoryPage.Map(pages);
        InstancesPage.Map(pages);
        UsesPage.Map(pages);
        UsagePage.Map(pages);
        FeedPage.Map(pages);
        SchemaPage.Map(pages);
        KeyPage.Map(pages);
        DocumentPage.Map(pages);
        EditorPage.Map(pages);
        TextDiffPage.Map(pages);
        NewPage.Map(pages);
        ReviewsPage.Map(pages);
        PoliciesPage.Map(pages);
        WebhooksPage.Map(pages);
        ReleasesPage.Map(pages);
        ReleasePage.Map(pages);
        RollbackPage.Map(pages);
        RolloutsPage.Map(pages);
        FlagsPage.Map(pages);
        AllFlagsPage.Map(pages);
        SwitchPage.Map(pages);
        ServicesPage.Map(pages);
        ServicePage.Map(pages);
        InstancePage.Map(pages);
        ZonesPage.Map(pages);
        KeysPage.Map(pages);
        PairPage.Map(pages);
        MembersPage.Map(pages);
        ChecksPage.Map(pages);
        SecretsPage.Map(pages);
        AccessPage.Map(pages);
        AuditPage.Map(pages);
        SearchPage.Map(pages);
        pages.Get("{**rest}", static visit =>
            visit.ShowAsync<Shared.ProblemPage>(
                new PageProblem(
                    ProblemKind.NotThere,
                    $"The console has no page '{visit.Place.Text}'.",
                    "Look for it on the home page."
                ),
                StatusCodes.Status404NotFound
            )
        );
    }
}

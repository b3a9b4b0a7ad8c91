using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Searching;

/// <summary>A page that the search has found.</summary>
public sealed record Hit(string Text, string Place, string About);

/// <param name="Pages">Applications, services, releases and commands.</param>
/// <param name="Values">Null if nothing was asked.</param>
public sealed record SearchModel(string Text, IReadOnlyList<Hit> Pages, SearchResponse? Values);

/// <summary>One box for names, keys, values and commands.</summary>
internal static class SearchPage
{
    private const int PagesShown = 20;

    /// <summary>The commands that the search takes, and the page of the application for each.</summary>
    private static readonly (string Verb, string Page)[] Commands =
    [
        ("publish", "/changes"),
        ("set", "/key"),
        ("edit", "/documents"),
        ("history", "/history"),
        ("rollback", "/history"),
        ("instances", "/instances"),
    ];

    public static void Map(PageRoutes pages) => pages.Get("search", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var text = visit.Query("q").Trim();
        var words = text.Length == 0 ? [] : visit.FilterWords();
        if (words.Length == 0)
        {
            await visit.ShowAsync<Search>(new SearchModel("", [], null));
            return;
        }

        var values = visit.Configs.SearchAsync(new() { Text = text }, cancellationToken: visit.Aborted);
        var hits = new List<Hit>();
        if (words is [var only] && long.TryParse(only, out var release) && release > 0)
        {
            hits.Add(new($"Release {release}", Link.Release(release), "what it changed"));
        }

        hits.AddRange(await ApplicationsAsync(visit, words));
        hits.AddRange(await ServicesAsync(visit, words));
        await visit.ShowAsync<Search>(new SearchModel(text, [.. hits.Take(PagesShown)], await values));
    }

    private static async Task<IEnumerable<Hit>> ServicesAsync(Visit visit, string[] words)
    {
        try
        {
            return (
                await new Registry.RegistryClient(visit.Api).ListServicesAsync(new(), cancellationToken: visit.Aborted)
            )
                .Services.Where(service => words.All(word => Filters.Has(service.Name, word)))
                .Select(static service => new Hit(
                    service.Name,
                    Link.Service(service.Name),
                    $"service, {service.Healthy} of {Counted.Of(service.Total, "instance")} healthy"
                ));
        }
        catch (RpcException e) when (PageProblem.Of(e).Kind is ProblemKind.Refused or ProblemKind.NotAllowed)
        {
            // There are too many instances to list all services, or the visitor may not see them. The search still
            // finds everything else.
            return [];
        }
    }

    private static async Task<IEnumerable<Hit>> ApplicationsAsync(Visit visit, string[] words)
    {
        var command = Array.Find(Commands, one =>
            words.Length > 1 && words[0].Equals(one.Verb, StringComparison.OrdinalIgnoreCase)
        );
        var names = command.Verb is null ? words : words[1..];
        return (await visit.Configs.ListApplicationsAsync(new(), cancellationToken: visit.Aborted))
            .Applications.SelectMany(static application =>
                application.Environments.Select(environment =>
                    (Application: application.Name, Environment: environment.Name)
                )
            )
            .Where(one => names.All(word => Filters.Has($"{one.Application}/{one.Environment}", word)))
            .Select(one => new Hit(
                $"{(command.Verb is null ? "" : command.Verb + " ")}{one.Application}/{one.Environment}",
                Link.Environment(one.Application, one.Environment) + command.Page,
                "application"
            ));
    }
}

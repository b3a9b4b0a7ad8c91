using Concord.Documents.Formats;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Searching;

/// <summary>A page that the search has found.</summary>
public sealed record Hit(string Text, string Place, string About);

/// <param name="Pages">Applications, flags, services, hosts, releases and commands.</param>
/// <param name="Values">Null if nothing was asked.</param>
public sealed record SearchModel(string Text, IReadOnlyList<Hit> Pages, SearchResponse? Values);

/// <summary>One box for names, keys, values and commands.</summary>
internal static class SearchPage
{
    /// <summary>Each costs a call.</summary>
    private const int RolloutsSearched = 20;

    /// <summary>A longer value does not fit into the line of a result.</summary>
    private const int ValueShown = 100;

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

    /// <summary>Of each kind. The palette has less space than the page.</summary>
    private static int Most(Visit visit) => visit.Query("in") == "palette" ? 4 : 20;

    private static async Task ShowAsync(Visit visit)
    {
        var text = visit.Query("q").Trim();
        var words = text.Length == 0 ? [] : visit.FilterWords();
        if (words.Length == 0)
        {
            await visit.ShowAsync<Search>(new SearchModel("", [], null));
            return;
        }

        var values = visit.Configs.SearchAsync(
            new() { Text = text, Limit = 5 * Most(visit) },
            cancellationToken: visit.Aborted
        );
        var hits = new List<Hit>();
        if (words is [var only] && long.TryParse(only, out var release) && await ExistsAsync(visit, release))
        {
            hits.Add(new($"Release {release}", Link.Release(release), "what it changed"));
        }

        hits.AddRange(await ApplicationsAsync(visit, words));
        hits.AddRange(await FlagsAsync(visit, text));
        hits.AddRange((await ServicesAsync(visit, words)).Take(Most(visit)));
        hits.AddRange(await HostsAsync(visit, text));
        hits.AddRange(await CanariesAsync(visit, words));
        hits.AddRange(await ReleasesAsync(visit, text));
        await visit.ShowAsync<Search>(new SearchModel(text, hits, await values));
    }

    private static async Task<bool> ExistsAsync(Visit visit, long release) =>
        release is > 0 and < long.MaxValue
        && (
            await visit.Configs.ListReleasesAsync(
                new() { Before = release + 1, Limit = 1 },
                cancellationToken: visit.Aborted
            )
        ).Releases
            is [var found]
        && found.Number == release;

    /// <summary>The search of the API has the stable values. Canaries get those of their rollout.</summary>
    private static async Task<IEnumerable<Hit>> CanariesAsync(Visit visit, string[] words)
    {
        var hits = new List<Hit>();
        var activity = await visit.Overview.GetActivityAsync(new(), cancellationToken: visit.Aborted);
        foreach (var rollout in activity.Rollouts.Where(static one => one.State != "aborted").Take(RolloutsSearched))
        {
            var release = await visit.Configs.GetReleaseAsync(
                new() { Number = rollout.Number },
                cancellationToken: visit.Aborted
            );
            var found =
                from change in release.Changes
                where change.Kind != KeyChange.Types.Kind.Removed
                where words.All(word => KeySearch.Matches(change.Key, change.NewValue, word))
                select new Hit(
                    $"{change.Key} = {(change.NewValue.Length > ValueShown ? "…" : change.NewValue)}",
                    Link.Of(rollout),
                    $"for the canaries of {change.Id.Application}/{change.Id.Environment}"
                );
            hits.AddRange(found.Take(Most(visit) - hits.Count));
            visit.Server.Forget(visit.Http, release);
        }

        return hits;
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
        var request = new ListMatrixRequest { Text = string.Join(' ', names), Limit = Most(visit) };
        return (
            from row in (await visit.Overview.ListMatrixAsync(request, cancellationToken: visit.Aborted)).Rows
            from cell in row.Cells.OrderByDescending(static one => Environments.Stage(one.Environment))
            select new Hit(
                $"{(command.Verb is null ? "" : command.Verb + " ")}{row.Application}/{cell.Environment}",
                Link.Environment(row.Application, cell.Environment) + command.Page,
                "application"
            )
        ).Take(Most(visit));
    }

    private static async Task<IEnumerable<Hit>> FlagsAsync(Visit visit, string text) =>
        (
            await visit.Overview.SearchFlagsAsync(
                new() { Text = text, Limit = Most(visit) },
                cancellationToken: visit.Aborted
            )
        ).Rows.Select(static one => new Hit(
            one.Name,
            Link.With("flags", ("q", $"{one.Application} {one.Name}")),
            $"flag of {one.Application}"
        ));

    private static async Task<IEnumerable<Hit>> HostsAsync(Visit visit, string text)
    {
        var fleet = await visit.Overview.ListFleetAsync(
            new()
            {
                Text = text,
                ByProcess = true,
                Limit = Most(visit),
            },
            cancellationToken: visit.Aborted
        );
        var hits =
            from one in fleet.Instances
            let host = one.Subscriber.Instance.Host
            let view = one.Subscriber.View
            select new Hit(
                host,
                Link.With("instances", ("q", host)),
                $"host of {view.Application}/{view.Environment}, {one.State}"
            );
        return hits.Distinct();
    }

    private static async Task<IEnumerable<Hit>> ReleasesAsync(Visit visit, string text) =>
        (
            await visit.Overview.ListChangesAsync(
                new() { Text = text, Limit = Most(visit) },
                cancellationToken: visit.Aborted
            )
        )
            .Entries.Select(static one => new Hit(ChangeItem.Title(one), Link.Of(one), one.Message))
            .Distinct();
}

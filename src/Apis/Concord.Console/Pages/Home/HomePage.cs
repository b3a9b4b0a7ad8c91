using Concord.Protocol.Etcd;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Google.Protobuf.Collections;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Home;

/// <summary>Something that needs attention.</summary>
/// <param name="Place">The page where it is dealt with. Empty if there is none.</param>
/// <param name="Environment">Empty if it is not about an environment.</param>
/// <param name="Text">Details.</param>
public sealed record Need(
    NeedKind Kind,
    string Title,
    string Place,
    string Application = "",
    string Environment = "",
    string Text = ""
);

/// <summary>The kinds of needs, in the order in which they are shown.</summary>
public enum NeedKind
{
    Cluster,
    Service,
    Rejection,
    Background,
    Draft,
}

/// <param name="Silent">Servers that did not report which instances are connected to them.</param>
/// <param name="KnowsServices">False if there are more instances than can be checked for a page.</param>
public sealed record HomeModel(
    IReadOnlyList<Need> Needs,
    IReadOnlyList<string> Silent,
    bool KnowsServices,
    IReadOnlyList<Release> Releases
);

/// <summary>What needs attention, and the latest releases.</summary>
internal static class HomePage
{
    private const int ReleasesShown = 10;

    public static void Map(PageRoutes pages) => pages.Get("", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var applications = visit.Configs.ListApplicationsAsync(new(), cancellationToken: visit.Aborted);
        var releases = visit.Configs.ListReleasesAsync(
            new() { Limit = ReleasesShown },
            cancellationToken: visit.Aborted
        );
        var cluster = new Protocol.V1.Cluster.ClusterClient(visit.Api);
        var problems = cluster.ListProblemsAsync(new(), cancellationToken: visit.Aborted);
        var members = cluster.ListMembersAsync(new(), cancellationToken: visit.Aborted);
        var alarms = new Maintenance.MaintenanceClient(visit.Api).AlarmAsync(new(), cancellationToken: visit.Aborted);

        // A long list can take all the room for a moment, so the other calls of the page must end first.
        await Task.WhenAll(
            applications.ResponseAsync,
            releases.ResponseAsync,
            members.ResponseAsync,
            problems.ResponseAsync,
            alarms.ResponseAsync
        );
        var known = await ServicesAsync(visit);
        var connected = await ConnectedInstances.ReadAsync(visit);
        await visit.ShowAsync<Home>(
            new HomeModel(
                [
                    .. OfCluster(await members, (await alarms).Alarms, connected.Silent),
                    .. (known ?? [])
                        .Where(static one => one is { Total: > 0, Healthy: 0 })
                        .Select(static one => new Need(
                            NeedKind.Service,
                            $"{one.Name} has no healthy instance",
                            Link.Service(one.Name),
                            Text: one.Total == 1
                                ? "Its only instance is not healthy."
                                : $"None of its {one.Total} instances is healthy."
                        )),
                    .. connected
                        .Entries.Where(static one => one.RejectedRelease > 0)
                        .GroupBy(static one => (one.View.Application, one.View.Environment))
                        .Select(OfRejections),
                    .. (await problems).Problems.Select(static one => new Need(
                        NeedKind.Background,
                        one.Summary,
                        "",
                        Text: one.Detail
                    )),
                    .. (await applications).Applications.SelectMany(static application =>
                        application
                            .Environments.Where(static one => one.Drafts > 0)
                            .Select(one => new Need(
                                NeedKind.Draft,
                                $"{Counted.Of(one.Drafts, "draft")} to publish",
                                Link.Environment(application.Name, one.Name) + "/changes",
                                application.Name,
                                one.Name
                            ))
                    ),
                ],
                connected.Silent,
                known is not null,
                (await releases).Releases
            )
        );
    }

    /// <summary>The services; null if there are too many instances.</summary>
    private static async Task<IReadOnlyList<ServiceSummary>?> ServicesAsync(Visit visit)
    {
        try
        {
            return (
                await new Registry.RegistryClient(visit.Api).ListServicesAsync(new(), cancellationToken: visit.Aborted)
            ).Services;
        }
        catch (RpcException e) when (PageProblem.Of(e).Kind == ProblemKind.Refused)
        {
            return null;
        }
    }

    private static IEnumerable<Need> OfCluster(
        ListMembersResponse cluster,
        RepeatedField<AlarmMember> alarms,
        IReadOnlyCollection<string> silent
    )
    {
        if (cluster.LeaderId == 0)
        {
            yield return new(
                NeedKind.Cluster,
                "The cluster has no leader",
                "cluster",
                Text: "Nothing can be saved until most of its servers are connected."
            );
        }

        foreach (
            var member in cluster.Members.Where(one =>
                one.Name.Length > 0 && (!one.IsReachable || silent.Contains(one.Name))
            )
        )
        {
            yield return new(
                NeedKind.Cluster,
                member.IsReachable
                    ? $"The server {member.Name} does not answer"
                    : $"The server {member.Name} is not connected",
                "cluster"
            );
        }

        if (alarms.Count > 0)
        {
            yield return new(
                NeedKind.Cluster,
                alarms.Count == 1 ? "A server has raised an alarm" : $"Servers have raised {alarms.Count} alarms",
                "cluster"
            );
        }
    }

    private static Need OfRejections(
        IGrouping<(string Application, string Environment), ListInstancesResponse.Types.Entry> found
    )
    {
        var first = found.First();
        var title =
            found.Count() == 1
                ? $"{first.Instance.Host} rejected release {first.RejectedRelease}"
                : $"{found.Count()} instances rejected release {first.RejectedRelease}";
        return new(
            NeedKind.Rejection,
            title,
            Link.Environment(found.Key.Application, found.Key.Environment) + "/instances",
            found.Key.Application,
            found.Key.Environment,
            first.Reason
        );
    }
}

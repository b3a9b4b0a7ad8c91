using System.Globalization;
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
)
{
    /// <summary>Instances of its environment have rejected a release, and can be asked to try again.</summary>
    public bool CanRetry { get; init; }

    /// <summary>The aborted rollout that the visitor may acknowledge, or 0.</summary>
    public long Abort { get; init; }
}

/// <summary>The kinds of needs, in the order in which they are shown.</summary>
public enum NeedKind
{
    Cluster,
    Service,
    Instances,
    Rollout,
    Background,
}

/// <param name="KnowsServices">False if there are more instances than can be checked for a page.</param>
public sealed record HomeModel(
    IReadOnlyList<Need> Needs,
    Activity Activity,
    bool KnowsServices,
    ListChangesResponse Feed
);

/// <summary>What needs attention, what is in progress, and the latest changes.</summary>
internal static class HomePage
{
    private const int ChangesShown = 20;

    public static void Map(PageRoutes pages)
    {
        pages.Get("", ShowAsync);
        pages.Post("", AcknowledgeAsync);
    }

    private static async Task AcknowledgeAsync(Visit visit)
    {
        var release = long.TryParse(visit.Form("abort"), CultureInfo.InvariantCulture, out var number) ? number : 0;
        await visit.Overview.AcknowledgeAbortAsync(
            new() { Release = release, Author = Authors.Of(visit) },
            cancellationToken: visit.Aborted
        );
        await visit.GoTo("");
    }

    private static async Task ShowAsync(Visit visit)
    {
        var activity = visit.Overview.GetActivityAsync(new(), cancellationToken: visit.Aborted);
        var feed = visit.Overview.ListChangesAsync(new() { Limit = ChangesShown }, cancellationToken: visit.Aborted);
        var cluster = new Protocol.V1.Cluster.ClusterClient(visit.Api);
        var problems = cluster.ListProblemsAsync(new(), cancellationToken: visit.Aborted);
        var members = cluster.ListMembersAsync(new(), cancellationToken: visit.Aborted);
        var alarms = new Maintenance.MaintenanceClient(visit.Api).AlarmAsync(new(), cancellationToken: visit.Aborted);

        // A long list can take all the room for a moment, so the other calls of the page must end first.
        await Task.WhenAll(
            activity.ResponseAsync,
            feed.ResponseAsync,
            members.ResponseAsync,
            problems.ResponseAsync,
            alarms.ResponseAsync
        );
        var known = await ServicesAsync(visit);
        var now = await activity;
        await visit.ShowAsync<Home>(
            new HomeModel(
                [
                    .. OfCluster(await members, (await alarms).Alarms, now.Silent),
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
                    .. now.Troubles.Select(OfTrouble),
                    .. now
                        .Rollouts.Where(static one => one.State == "aborted")
                        .Select(static one => new Need(
                            NeedKind.Rollout,
                            $"Rollout {one.Number} was aborted",
                            Link.Of(one),
                            one.Scopes[0].Application,
                            one.Scopes[0].Environment,
                            one.Detail
                        )
                        {
                            Abort = one.MayAcknowledge ? one.Number : 0,
                        }),
                    .. (await problems).Problems.Select(static one => new Need(
                        NeedKind.Background,
                        one.Summary,
                        "",
                        Text: one.Detail
                    )),
                ],
                now,
                known is not null,
                await feed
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

    private static Need OfTrouble(Activity.Types.Trouble trouble)
    {
        var (one, counts) = (trouble.Example.Subscriber, trouble.Instances);
        var (count, what, text) = trouble.Example.State switch
        {
            "rejected" => (counts.Rejected, $"rejected release {one.RejectedRelease}", one.Reason),
            "refused" => (counts.Refused, "may not read the settings", one.AbsenceReason),
            "lost" => (
                1,
                $"is lost, and lacks release {one.DueRelease}",
                $"{one.AbsenceReason} Lost here: {counts.Lost} of {counts.Total}."
            ),
            "restart-pending" => (
                counts.RestartPending,
                "must restart to use new values",
                string.Join(", ", one.RestartKeys)
            ),
            _ => (counts.Pending, $"did not apply release {one.DueRelease} yet", ""),
        };
        return new(
            NeedKind.Instances,
            $"{(count > 1 ? Counted.Of(count, "instance") : one.Instance.Host)} {what}",
            Link.Environment(one.View.Application, one.View.Environment) + "/instances",
            one.View.Application,
            one.View.Environment,
            text
        )
        {
            CanRetry = trouble.Example.State == "rejected",
        };
    }
}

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

    /// <summary>The lost service that the visitor may acknowledge.</summary>
    public LostService? Loss { get; init; }
}

/// <summary>The kinds of needs, in the order in which they are shown.</summary>
public enum NeedKind
{
    Cluster,
    Service,
    Lost,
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
        pages.Post("", static visit =>
            visit.Form("lost").Length > 0 ? AcknowledgeLossAsync(visit) : AcknowledgeAsync(visit)
        );
    }

    private static async Task AcknowledgeLossAsync(Visit visit)
    {
        var lost = new LostService { Service = visit.Form("lost"), Environment = visit.Form("env") };
        await new Registry.RegistryClient(visit.Api).AcknowledgeLossAsync(lost, cancellationToken: visit.Aborted);
        await visit.GoTo("");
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
                    .. known ?? [],
                    .. now.Troubles.Select(OfTrouble),
                    .. now
                        .Rollouts.Where(static one => one.State == "aborted")
                        .Select(static one => new Need(
                            NeedKind.Rollout,
                            $"Rollout {one.Number} was aborted",
                            Link.Of(one),
                            one.Scopes.MaxBy(static scope => Environments.Stage(scope.Environment))!.Application,
                            Environments.Gravest(one.Scopes.Select(static scope => scope.Environment)),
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

    /// <summary>The services whose callers get no instance in some environment. Null if there are too many.</summary>
    private static async Task<List<Need>?> ServicesAsync(Visit visit)
    {
        try
        {
            var all = await ListAsync("");
            var sick = all.Services.Where(static one => one.Healthy < one.Total).ToList();
            var names = sick.Where(static one => one.Healthy > 0).ToDictionary(static one => one.Name);
            List<Need> needs = [.. sick.Where(static one => one.Healthy == 0).Select(static one => Down(one, ""))];
            foreach (var environment in names.Values.SelectMany(static one => one.Environments).Distinct())
            {
                needs.AddRange(
                    from one in (await ListAsync(environment)).Services
                    where one is { Total: > 0, Healthy: 0 } && names.ContainsKey(one.Name)
                    select Down(one, environment)
                );
            }

            return
            [
                .. needs,
                .. all.Lost.OrderByDescending(static one => Environments.Stage(one.Environment)).Select(Lost),
            ];
        }
        catch (RpcException e) when (PageProblem.Of(e).Kind == ProblemKind.Refused)
        {
            return null;
        }

        async Task<ListServicesResponse> ListAsync(string environment) =>
            await new Registry.RegistryClient(visit.Api).ListServicesAsync(
                new() { Environment = environment },
                cancellationToken: visit.Aborted
            );

        Need Lost(LostService one) =>
            new(
                NeedKind.Lost,
                $"{one.Service} has lost its last instance{In(one.Environment)}",
                "",
                Text: "It has expired. This stays until one returns, or somebody on call acknowledges it."
            )
            {
                Loss = visit.Rights.MayMaintain(one.Service, "") ? one : null,
            };

        static string In(string environment) => environment.Length > 0 ? $" in {environment}" : "";

        static Need Down(ServiceSummary one, string environment) =>
            new(
                NeedKind.Service,
                $"{one.Name} has no healthy instance{In(environment)}",
                Link.Service(one.Name),
                Text: one.Total == 1
                    ? "Its only instance is not healthy."
                    : $"None of its {one.Total} instances is healthy."
            );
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

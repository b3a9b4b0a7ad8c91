using System.Diagnostics;
using Concord.Cli.Errors;
using Concord.Client;
using Concord.Protocol.Etcd;

namespace Concord.Cli.Status;

/// <summary>What one endpoint answered, or why it did not.</summary>
internal sealed record EndpointStatus(
    Uri Endpoint,
    StatusResponse? Status,
    IReadOnlyList<Member> Members,
    TimeSpan Took,
    string? Problem
)
{
    /// <summary>Null if the server does not report it; etcd does not.</summary>
    public string? ConcordVersion { get; init; }

    /// <summary>What to do about it; empty if the problem says that itself.</summary>
    public string Remedy { get; init; } = "";

    /// <summary>Null if the endpoint cannot tell.</summary>
    public IReadOnlyList<ClusterProblem>? Warnings { get; init; }

    /// <summary>Null if the endpoint cannot tell.</summary>
    public ClusterVersions? Versions { get; init; }

    /// <summary>The endpoint wants a user, and is not in the context, so it did not get the session.</summary>
    public bool LacksSession { get; init; }

    /// <summary>The answers at the context's endpoints, which may be other names of the members.</summary>
    public static Task<EndpointStatus[]> AskContextAsync(Invocation call, CancellationToken stop) =>
        Task.WhenAll(call.Context!.Endpoints.Select(endpoint => AskAsync(call, endpoint, stop)));

    public static async Task<EndpointStatus> AskAsync(
        Invocation call,
        Uri endpoint,
        CancellationToken stop,
        bool withWarnings = false
    )
    {
        await using var client = call.Connect([endpoint]);
        try
        {
            // The first call connects; the second one shows how long later calls take.
            var members = (await client.EtcdCluster.MemberListAsync(new(), cancellationToken: stop)).Members;
            var started = Stopwatch.GetTimestamp();
            using var asking = client.Maintenance.StatusAsync(new(), cancellationToken: stop);
            var status = await asking;
            return new(endpoint, status, members, Stopwatch.GetElapsedTime(started), Problem: null)
            {
                ConcordVersion = asking.GetTrailers().GetValue(Protocol.V1.ConcordHeaders.Version),
                // A member without a leader may be out of date, or still wait to join.
                Warnings = withWarnings && status.Leader != 0 ? await WarningsAsync(client, stop) : null,
                Versions = withWarnings && status.Leader != 0 ? await ClusterVersions.AskAsync(client, stop) : null,
            };
        }
        catch (ConcordServerException refused)
            when (ServerErrors.LacksUser(refused) && call.WithholdsSession([endpoint]))
        {
            var problem = $"it did not get your session, because the context '{call.Context!.Name}' lacks its address";
            return new(endpoint, null, [], TimeSpan.Zero, problem) { LacksSession = true };
        }
        catch (ConcordException exception)
        {
            return new(endpoint, null, [], TimeSpan.Zero, exception.Message)
            {
                Remedy = exception switch
                {
                    ConcordUnavailableException { IsForeign: true } => ErrorReport.WrongPort,
                    ConcordUnavailableException => ErrorReport.NoServer,
                    _ => "",
                },
            };
        }
    }

    private static async Task<IReadOnlyList<ClusterProblem>?> WarningsAsync(
        ConcordClient client,
        CancellationToken stop
    )
    {
        try
        {
            var list = await client.Cluster.ListProblemsAsync(new(), cancellationToken: stop);
            return
            [
                .. list.Problems.Select(static one => new ClusterProblem(one.Kind, one.Name, one.Summary, one.Detail)),
            ];
        }
        catch (ConcordException)
        {
            // Agents and etcd lack the call. That says nothing about their health.
            return null;
        }
    }
}

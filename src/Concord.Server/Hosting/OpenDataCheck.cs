using Concord.Node;
using Concord.Protocol;
using Concord.Raft;
using Concord.Replica.Peers;
using Concord.Server.Administration;
using Concord.Settings;
using Grpc.Core;
using Grpc.Net.Client;

namespace Concord.Server.Hosting;

/// <summary>
/// Stops a member whose data has no access control before it takes part in its cluster, so that the previous release
/// finds the data as it was. The others may have switched access control on since. If that cannot be ruled out, the
/// member catches up, and <see cref="ExposureCheck.RequireUsersAsync"/> decides.
/// </summary>
/// <param name="engine">Null if the servers order the changes.</param>
internal sealed class OpenDataCheck(
    ServerOptions options,
    PeerOptions peers,
    ClusterEngine? engine,
    CancellationToken cancellation
)
{
    /// <summary>The member that was stopped may have been the leader, so this includes an election.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(5);

    /// <exception cref="ExposureException">The cluster has no access control.</exception>
    public void Run(Membership membership, LogIndex last)
    {
        var members = MemberDirectory.Of(membership).Members;
        if (!members.Any(static one => one.Value.HasStarted))
        {
            // This server joins, or the cluster is new and may still get its root.
            return;
        }

        var others = members.Where(one => one.Key.Value != peers.Identity.MemberId).Select(static one => one.Value);
        var answers = Task.WhenAll(others.SelectMany(static one => one.ClientUrls).Select(SaysOffAsync));
        if (engine?.CommittedAtStart <= last || answers.GetAwaiter().GetResult().Contains(true))
        {
            throw ExposureException.OfOpenCluster(options);
        }

        var urls = others.SelectMany(static one => one.PeerUrls).Select(static url => new Uri(url)).ToList();
        if (engine is null && !MemberFounding.IsRunning(peers.Identity.ClusterId, urls, peers, cancellation))
        {
            throw urls.Count == 0
                ? ExposureException.OfOpenCluster(options)
                : ExposureException.OfOpenCluster(
                    options,
                    "If access control was switched on while this member was down, start the other members first."
                );
        }
    }

    /// <summary>It asks as a client, because members do not tell this to their peers.</summary>
    private async Task<bool> SaysOffAsync(string url)
    {
        using var handler = OutgoingHttp.Handler();
        handler.UseProxy = false;
        using var channel = GrpcChannel.ForAddress(url, new() { HttpHandler = handler });
        try
        {
            var status = await new Protocol.Etcd.Auth.AuthClient(channel).AuthStatusAsync(
                new(),
                deadline: DateTime.UtcNow + TimeLimit,
                cancellationToken: cancellation
            );
            return !status.Enabled && status.Header?.ClusterId == peers.Identity.ClusterId;
        }
        catch (RpcException)
        {
            // The member wants a user, is down, or has a certificate that this host does not trust.
            return false;
        }
    }
}

using System.Net;
using Concord.Protocol.V1;

namespace Concord.Cli.Cluster;

/// <summary>The command line that starts a member that was added.</summary>
internal static class MemberStartCommand
{
    private const int ClientPort = 2379;

    /// <param name="members">All members after the change; others that are not started have no name and are left
    /// out.</param>
    /// <param name="isOpen">The cluster has no access control.</param>
    public static string Of(NewMemberArgument newcomer, IReadOnlyList<ClusterMember> members, bool isOpen)
    {
        var cluster = members
            .Where(member => member.Name.Length > 0)
            .SelectMany(member => member.PeerUrls.Select(url => $"{member.Name}={url}"))
            .Concat(newcomer.PeerUrls.Select(url => $"{newcomer.Name}={url}"));
        var host = new Uri(newcomer.PeerUrls[0]).Host;
        // Use TLS for clients if the other members do, and for peers if the new peer address is https.
        var clientScheme = members.Any(member => member.ClientUrls.Any(IsSecure)) ? "https" : "http";
        string[] clientFiles =
            clientScheme == "https"
                ? ["--cert-file", $"{newcomer.Name}.crt", "--key-file", $"{newcomer.Name}.key"]
                : [];
        string[] peerFiles = newcomer.PeerUrls.Any(IsSecure)
            ?
            [
                "--peer-cert-file",
                $"{newcomer.Name}.crt",
                "--peer-key-file",
                $"{newcomer.Name}.key",
                "--peer-trusted-ca-file",
                "ca.crt",
                "--peer-client-cert-auth",
            ]
            : [];
        // The present members have needed the same confirmation.
        string[] confirmation =
            new Uri(newcomer.PeerUrls[0]).IsLoopback ? []
            : isOpen ? ["--allow-anonymous"]
            : peerFiles.Length == 0 ? ["--allow-anonymous-peers"]
            : [];
        string[] words =
        [
            "concord-server",
            "--name",
            newcomer.Name,
            "--data-dir",
            $"{newcomer.Name}.concord",
            "--listen-client-urls",
            $"{clientScheme}://{ListenHost(host)}:{ClientPort}",
            "--advertise-client-urls",
            $"{clientScheme}://{host}:{ClientPort}",
            "--listen-peer-urls",
            string.Join(',', newcomer.PeerUrls.Select(ListenUrl).Distinct()),
            "--initial-advertise-peer-urls",
            string.Join(',', newcomer.PeerUrls),
            "--initial-cluster",
            string.Join(',', cluster),
            "--initial-cluster-state",
            "existing",
            .. confirmation,
            .. clientFiles,
            .. peerFiles,
        ];
        return string.Join(' ', words);
    }

    private static bool IsSecure(string url) => url.StartsWith("https:", StringComparison.OrdinalIgnoreCase);

    private static string ListenUrl(string url)
    {
        var parsed = new Uri(url);
        return $"{parsed.Scheme}://{ListenHost(parsed.Host)}:{parsed.Port}";
    }

    /// <summary>A server listens on an address, not on a name.</summary>
    private static string ListenHost(string host) =>
        host == "localhost" || IPAddress.TryParse(host.Trim('[', ']'), out _) ? host : "0.0.0.0";
}

using System.Net;
using Concord.Client;
using Concord.Gossip;

namespace Concord.Agent;

/// <summary>The validated settings of an agent.</summary>
internal sealed record AgentOptions
{
    /// <summary>
    /// The unique name of the agent in gossip. It is also stored with every instance that is registered through it.
    /// </summary>
    public required string Name { get; init; }

    /// <summary>The servers.</summary>
    public required IReadOnlyList<Uri> Endpoints { get; init; }

    /// <summary>The loopback address at which the processes of this host reach the agent.</summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>The address of <c>/metrics</c>. Null: there is no such port.</summary>
    public IPEndPoint? ListenMetrics { get; init; }

    /// <summary>The address of the agent for gossip.</summary>
    public required IPEndPoint GossipListen { get; init; }

    public IPEndPoint? GossipAdvertise { get; init; }

    public string GossipKeyFile { get; init; } = "";

    public GossipProfile GossipProfile { get; init; }

    /// <summary>The directory for saved answers and for the addresses of the other members.</summary>
    public required string DataDir { get; init; }

    /// <summary>Saved answers may have secrets in clear text, so that they outlast a restart.</summary>
    public bool SaveSecrets { get; init; }

    public string Zone { get; init; } = "";

    /// <summary>The user for all calls, including those of local processes. Null: no user.</summary>
    public ConcordCredentials? Credentials { get; init; }

    public ConcordTlsOptions Tls { get; init; } = new();

    /// <summary>
    /// The private networks that checks of this host's instances may reach, in addition to the host's own addresses.
    /// </summary>
    public IReadOnlyList<IPNetwork> CheckPrivateTargets { get; init; } = [];

    /// <summary>Hosts that an HTTP check may be redirected to.</summary>
    public IReadOnlyList<string> CheckRedirectHosts { get; init; } = [];

    /// <summary>The memory that the open calls of all processes may take.</summary>
    public long CallBytesMax { get; init; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2;

    /// <summary>The memory that the HTTP/2 streams of all processes may take, with or without a call.</summary>
    public long StreamBytesMax { get; init; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 5;

    /// <summary>The connections that all processes may have together.</summary>
    public long ConnectionsMax { get; init; } = ConnectionShare.OfProcess();

    public LogLevel LogLevel { get; init; } = LogLevel.Information;
}

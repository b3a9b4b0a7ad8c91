using Concord.AccessControl;
using Concord.Configuration.Model;
using Concord.Documents.Model;
using Concord.Engines;
using Concord.Settings;

namespace Concord.Server.CommandLine;

/// <summary>All settings of the server, in the order of the help.</summary>
internal static class ServerFlags
{
    /// <summary>The flag for the configuration file. It cannot be a key in that file.</summary>
    public const string ConfigFile = "config-file";

    public static readonly IReadOnlyList<ServerFlag> All =
    [
        new(
            "name",
            "NAME",
            "The name of this member",
            o => o.Name,
            static (ref o, text) => FlagValue.Name(text, ref o, static (o, v) => o with { Name = v })
        ),
        new(
            "data-dir",
            "DIRECTORY",
            "The data directory. Default: NAME.concord",
            o => o.DataDir,
            static (ref o, text) => FlagValue.NotEmpty(text, ref o, static (o, v) => o with { DataDir = v })
        ),
        new(
            "listen-client-urls",
            "URL,…",
            "The addresses for clients, http:// or https://; gRPC and HTTP share the port",
            o => FlagValue.Show(o.ListenClientUrls),
            static (ref o, text) => FlagValue.ListenUrls(text, ref o, static (o, v) => o with { ListenClientUrls = v })
        ),
        new(
            "advertise-client-urls",
            "URL,…",
            "The addresses that clients should use. Default: the listen addresses",
            o => FlagValue.Show(o.AdvertiseClientUrls),
            static (ref o, text) => FlagValue.Urls(text, ref o, static (o, v) => o with { AdvertiseClientUrls = v })
        ),
        new(
            "listen-peer-urls",
            "URL,…",
            "The addresses for other members. A single server opens them only if this is set",
            o => FlagValue.Show(o.ListenPeerUrls),
            static (ref o, text) => FlagValue.ListenUrls(text, ref o, static (o, v) => o with { ListenPeerUrls = v })
        ),
        new(
            "initial-advertise-peer-urls",
            "URL,…",
            "The addresses that other members should use",
            o => FlagValue.Show(o.InitialAdvertisePeerUrls),
            static (ref o, text) =>
                FlagValue.Urls(text, ref o, static (o, v) => o with { InitialAdvertisePeerUrls = v })
        ),
        new(
            "initial-cluster",
            "NAME=URL,…",
            "The first members of the cluster. Default: this server alone",
            o => FlagValue.Show(o.InitialCluster),
            static (ref o, text) => FlagValue.Members(text, ref o, static (o, v) => o with { InitialCluster = v })
        ),
        new(
            "initial-cluster-state",
            "new|existing|auto",
            "Start a new cluster, or join an existing one. auto: start one only if all servers of --initial-cluster "
                + "are empty; otherwise join by itself, also after the loss of the data directory",
            o => o.InitialClusterState,
            static (ref o, text) =>
                FlagValue.OneOf(text, ["new", "existing", "auto"], ref o, static (o, v) =>
                    o with
                    {
                        InitialClusterState = v,
                    }
                )
        ),
        new(
            "initial-cluster-token",
            "TOKEN",
            "A text that is different for every cluster",
            o => o.InitialClusterToken,
            static (ref o, text) => FlagValue.NotEmpty(text, ref o, static (o, v) => o with { InitialClusterToken = v })
        ),
        new(
            "initial-root-password-file",
            "FILE",
            "Start a new cluster with access control on, and with the password in this file for root. Give it "
                + "to all initial members. It has no effect on an existing cluster",
            o => o.InitialRootPasswordFile,
            static (ref o, text) =>
                FlagValue.NotEmpty(text, ref o, static (o, v) => o with { InitialRootPasswordFile = v })
        ),
        new(
            "initial-canary-policy",
            "APP/ENV",
            "Require a canary rollout for all changes except 'flag off' in these environments, such as */prod. "
                + "It applies only when --initial-cluster-state auto creates a new cluster that is not restored from "
                + "a backup",
            o => o.InitialCanaryPolicy,
            CanaryPolicy
        ),
        new(
            "generate-root-password",
            "",
            "Like --initial-root-password-file, with a random password that the first leader writes to "
                + "root-password in its data directory. It is ignored if --initial-root-password-file, "
                + "--allow-anonymous or --dev is set",
            o => o.GeneratesRootPassword ? "true" : "false",
            static (ref o, text) =>
                FlagValue.OneOf(text, ["true", "false"], ref o, static (o, v) =>
                    o with
                    {
                        GeneratesRootPassword = v == "true",
                    }
                )
        ),
        new(
            "engine",
            "URL",
            "An external store that holds the cluster's data, instead of the disks of its servers: redis://, "
                + "redis+sentinel://, etcd:// or zookeeper://, such as redis://127.0.0.1:6379",
            o => o.Engine?.ToString() ?? "",
            static (ref o, text) => Engine(text, ref o)
        ),
        new(
            "engine-failover",
            "",
            "Accept an --engine that has replicas, such as a Redis with Sentinel. "
                + "If a replica takes over, acknowledged writes can be lost, and two clients can have the same lock",
            o => o.AcceptsEngineFailover ? "true" : "false",
            static (ref o, text) =>
                FlagValue.OneOf(text, ["true", "false"], ref o, static (o, v) =>
                    o with
                    {
                        AcceptsEngineFailover = v == "true",
                    }
                )
        ),
        new(
            "engine-volatile",
            "",
            "Accept a Redis without appendonly as an engine, also for 'concord engine move'. "
                + "If it crashes or restarts, acknowledged writes or all data can be lost",
            o => o.AcceptsVolatileEngine ? "true" : "false",
            static (ref o, text) =>
                FlagValue.OneOf(text, ["true", "false"], ref o, static (o, v) =>
                    o with
                    {
                        AcceptsVolatileEngine = v == "true",
                    }
                )
        ),
        StoreFlags.EngineTls,
        new(
            "force-new-cluster",
            "",
            "Make this member the only one of its cluster and keep its data. "
                + "Use it only if the majority is lost permanently",
            o => o.ForceNewCluster ? "true" : "false",
            static (ref o, text) =>
                FlagValue.OneOf(text, ["true", "false"], ref o, static (o, v) =>
                    o with
                    {
                        ForceNewCluster = v == "true",
                    }
                )
        ),
        .. WebFlags.All,
        new(
            "allow-anonymous",
            "",
            "Serve other hosts without access control or client certificates. Anybody who connects can then read "
                + "and change everything. Includes --allow-anonymous-peers",
            o => o.AllowsAnonymous ? "true" : "false",
            static (ref o, text) =>
                FlagValue.OneOf(text, ["true", "false"], ref o, static (o, v) =>
                    o with
                    {
                        AllowsAnonymous = v == "true",
                    }
                )
        ),
        new(
            "allow-anonymous-peers",
            "",
            "Open the peer port without certificates, and gossip without a key, to other hosts. Anybody who reaches "
                + "them can pretend to be a member, so close them with a firewall",
            o => o.AllowsAnonymousPeers ? "true" : "false",
            static (ref o, text) =>
                FlagValue.OneOf(text, ["true", "false"], ref o, static (o, v) =>
                    o with
                    {
                        AllowsAnonymousPeers = v == "true",
                    }
                )
        ),
        new(
            "require-protection",
            "",
            "Also refuse to start if other hosts can reach an address for clients that has no TLS",
            o => o.RequireProtection ? "true" : "false",
            static (ref o, text) =>
                FlagValue.OneOf(text, ["true", "false"], ref o, static (o, v) =>
                    o with
                    {
                        RequireProtection = v == "true",
                    }
                )
        ),
        .. TlsFlags.Clients,
        .. TlsFlags.Peers,
        .. TlsFlags.Common,
        new(
            "auth-token",
            "KIND",
            "Tokens after a sign-in: simple; or jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=5m",
            o => o.AuthToken,
            FlagValue.AuthToken
        ),
        new(
            "auth-token-ttl",
            "SECONDS",
            "How long a simple token lasts after its last use, in seconds",
            o => FlagValue.Show((long)o.AuthTokenTtl.TotalSeconds),
            static (ref o, text) =>
                FlagValue.Number(text, 1, 31_536_000, ref o, static (o, v) =>
                    o with
                    {
                        AuthTokenTtl = TimeSpan.FromSeconds(v),
                    }
                )
        ),
        new(
            "bcrypt-cost",
            "N",
            "The cost of hashing a password; each step doubles the time",
            o => FlagValue.Show(o.BcryptCost),
            static (ref o, text) =>
                FlagValue.Number(text, PasswordHashes.CostMin, PasswordHashes.CostMax, ref o, static (o, v) =>
                    o with
                    {
                        BcryptCost = (int)v,
                    }
                )
        ),
        .. OidcFlags.All,
        .. SecretsFlags.All,
        .. BackupFlags.All,
        new(
            "heartbeat-interval",
            "MS",
            "Time between a leader's heartbeats, in milliseconds",
            o => FlagValue.Show(o.HeartbeatInterval),
            static (ref o, text) =>
                FlagValue.Milliseconds(text, 10, 10_000, ref o, static (o, v) => o with { HeartbeatInterval = v })
        ),
        new(
            "election-timeout",
            "MS",
            "Time without a heartbeat after which a new leader is elected, in milliseconds",
            o => FlagValue.Show(o.ElectionTimeout),
            static (ref o, text) =>
                FlagValue.Milliseconds(text, 50, 50_000, ref o, static (o, v) => o with { ElectionTimeout = v })
        ),
        new(
            "snapshot-count",
            "N",
            "Log entries between two snapshots. 0: the default",
            o => FlagValue.Show(o.SnapshotCount),
            static (ref o, text) =>
                FlagValue.Number(text, 0, 100_000_000, ref o, static (o, v) =>
                    o with
                    {
                        SnapshotCount = v == 0 ? ServerOptions.DefaultSnapshotCount : v,
                    }
                )
        ),
        new(
            "snapshot-catchup-entries",
            "N",
            "Log entries kept for members that are behind, if memory allows; members further behind get a snapshot",
            o => FlagValue.Show(o.SnapshotCatchUpEntries),
            static (ref o, text) =>
                FlagValue.Number(text, 0, 10_000_000, ref o, static (o, v) =>
                    o with
                    {
                        SnapshotCatchUpEntries = (int)v,
                    }
                )
        ),
        new(
            "quota-backend-bytes",
            "BYTES",
            "The maximum bytes of keys, values and history; writes that would exceed it are refused. "
                + "Lower by default where there is little memory. 0: the default, -1: no limit",
            o => o.QuotaBackendBytes == long.MaxValue ? "-1" : FlagValue.Show(o.QuotaBackendBytes),
            static (ref o, text) =>
                FlagValue.Number(text, -1, 1L << 40, ref o, static (o, v) =>
                    o with
                    {
                        QuotaBackendBytes = v < 0 ? long.MaxValue : v,
                    }
                )
        ),
        new(
            "history-memory-bytes",
            "BYTES",
            "The memory for old versions of keys; older ones move to the disk. -1: keep all in memory",
            o => o.HistoryMemoryBytes == long.MaxValue ? "-1" : FlagValue.Show(o.HistoryMemoryBytes),
            static (ref o, text) =>
                FlagValue.Number(text, -1, 1L << 40, ref o, static (o, v) =>
                    o with
                    {
                        HistoryMemoryBytes = v < 0 ? long.MaxValue : v,
                    }
                )
        ),
        new(
            "auto-compaction-mode",
            "periodic|revision",
            "Whether --auto-compaction-retention is a time or a number of revisions",
            o => o.AutoCompactionMode,
            static (ref o, text) =>
                FlagValue.OneOf(text, [AutoCompaction.Periodic, AutoCompaction.Revision], ref o, static (o, v) =>
                    o with
                    {
                        AutoCompactionMode = v,
                    }
                )
        ),
        new(
            "auto-compaction-retention",
            "TIME|N",
            "How much history is kept: hours, a time such as 30m, or a number of revisions. 0 keeps all. "
                + "Default: --history-retention applies",
            o =>
                o is { AutoCompactionRetention: "0", HistoryRetention: not AutoCompaction.KeepAll }
                    ? ""
                    : o.AutoCompactionRetention,
            static (ref o, text) =>
                FlagValue.NotEmpty(text, ref o, static (o, v) => o with { AutoCompactionRetention = v })
        ),
        new(
            "history-retention",
            "TIME",
            "How much history is kept if --auto-compaction-retention is not set: a time such as 30m. 0 keeps all. "
                + "The default is for new clusters; upgraded or restored data keeps all until it nears the quota",
            o => o.HistoryRetention,
            static (ref o, text) =>
                FlagValue.NotEmpty(text, ref o, static (o, v) =>
                    o with
                    {
                        HistoryRetention = v,
                        IsHistoryRetentionGiven = true,
                    }
                )
        ),
        new(
            "config-keep-versions",
            "N",
            "Prune old releases every hour, and keep so many versions of each configuration. "
                + "Without this flag and --config-keep-days, all releases stay",
            o => FlagValue.Show(o.ConfigKeepVersions),
            static (ref o, text) =>
                FlagValue.Number(text, 0, 1_000_000, ref o, static (o, v) => o with { ConfigKeepVersions = (int)v })
        ),
        new(
            "config-keep-days",
            "N",
            "Prune old releases every hour, and keep the versions that were live within so many days",
            o => FlagValue.Show(o.ConfigKeepDays),
            static (ref o, text) =>
                FlagValue.Number(text, 0, 36_500, ref o, static (o, v) => o with { ConfigKeepDays = (int)v })
        ),
        new(
            "max-learners",
            "N",
            "The maximum number of members without a vote",
            o => FlagValue.Show(o.MaxLearners),
            static (ref o, text) =>
                FlagValue.Number(text, 0, 100, ref o, static (o, v) => o with { MaxLearners = (int)v })
        ),
        new(
            "max-request-bytes",
            "BYTES",
            "The largest write, at most 4194304",
            o => FlagValue.Show(o.MaxRequestBytes),
            static (ref o, text) =>
                FlagValue.Number(text, 1024, 4 << 20, ref o, static (o, v) => o with { MaxRequestBytes = (int)v })
        ),
        new(
            "max-txn-ops",
            "N",
            "The maximum number of operations in one branch of a transaction",
            o => FlagValue.Show(o.MaxTxnOps),
            static (ref o, text) =>
                FlagValue.Number(text, 1, 1_000_000, ref o, static (o, v) => o with { MaxTxnOps = (int)v })
        ),
        new(
            "max-connections",
            "N",
            "The maximum number of client connections at a time. 0: as many as file descriptors and memory allow",
            o => FlagValue.Show(o.MaxConnections),
            static (ref o, text) =>
                FlagValue.Number(text, 0, 10_000_000, ref o, static (o, v) => o with { MaxConnections = (int)v })
        ),
        new(
            "max-concurrent-streams",
            "N",
            "The maximum number of calls at a time on one connection; the watches in one stream count as one call. "
                + "0: no limit",
            o => FlagValue.Show(o.MaxConcurrentStreams),
            static (ref o, text) =>
                FlagValue.Number(text, 0, uint.MaxValue, ref o, static (o, v) =>
                    o with
                    {
                        MaxConcurrentStreams = v is 0 or > int.MaxValue ? int.MaxValue : (int)v,
                    }
                )
        ),
        new(
            "grpc-keepalive-interval",
            "MS",
            "Idle time after which a client is pinged, in milliseconds or as 2h. 0: never",
            o => FlagValue.Show(o.GrpcKeepaliveInterval),
            static (ref o, text) =>
                FlagValue.MillisecondsOrNone(text, 1000, int.MaxValue, ref o, static (o, v) =>
                    o with
                    {
                        GrpcKeepaliveInterval = v,
                    }
                )
        ),
        new(
            "grpc-keepalive-timeout",
            "MS",
            "How long a client may take to answer the ping, before its connection is closed",
            o => FlagValue.Show(o.GrpcKeepaliveTimeout),
            static (ref o, text) =>
                FlagValue.MillisecondsOrNone(text, 1000, int.MaxValue, ref o, static (o, v) =>
                    o with
                    {
                        GrpcKeepaliveTimeout = v,
                    }
                )
        ),
        new(
            "watch-progress-notify-interval",
            "MS",
            "Idle time after which a watch that asked for progress gets a notification, in milliseconds",
            o => FlagValue.Show(o.WatchProgressNotifyInterval),
            static (ref o, text) =>
                FlagValue.Milliseconds(text, 100, 86_400_000, ref o, static (o, v) =>
                    o with
                    {
                        WatchProgressNotifyInterval = v,
                    }
                )
        ),
        new(
            "registry-expiry-share",
            "PERCENT",
            "The share of a service's instances that may expire within 30 s; "
                + "the others are kept and marked as held. 100: no limit",
            o => FlagValue.Show(o.RegistryExpiryShare),
            static (ref o, text) =>
                FlagValue.Number(text, 1, 100, ref o, static (o, v) => o with { RegistryExpiryShare = (int)v })
        ),
        EtcdFlags.Ignored("registry-strict-environments", "", "discovery never crosses environments"),
        new(
            "rebalance-rate",
            "N",
            "How many client streams per second this member asks to reconnect, to even out the load after "
                + "another member has returned. 0: no rebalancing",
            o => FlagValue.Show(o.RebalanceRate),
            static (ref o, text) =>
                FlagValue.Number(text, 0, 100_000, ref o, static (o, v) => o with { RebalanceRate = (int)v })
        ),
        new(
            "check-private-targets",
            "NETWORK,…",
            "Private networks that health checks may reach, such as 10.0.0.0/8. Default: none",
            o => string.Join(',', o.CheckPrivateTargets),
            static (ref o, text) => FlagValue.Networks(text, ref o, static (o, v) => o with { CheckPrivateTargets = v })
        ),
        new(
            "check-redirect-hosts",
            "HOST,…",
            "Hosts that HTTP health checks may be redirected to, besides their own address",
            o => string.Join(',', o.CheckRedirectHosts),
            static (ref o, text) => FlagValue.Hosts(text, ref o, static (o, v) => o with { CheckRedirectHosts = v })
        ),
        .. StoreFlags.Mirrors,
        .. AuditFlags.All,
        .. GossipFlags.All,
        .. RedisFlags.All,
        .. CompatibleFlags.All,
        new(
            "listen-metrics-urls",
            "URL,…",
            "Additional addresses that serve only /metrics, /health, /livez and /readyz",
            o => FlagValue.Show(o.ListenMetricsUrls),
            static (ref o, text) =>
                FlagValue.ListenClearTextUrls(text, ref o, static (o, v) => o with { ListenMetricsUrls = v })
        ),
        new(
            "metrics",
            "basic|extensive",
            "extensive adds the duration of every gRPC call, by method",
            o => o.Metrics,
            static (ref o, text) =>
                FlagValue.OneOf(text, ["basic", ServerOptions.ExtensiveMetrics], ref o, static (o, v) =>
                    o with
                    {
                        Metrics = v,
                    }
                )
        ),
        new(
            "otlp-endpoint",
            "URL",
            "OpenTelemetry collector to send metrics, traces and messages to (http://HOST:4317); none if not set",
            o => o.OtlpEndpoint is { } url ? url.OriginalString : "",
            static (ref o, text) => FlagValue.Collector(text, ref o, static (o, v) => o with { OtlpEndpoint = v })
        )
        {
            SharedVariable = "OTEL_EXPORTER_OTLP_ENDPOINT",
        },
        new(
            "otlp-protocol",
            "grpc|http/protobuf",
            "The protocol of the collector",
            o => o.OtlpProtocol,
            static (ref o, text) =>
                FlagValue.OneOf(text, [ServerOptions.OtlpOverGrpc, ServerOptions.OtlpOverHttp], ref o, static (o, v) =>
                    o with
                    {
                        OtlpProtocol = v,
                    }
                )
        )
        {
            SharedVariable = "OTEL_EXPORTER_OTLP_PROTOCOL",
        },
        new(
            "log-level",
            "debug|info|warn|error|fatal",
            "The lowest level of messages to log",
            FlagValue.ShowLogLevel,
            FlagValue.SetLogLevel
        ),
        new(
            "log-format",
            "text|json",
            "Readable lines, or one JSON object per line",
            o => o.LogFormat == LogFormat.Json ? "json" : "text",
            static (ref o, text) =>
                FlagValue.OneOf(text, ["text", "json", "console"], ref o, static (o, v) =>
                    o with
                    {
                        LogFormat = v == "json" ? LogFormat.Json : LogFormat.Text,
                    }
                )
        ),
        new(
            "dev",
            "",
            "Run a trial server, with a demonstration application, and temporary data unless --data-dir is set",
            o => o.Dev ? "true" : "false",
            static (ref o, text) =>
                FlagValue.OneOf(text, ["true", "false"], ref o, static (o, v) => o with { Dev = v == "true" })
        ),
        new(
            "load",
            "DIR",
            "With --dev: serve this directory of configuration files, with temporary data, and print the address. "
                + "The port is a free one unless --listen-client-urls is set",
            o => o.Load,
            static (ref o, text) => FlagValue.NotEmpty(text, ref o, static (o, v) => o with { Load = v })
        ),
        .. EtcdFlags.All,
    ];

    private static string? CanaryPolicy(ref ServerOptions options, string text)
    {
        try
        {
            options = options with { InitialCanaryPolicy = ScopePattern.Parse(text, "pattern").ToString() };
            return null;
        }
        catch (ConfigException)
        {
            return $"'{text}' does not name applications and environments; write APP/ENV, such as */prod";
        }
    }

    private static string? Engine(string text, ref ServerOptions options)
    {
        var address = EngineAddress.Parse(text, out var problem);
        options = options with { Engine = address };
        return address is null ? problem : null;
    }
}

using System.Net.Security;
using Concord.Admission;
using Concord.Gossip;
using Microsoft.Extensions.Logging;

namespace Concord.Settings;

public enum LogFormat
{
    /// <summary>One readable line per message.</summary>
    Text,

    /// <summary>One JSON object per line, for log collectors.</summary>
    Json,
}

/// <summary>
/// Everything that can be set at start. The values here are the defaults. <c>ServerOptionsReader</c> reads the settings
/// from flags, environment and file, and checks them. So code that receives an instance need not check again.
/// </summary>
public sealed record ServerOptions
{
    /// <summary>The value of <see cref="Metrics"/> that also measures how long every gRPC call takes.</summary>
    public const string ExtensiveMetrics = "extensive";

    /// <summary>The scheme of addresses at which Redis clients speak TLS.</summary>
    public const string SecureRedisScheme = "rediss";

    public const string OtlpOverGrpc = "grpc";

    public const string OtlpOverHttp = "http/protobuf";

    public string Name { get; init; } = "default";

    /// <summary>
    /// The directory for the log, the snapshots and the identity. Empty means <c>NAME.concord</c> in the working
    /// directory.
    /// </summary>
    public string DataDir { get; init; } = "";

    public IReadOnlyList<Uri> ListenClientUrls { get; init; } = [new("http://localhost:2379")];

    /// <summary>The addresses that are advertised to clients; empty means the addresses that were bound.</summary>
    public IReadOnlyList<Uri> AdvertiseClientUrls { get; init; } = [];

    /// <summary>Origins of web pages that may use this server besides its own pages. "*" allows all.</summary>
    public IReadOnlyList<string> Cors { get; init; } = [];

    /// <summary>The proxies whose X-Forwarded-For and X-Forwarded-Proto are believed.</summary>
    public IReadOnlyList<System.Net.IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>
    /// The only host names that HTTP requests without TLS may use. "*" allows all. Empty allows the names that no
    /// foreign web page can have.
    /// </summary>
    public IReadOnlyList<string> HostWhitelist { get; init; } = [];

    /// <summary>Any port may serve other hosts that show no credentials.</summary>
    public bool AllowsAnonymous { get; init; }

    /// <summary>The peer port and gossip may be open to other hosts that show no credentials.</summary>
    public bool AllowsAnonymousPeers { get; init; }

    /// <summary>The addresses for clients that other hosts can reach must have TLS too.</summary>
    public bool RequireProtection { get; init; }

    public IReadOnlyList<Uri> ListenPeerUrls { get; init; } = [new("http://localhost:2380")];

    /// <summary>
    /// Other members can connect. The port stays closed if the server founds a cluster alone and has no setting for
    /// where to listen for others.
    /// </summary>
    public bool HasPeerPort { get; init; }

    public IReadOnlyList<Uri> InitialAdvertisePeerUrls { get; init; } = [new("http://localhost:2380")];

    /// <summary>The founding members; empty means this one alone.</summary>
    public IReadOnlyList<InitialMember> InitialCluster { get; init; } = [];

    public string InitialClusterState { get; init; } = "new";

    /// <summary>An empty data directory founds or joins the cluster, depending on the other servers.</summary>
    public bool BootstrapsAutomatically => InitialClusterState == "auto";

    /// <summary>With it, a new cluster begins with access control. Empty: without.</summary>
    public string InitialRootPasswordFile { get; init; } = "";

    /// <summary>The environments, as APP/ENV, for which a new cluster requires canaries. Empty: none.</summary>
    public string InitialCanaryPolicy { get; init; } = "";

    /// <summary>A new cluster without <see cref="InitialRootPasswordFile"/> gets a random password.</summary>
    public bool GeneratesRootPassword { get; init; }

    /// <summary>
    /// If this server founds a cluster, it creates root. Packages ask for a random password, so the operator's wish for
    /// an open server has priority over that.
    /// </summary>
    public bool FoundsWithRoot =>
        InitialClusterState != "existing"
        && (InitialRootPasswordFile.Length > 0 || (GeneratesRootPassword && !AllowsAnonymous && !Dev));

    public string InitialClusterToken { get; init; } = "concord-cluster";

    /// <summary>
    /// Make this member, with its present data, the only member of its cluster. This is the remedy when the majority is
    /// lost permanently.
    /// </summary>
    public bool ForceNewCluster { get; init; }

    /// <summary>The store that orders the changes of the cluster. Null if the servers do it.</summary>
    public Concord.Engines.EngineAddress? Engine { get; init; }

    /// <summary>The directories with the certificates for engines: <c>[HOST[:PORT]=]DIR,…</c>.</summary>
    public string EngineTls { get; init; } = "";

    public bool HasEngine => Engine is not null;

    /// <summary>Use the engine although a failover there can lose acknowledged writes.</summary>
    public bool AcceptsEngineFailover { get; init; }

    /// <summary>Use an engine although it does not persist its writes.</summary>
    public bool AcceptsVolatileEngine { get; init; }

    /// <summary>TLS for the client addresses that are https. The other addresses are served without TLS.</summary>
    public TlsOptions ClientTls { get; init; } = new();

    /// <summary>TLS between members. Either all peer connections use it, or none.</summary>
    public TlsOptions PeerTls { get; init; } = new();

    /// <summary>How many years a self-signed certificate is valid.</summary>
    public int SelfSignedCertValidity { get; init; } = 1;

    /// <summary>The cipher suites of TLS 1.2. Those of 1.3 cannot be chosen. Empty: what the system uses.</summary>
    public IReadOnlyList<TlsCipherSuite> CipherSuites { get; init; } = [];

    /// <summary>2 or 3, for TLS 1.2 or 1.3.</summary>
    public int TlsMinVersion { get; init; } = 2;

    /// <inheritdoc cref="TlsMinVersion"/>
    public int TlsMaxVersion { get; init; } = 3;

    /// <summary>Which tokens a sign-in gives: <c>simple</c>, or <c>jwt,…</c> with its keys.</summary>
    public string AuthToken { get; init; } = "simple";

    /// <summary>How long a simple token lasts after its last use.</summary>
    public TimeSpan AuthTokenTtl { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Each step doubles the time to check a password: 10 takes some fifty milliseconds.</summary>
    public int BcryptCost { get; init; } = 10;

    /// <summary>Sign-in to the console with an external identity provider.</summary>
    public OidcOptions Oidc { get; init; } = new();

    public SecretsOptions Secrets { get; init; } = new();

    public BackupOptions Backups { get; init; } = new();

    /// <summary>One tick of the replica. 100 ms is suitable for round trips of up to 100 ms.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Ten heartbeats, so that a few lost ones do not start an election.</summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(1000);

    /// <summary>Log entries between two snapshots. This limits the replay at start.</summary>
    public long SnapshotCount { get; init; } = DefaultSnapshotCount;

    public const long DefaultSnapshotCount = 10_000;

    /// <summary>Log entries kept before a snapshot, so that a member that is a little late needs no snapshot.</summary>
    public int SnapshotCatchUpEntries { get; init; } = 5000;

    /// <inheritdoc cref="Replica.ReplicaOptions.HistoryMemoryBytes"/>
    public long HistoryMemoryBytes { get; init; } = Replica.ReplicaOptions.UsualHistoryMemoryBytes;

    /// <summary>
    /// Size of the key space above which writes that grow it are refused. If the flag is not given, the reader of the
    /// flags limits it to what the memory allows. See <see cref="ResourceLimits.QuotaBytes"/>.
    /// </summary>
    public long QuotaBackendBytes { get; init; } = 8L << 30;

    /// <summary>The audit log is in memory and outside the quota, so its default must suit small servers.</summary>
    public long AuditRetentionBytes { get; init; } = 16 << 20;

    /// <summary>0 means no limit.</summary>
    public int AuditRetentionDays { get; init; }

    /// <summary>Audit entries are also written to the server's log.</summary>
    public bool LogsAudit { get; init; }

    /// <summary>The cluster writes nothing that the previous release cannot read.</summary>
    public bool DefersNewFeatures { get; init; }

    /// <summary>
    /// The number of members without a vote that may be added. Each takes the leader's bandwidth and does not count for
    /// a majority.
    /// </summary>
    public int MaxLearners { get; init; } = 1;

    /// <summary>What <see cref="AutoCompactionRetention"/> counts: "periodic" or "revision".</summary>
    public string AutoCompactionMode { get; init; } = AutoCompaction.Periodic;

    /// <summary>
    /// How much history is kept, see <see cref="AutoCompaction"/>. With "0", <see cref="HistoryRetention"/> applies.
    /// </summary>
    public string AutoCompactionRetention { get; init; } = "0";

    /// <summary>
    /// How long history is kept when <see cref="AutoCompactionRetention"/> is not set. "0" keeps it until somebody
    /// compacts. The default is long enough for a disconnected client to come back. It is short enough that a busy
    /// server can hold the history in memory.
    /// </summary>
    public string HistoryRetention { get; init; } = "5m";

    /// <summary>The operator has set <see cref="HistoryRetention"/>, so it applies to data of any origin.</summary>
    public bool IsHistoryRetentionGiven { get; init; }

    /// <summary>The retention rule keeps so many versions of each configuration. 0 sets no such condition.</summary>
    public int ConfigKeepVersions { get; init; }

    /// <summary>It also keeps the versions of so many days. Without either condition, nothing is pruned.</summary>
    public int ConfigKeepDays { get; init; }

    /// <summary>The largest command, in bytes of its log form. One write must not delay all others.</summary>
    public int MaxRequestBytes { get; init; } = 1_572_864;

    /// <summary>
    /// The largest message of a client. It has framing and other fields in addition to the data that it writes.
    /// </summary>
    public int MessageBytesMax => MaxRequestBytes + (512 << 10);

    public int MaxTxnOps { get; init; } = 128;

    /// <summary>After this idle time a watch that asked for it gets a progress notification.</summary>
    public TimeSpan WatchProgressNotifyInterval { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// The percentage of a service's instances that may become critical or be removed within 30 seconds because they do
    /// not respond. The default is a fifth, so one of five zones may fail at once. Eureka stops at 15 %.
    /// </summary>
    public int RegistryExpiryShare { get; init; } = 20;

    /// <summary>Streams a second that this member sends to others after one has returned. 0 switches it off.</summary>
    public int RebalanceRate { get; init; } = 250;

    /// <summary>The private networks that health checks may reach. Public addresses are always allowed.</summary>
    public IReadOnlyList<System.Net.IPNetwork> CheckPrivateTargets { get; init; } = [];

    /// <summary>Hosts that an HTTP check may be redirected to.</summary>
    public IReadOnlyList<string> CheckRedirectHosts { get; init; } = [];

    /// <summary>Hosts whose stores may hold mirrors. If it is empty, see <c>MirrorTargets</c>.</summary>
    public IReadOnlyList<string> MirrorTargets { get; init; } = [];

    /// <summary>Like <see cref="EngineTls"/>, for mirrors.</summary>
    public string MirrorTls { get; init; } = "";

    /// <summary>
    /// The address for gossip with other servers and with the agents of hosts. Null switches gossip off.
    /// </summary>
    public System.Net.IPEndPoint? GossipListen { get; init; }

    /// <summary>
    /// The gossip address for other members. Null: the listen address. Port 0: the port that is bound.
    /// </summary>
    public System.Net.IPEndPoint? GossipAdvertise { get; init; }

    /// <summary>Other gossip members to join. The members of the cluster find each other without this.</summary>
    public IReadOnlyList<Concord.Members.GossipSeed> GossipJoin { get; init; } = [];

    /// <summary>The keyring file for gossip; empty: nothing is encrypted.</summary>
    public string GossipKeyFile { get; init; } = "";

    public GossipProfile GossipProfile { get; init; }

    /// <summary>The zone of this member, for those who select by zone. Empty if it is not set.</summary>
    public string Zone { get; init; } = "";

    /// <summary>
    /// Where Redis clients read published configuration, as redis:// or rediss://. Empty means that there is no such
    /// port.
    /// </summary>
    public IReadOnlyList<Uri> ListenRedisUrls { get; init; } = [];

    /// <summary>The environment of a key that names none. "default" has the settings of all environments.</summary>
    public string RedisEnvironment { get; init; } = "default";

    /// <summary>The separator between the parts of a setting's name, for Redis clients.</summary>
    public string RedisSeparator { get; init; } = ":";

    public CompatibleOptions Compatible { get; init; } = new();

    /// <summary>Further addresses that serve metrics and health, and nothing else.</summary>
    public IReadOnlyList<Uri> ListenMetricsUrls { get; init; } = [];

    /// <summary>"basic" or <see cref="ExtensiveMetrics"/>.</summary>
    public string Metrics { get; init; } = "basic";

    /// <summary>The OpenTelemetry collector that metrics, traces and messages are sent to; null: none.</summary>
    public Uri? OtlpEndpoint { get; init; }

    /// <summary><see cref="OtlpOverGrpc"/> or <see cref="OtlpOverHttp"/>.</summary>
    public string OtlpProtocol { get; init; } = OtlpOverGrpc;

    public LogLevel LogLevel { get; init; } = LogLevel.Information;

    public LogFormat LogFormat { get; init; } = LogFormat.Text;

    /// <summary>
    /// The maximum number of client connections. 0 means as many as descriptors and memory allow, see
    /// <see cref="ResourceLimits.Connections"/>.
    /// </summary>
    public int MaxConnections { get; init; }

    /// <summary>The maximum number of concurrent calls on one connection. Further calls wait at the client.</summary>
    public int MaxConcurrentStreams { get; init; } = 1_000_000;

    /// <summary>After this time of silence, the server pings the client of a connection.</summary>
    public TimeSpan GrpcKeepaliveInterval { get; init; } = TimeSpan.FromHours(2);

    /// <summary>How long the client may take to answer the ping before the connection is closed.</summary>
    public TimeSpan GrpcKeepaliveTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Settings that were given and have no effect, each with the reason.</summary>
    public IReadOnlyList<string> WithoutEffect { get; init; } = [];

    /// <summary>
    /// A server to try things with: temporary data unless <see cref="DataDir"/> is set, and demonstration content.
    /// </summary>
    public bool Dev { get; init; }

    /// <summary>The directory that a <see cref="Dev"/> server serves instead of the demonstration, or empty.</summary>
    public string Load { get; init; } = "";
}

/// <summary>One entry of <c>--initial-cluster</c>.</summary>
public sealed record InitialMember(string Name, IReadOnlyList<Uri> PeerUrls);

using static Concord.Admission.Fairness;

namespace Concord.Admission;

// The work classes of the server, the agent and the gateway. Work that holds a permit may acquire another class of its
// section only if that is further down. Otherwise two requests could wait for each other.
public sealed partial record WorkClass
{
    private static readonly long Memory = ProcessLimits.MemoryBytes;
    private static readonly int Cores = Environment.ProcessorCount;

    /// <summary>For steps that can take a second. One processor stays free for short requests.</summary>
    private static readonly int SpareCores = Math.Max(1, Cores - 1);

    /// <summary>For work that may take 60 MB before any budget sees it.</summary>
    private static readonly int Large = ResourceLimits.Concurrency(Memory, bytesEach: 60 << 20);

    // Transports

    /// <summary>
    /// A connection waits here before its first byte is read. Those that start together share flushes.
    /// </summary>
    public static WorkClass NewConnection { get; } =
        Cpu("new_connection", 8 * Cores, Address) with
        {
            IsArrival = true,
        };

    /// <summary>A connection with much input yields here after each slice of it.</summary>
    public static WorkClass ConnectionInput { get; } = Cpu("connection_input", Math.Max(16, 4 * Cores), Address);

    /// <summary>The gateway's reads from instances resume here after a shortage, apart from new users.</summary>
    public static WorkClass InstanceInput { get; } = Cpu("instance_input", ConnectionInput.Concurrency, Target);

    /// <summary>Handshakes in progress. Each takes 256 KiB if its client announces the longest message.</summary>
    public static WorkClass TlsHandshake { get; } = Handshake("tls_handshake", bytesEach: 256 << 10);

    /// <summary>Those whose client sends more than 16 KiB. The longest chain takes 2.5 MiB when decoded.</summary>
    public static WorkClass LongTlsHandshake { get; } = Handshake("long_tls_handshake", bytesEach: 5 << 19);

    /// <summary>The TLS library checks each signature of a client's chain, even of an untrusted one.</summary>
    public static WorkClass ClientCertificate { get; } = Cpu("client_certificate", SpareCores, Address);

    /// <summary>The same for the chains of instances, in health checks and in the gateway.</summary>
    public static WorkClass TargetCertificate { get; } = Cpu("target_certificate", SpareCores, Target);

    /// <summary>Long or compressed requests.</summary>
    public static WorkClass Parsing { get; } = Cpu("parsing", Cores, Address);

    /// <summary>Large values as JSON.</summary>
    public static WorkClass LargeJson { get; } =
        Cpu("large_json", ResourceLimits.Concurrency(Memory, bytesEach: 15 << 20), Address);

    /// <summary>Anybody may ask for metrics, and their collection is not thread-safe.</summary>
    public static WorkClass Metrics { get; } = Cpu("metrics", 1, Address);

    /// <summary>At least two, so that one long page does not delay all others.</summary>
    public static WorkClass ConsolePage { get; } = Cpu("console_page", 1 + Large, User);

    /// <summary>Requests to an OpenID Connect provider. Anybody can begin a sign-in.</summary>
    public static WorkClass ProviderSignIn { get; } = new("provider_sign_in", 16, Address);

    // Configuration

    /// <summary>A release of up to 1 MB stays in memory while it waits for the other regions.</summary>
    public static WorkClass RegionRelease { get; } =
        new("region_release", (int)Math.Clamp(Memory >> 25, 1, 256), Target);

    /// <summary>Concurrent releases would only make each other plan again.</summary>
    public static WorkClass ConfigRelease { get; } = Config("config_release", 1, 30);

    /// <summary>A search reads every setting that its user may see.</summary>
    public static WorkClass ConfigSearch { get; } = Config("config_search", 1, 30);

    /// <summary>Edits hold their permit while they write, so a slow disk delays only other edits.</summary>
    public static WorkClass ConfigEdit { get; } = Config("config_edit", Large, 30);

    /// <summary>Clients give up after ten seconds, so a read that begins later would be wasted.</summary>
    public static WorkClass ConfigRead { get; } = Config("config_read", Large, 8);

    /// <summary>Large mirrors whose last attempt failed, because a silent store holds a permit for long.</summary>
    public static WorkClass MirrorRetry { get; } = new("mirror_retry", 1, Target);

    /// <summary>A large mirror has several copies of its view.</summary>
    public static WorkClass MirrorWrite { get; } = new("mirror_write", Large, Target);

    /// <summary>Cache misses of new subscribers and of Redis clients.</summary>
    public static WorkClass ConfigResolve { get; } = Config("config_resolve", Large, null) with { Fairness = Address };

    /// <summary>Followed views and mirrors after a release. They never wait behind new subscribers.</summary>
    public static WorkClass ConfigRefresh { get; } = ConfigResolve with { Name = "config_refresh" };

    /// <summary>Redis clients share the comparison of a release with its predecessor, so one works at a time.</summary>
    public static WorkClass RedisNotify { get; } = ConfigResolve with { Name = "redis_notify", Concurrency = 1 };

    // Key-value API. Writes hold their permit until they are applied, because all later writes wait for them.

    /// <summary>Transactions that only pass a range. The limit is high, so that many locks share a flush.</summary>
    public static WorkClass LockWrite { get; } = new("lock_write", 128, Address);

    /// <summary>Transactions that list a range. A write in progress may fill it after it was measured.</summary>
    public static WorkClass ListingWrite { get; } = new("listing_write", 32, Address);

    /// <summary>The same for transactions that may examine a key more than twice.</summary>
    public static WorkClass OverlappingWrite { get; } = new("overlapping_write", 2, Address);

    /// <summary>Work on more than 10,000 keys. Each list may take a twentieth of the memory.</summary>
    public static WorkClass LongRange { get; } = Cpu("long_range", Math.Min(Large, 4), Address);

    /// <summary>Work on 257 to 10,000 keys. It may read history from a slow disk, unlike other short work.</summary>
    public static WorkClass ShortRange { get; } = Cpu("short_range", Cores, Address);

    /// <summary>Puts that keep their value. The quota cannot see their size in advance.</summary>
    public static WorkClass KeptValueWrite { get; } = Command("kept_value_write", 4);

    /// <summary>A change of a role with thousands of users takes milliseconds to apply.</summary>
    public static WorkClass AuthChange { get; } = Command("auth_change", 16);

    // Registry

    /// <summary>Lists from more than 1,000 instances of one service. Its callers wait for no other lists.</summary>
    public static WorkClass ServiceList { get; } = Cpu("service_list", Large, Address);

    /// <summary>Lists from more than 1,000 instances of several services.</summary>
    public static WorkClass RegistryList { get; } = Cpu("registry_list", Large, Address);

    /// <summary>For each service. Its checks may all hang, and those of others must go on.</summary>
    public static WorkClass ServiceCheck { get; } = new("service_check", 96, Target);

    /// <summary>The checks of many services may hang at once, and quick ones must go on.</summary>
    public static WorkClass SlowCheck { get; } = new("slow_check", 112, Target);

    /// <summary>Each check needs a socket, a thread or a write. Some fail without ever waiting.</summary>
    public static WorkClass HealthCheck { get; } = Cpu("health_check", 128, Target);

    /// <summary>Checks whose targets send long certificates. Each can take 4 MB outside of the heap.</summary>
    public static WorkClass LongCheckHandshake { get; } = new("long_check_handshake", 4, Target);

    // Agent

    /// <summary>For each connection. A server works on an agent's calls in order, so other processes wait.</summary>
    public static WorkClass AgentCall { get; } =
        new("agent_call", 16, Target)
        {
            QueueTimeout = TimeSpan.FromSeconds(30),
            BusyMessage = "The call has waited too long for the earlier calls of this process. It has changed nothing.",
        };

    /// <summary>The same for streams that wait for a view. They delay no single read.</summary>
    public static WorkClass AgentSubscription { get; } = new("agent_subscription", 16, Connection);

    /// <summary>The first 64 KiB of a response arrive uncounted. They may take an eighth of the budget.</summary>
    public static WorkClass AgentRead(long budget) =>
        Cpu("agent_read", (int)Math.Clamp(budget / 8 / (64 << 10), 4, int.MaxValue), Connection);

    /// <summary>Saved responses that still wait for the disk.</summary>
    public static WorkClass AgentCacheParse { get; } = Cpu("agent_cache_parse", 1, Target);

    /// <summary>Each read of a saved response needs a thread.</summary>
    public static WorkClass AgentCacheRead { get; } = new("agent_cache_read", 2, Target);

    /// <summary>A very long file can take a second, and must delay no short one.</summary>
    public static WorkClass AgentCacheLongRead { get; } = new("agent_cache_long_read", 1, Target);

    /// <summary>
    /// Messages of the servers from 64 KiB to 1 MiB. Each holds its permit for several round trips, so with few permits
    /// and a distant server, the reads of a burst would miss their deadline.
    /// </summary>
    public static WorkClass AgentReceive(long budget) =>
        new("agent_receive", (int)Math.Clamp(budget / (32 << 20), 4, int.MaxValue), Connection);

    /// <summary>Longer messages. Parsing multiplies their size.</summary>
    public static WorkClass AgentLongReceive(long budget) =>
        new("agent_long_receive", (int)Math.Clamp(budget / (256 << 20), 1, int.MaxValue), Connection);

    /// <summary>Short messages of the servers. One change can reach thousands of streams.</summary>
    public static WorkClass AgentParse(long budget) =>
        Cpu("agent_parse", (int)Math.Clamp(budget / (32 << 20), 4, int.MaxValue), Connection);

    /// <summary>Encoding a long message for a process.</summary>
    public static WorkClass AgentEncode { get; } = Cpu("agent_encode", SpareCores, Connection);

    // Gateway

    /// <summary>Instance lists of up to 1 MiB that are being received. Each is copied once.</summary>
    public static WorkClass GatewayList(int budget) => new("gateway_list", Math.Max(1, budget / (2 << 20)), Target);

    /// <summary>The same up to 64 MiB. Usual services never wait for these.</summary>
    public static WorkClass GatewayLongList(int budget) =>
        new("gateway_long_list", Math.Max(1, budget / (64 << 20)), Target);

    // Any feature

    /// <summary>Steps of a few milliseconds. Thousands of them in the thread pool would delay all requests.</summary>
    public static WorkClass ShortWork { get; } = Cpu("short_work", Cores, Address);

    private static WorkClass Cpu(string name, int concurrency, Fairness fairness) =>
        new(name, concurrency, fairness) { IsCpuBound = true };

    private static WorkClass Handshake(string name, int bytesEach) =>
        new(name, (int)(ResourceLimits.HandshakeBytes(Memory) / bytesEach), Address) { KeepsHeadroom = true };

    /// <summary>Usual calls take milliseconds, and clients wait about twice the work limit for a response.</summary>
    private static WorkClass Config(string name, int concurrency, int? queueSeconds) =>
        Cpu(name, concurrency, User) with
        {
            QueueTimeout = queueSeconds * TimeSpan.FromSeconds(1),
            WorkLimit = TimeSpan.FromSeconds(5),
            BusyMessage = "Too many calls for configurations are waiting, so this server did not start this one.",
        };

    /// <summary>A command waits about as long for a permit as the store waits for a leader.</summary>
    private static WorkClass Command(string name, int concurrency) =>
        new(name, concurrency, User) { QueueTimeout = TimeSpan.FromSeconds(7) };
}

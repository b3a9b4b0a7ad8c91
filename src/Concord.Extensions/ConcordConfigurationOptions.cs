using Concord.Client;

namespace Concord.Extensions;

/// <summary>
/// Which configuration a service reads and how it starts. What is not set comes from the environment variable
/// CONCORD_ENDPOINTS, the connection string "concord" and the section "Concord", in this order, then from the host.
/// </summary>
public sealed class ConcordConfigurationOptions
{
    /// <summary>
    /// Setting this environment variable to true or 1 switches the source off: it stays empty and connects to nothing.
    /// </summary>
    internal const string DisabledVariable = "CONCORD_CONFIG_DISABLED";

    /// <summary>
    /// False switches Concord off for this process: it gets no configuration, registers nothing, takes part in no
    /// election and connects to nothing. It is for tests, and for work without a server. Default: Concord:Enabled, then
    /// true.
    /// </summary>
    public bool? Enabled { get; set; }

    /// <summary>
    /// Which values win if the service's own sources have the same keys. Default: Concord:Precedence, then
    /// <see cref="ConcordPrecedence.OverAll"/>. It applies to <c>builder.AddConcord()</c>. A source that is added to a
    /// configuration builder overrides the sources before it.
    /// </summary>
    public ConcordPrecedence? Precedence { get; set; }

    /// <summary>The servers' client addresses, as <see cref="ConcordEndpoints.Parse"/> reads them.</summary>
    public IList<string> Endpoints { get; } = [];

    /// <summary>Certificates, for endpoints that are https. What is not set comes from CONCORD_CACERT, CONCORD_CERT,
    /// CONCORD_KEY and CONCORD_INSECURE_SKIP_TLS_VERIFY, then from the section "Concord:Tls" with the keys of the same
    /// names as the properties.</summary>
    public ConcordTlsOptions? Tls { get; set; }

    /// <summary>
    /// The user, if the servers check access. Default: the environment variables CONCORD_USER and CONCORD_PASSWORD,
    /// then "User=…;Password=…" in the connection string, then Concord:User and Concord:Password.
    /// </summary>
    public ConcordCredentials? Credentials { get; set; }

    /// <summary>The application's name on the server. Default: the host's application name in lower case, with '-' for
    /// every other character that a server name may not hold; "Shop.Orders" becomes "shop-orders".</summary>
    public string? Application { get; set; }

    /// <summary>The environment's name on the server. Default: the host's environment in the same form, where
    /// Development is "dev", Production is "prod" and Staging is "staging".</summary>
    public string? Environment { get; set; }

    /// <summary>
    /// The names of the configurations to read. Later ones win. If there are none, it is the one named "application".
    /// </summary>
    public IList<string> Names { get; } = [];

    /// <summary>Labels of this instance, such as its zone or version. They decide which overlays it gets.</summary>
    public IDictionary<string, string> Labels { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>
    /// The service keeps its configuration as it was after this release of the server, whatever is published or rolled
    /// back later. A server without such a release refuses it. Default: Concord:Release, otherwise it follows the
    /// newest release.
    /// </summary>
    public long? Release { get; set; }

    /// <summary>
    /// The sections and keys to take, such as "Pricing" or "Logging:LogLevel". If there are none, everything is taken.
    /// They are named as on the server, before any prefix is changed.
    /// </summary>
    public IList<string> Sections { get; } = [];

    /// <summary>
    /// Changes each value before the service sees it, for instance to decrypt it. It gets the key as it is on the
    /// server, and the value. If it throws, the release is rejected, and the server gets the key and the exception's
    /// message.
    /// </summary>
    public Func<string, string?, string?>? MapValue { get; set; }

    /// <summary>
    /// A prefix, such as "Orders:", that is removed from every key that begins with it. The comparison ignores case.
    /// </summary>
    public string? TrimKeyPrefix { get; set; }

    /// <summary>A section that all keys are put under, after <see cref="TrimKeyPrefix"/> was removed.</summary>
    public string? KeyPrefix { get; set; }

    /// <summary>
    /// True: without a server and without a last known good file, the service starts with no settings, and gets them
    /// when a server appears. False: such a start fails.
    /// </summary>
    public bool Optional { get; set; }

    /// <summary>How long a start may wait for the server; default 10 s. With a last known good file or an optional
    /// source it waits no longer than one failed attempt at every endpoint. The default covers the election of a leader
    /// and a slow network.</summary>
    public TimeSpan? StartupBudget { get; set; }

    /// <summary>
    /// True: when a rollout with the strategy "restart" asks for it, the host stops gracefully with the exit code 75.
    /// Set it only if a supervisor starts the service again. Default: Concord:StopForRestart, then false.
    /// </summary>
    public bool StopForRestart { get; set; }

    /// <summary>
    /// The name by which a rollout recognizes this instance after a restart. Instances of one service on one host need
    /// different names. Default: Concord:Workload, then the name of the host.
    /// </summary>
    public string? Workload { get; set; }

    /// <summary>The secrets in Vault, the files and the variables that settings may refer to.</summary>
    public ConcordReferenceOptions References { get; } = new();

    /// <summary>The last known good file.</summary>
    public ConcordCacheOptions Cache { get; } = new();

    /// <summary>Adjusts how the servers are reached: timeouts, certificates, logging.</summary>
    public Func<ConcordClientOptions, ConcordClientOptions>? ConfigureClient { get; set; }
}

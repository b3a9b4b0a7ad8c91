namespace Concord.Server.CommandLine;

/// <summary>
/// Flags of etcd that this server does not need. If the effect of a flag does not matter, the server accepts the flag
/// and logs a warning. So unit files and manifests need no change. If the effect matters, the server refuses the flag
/// and says what to use instead.
/// </summary>
internal static class EtcdFlags
{
    private const string OneDirectory = "log and snapshots are both in --data-dir; put that on the fastest disk";
    private const string NoBackend =
        "there is no backend file whose transactions could be batched: "
        + "the key space is in memory, and the log is flushed per group of writes";
    private const string NoDiscovery =
        "this server does not ask a discovery service; name the members in --initial-cluster";
    private const string NoProxy =
        "there is no proxy mode; clients take several endpoints, and every member answers every call";
    private const string Logging =
        "messages go to the console; see --log-level and --log-format, and --otlp-endpoint for a collector";
    private const string AlwaysChecked = "members always compare their states regularly";

    private const string WithDiscovery = "it belongs to a discovery service, which this server does not ask";
    private const string WithProxy = "it belongs to the proxy mode, which does not exist here";
    private const string Tracing = "traces go to the collector in --otlp-endpoint";
    private const string AsServer = "a member presents --peer-cert-file to the others, also when it connects to them";

    private const string LeasesRenewed = "a new leader gives every lease its full time again, so none ends early";

    public static IReadOnlyList<ServerFlag> All { get; } =
    [
        Ignored("logger", "zap", Logging),
        Ignored("log-outputs", "OUTPUT,…", Logging),
        Ignored("log-output", "OUTPUT", Logging),
        Ignored("log-package-levels", "LEVELS", Logging),
        Ignored("log-rotation-config-json", "JSON", Logging),
        Ignored("enable-log-rotation", "", Logging),
        Ignored("debug", "", "write --log-level debug"),
        Ignored("max-wals", "N", "segments of the log are deleted when no snapshot and no member needs them"),
        Ignored("max-snapshots", "N", "two snapshots are kept, the newest and the one before"),
        Ignored("backend-batch-interval", "TIME", NoBackend),
        Ignored("backend-batch-limit", "N", NoBackend),
        Ignored("backend-bbolt-freelist-type", "TYPE", NoBackend),
        Ignored("experimental-backend-bbolt-freelist-type", "TYPE", NoBackend),
        Ignored("compaction-batch-limit", "N", "compaction runs in small steps between writes, as load allows"),
        Ignored(
            "experimental-compaction-batch-limit",
            "N",
            "compaction runs in small steps between writes, as load allows"
        ),
        Ignored("bootstrap-defrag-threshold-megabytes", "N", "there is nothing to defragment"),
        Ignored("corrupt-check-time", "TIME", AlwaysChecked),
        Ignored("experimental-corrupt-check-time", "TIME", AlwaysChecked),
        Ignored("experimental-initial-corrupt-check", "", AlwaysChecked),
        Ignored("experimental-compact-hash-check-enabled", "", AlwaysChecked),
        Ignored("experimental-enable-lease-checkpoint", "", LeasesRenewed),
        Ignored("experimental-enable-lease-checkpoint-persist", "", LeasesRenewed),
        Ignored("warning-apply-duration", "TIME", "applies over 100 ms are counted: etcd_server_slow_apply_total"),
        Ignored(
            "experimental-warning-apply-duration",
            "TIME",
            "applies over 100 ms are counted: etcd_server_slow_apply_total"
        ),
        Ignored("warning-unary-request-duration", "TIME", "--metrics extensive measures how long calls take"),
        Ignored("memory-mlock", "", "switch off swap on the host instead"),
        Ignored("experimental-memory-mlock", "", "switch off swap on the host instead"),
        Ignored("socket-reuse-port", "", "only one server can use a port"),
        Ignored("socket-reuse-address", "", "addresses are always reused"),
        Ignored("initial-election-tick-advance", "", "a member that starts alone always begins an election soon"),
        Ignored(
            "grpc-keepalive-min-time",
            "TIME",
            "clients may ping as often as they like; the web server limits the frames of a connection"
        ),
        Ignored("feature-gates", "GATE,…", "there are none"),
        Ignored("v2-deprecation", "STATE", "there is no v2 API"),
        Ignored("compact-hash-check-time", "TIME", AlwaysChecked),
        Ignored("experimental-compact-hash-check-time", "TIME", AlwaysChecked),
        Ignored("compaction-sleep-interval", "TIME", "compaction runs in small steps between writes, as load allows"),
        Ignored(
            "experimental-compaction-sleep-interval",
            "TIME",
            "compaction runs in small steps between writes, as load allows"
        ),
        Ignored("downgrade-check-time", "TIME", "members tell each other their versions when they connect"),
        Ignored(
            "experimental-downgrade-check-time",
            "TIME",
            "members tell each other their versions when they connect"
        ),
        Ignored("experimental-bootstrap-defrag-threshold-megabytes", "N", "there is nothing to defragment"),
        Ignored("experimental-stop-grpc-service-on-defrag", "", "there is nothing to defragment"),
        Ignored("experimental-txn-mode-write-with-shared-buffer", "", NoBackend),
        Ignored(
            "experimental-warning-unary-request-duration",
            "TIME",
            "--metrics extensive measures how long calls take"
        ),
        Ignored("unsafe-no-fsync", "", "a write is always on disk before it is acknowledged"),
        Ignored("raft-read-timeout", "TIME", "members notice a silent connection by their heartbeats"),
        Ignored("raft-write-timeout", "TIME", "members notice a silent connection by their heartbeats"),
        Ignored(
            "peer-skip-client-san-verification",
            "",
            "members are not refused for the address that they connect from; see --peer-cert-allowed-hostname"
        ),
        Ignored(
            "experimental-peer-skip-client-san-verification",
            "",
            "members are not refused for the address that they connect from; see --peer-cert-allowed-hostname"
        ),
        .. Prefixed("", ["enable-distributed-tracing"], "", Tracing),
        .. Prefixed("experimental-", ["enable-distributed-tracing"], "", Tracing),
        .. Prefixed(
            "distributed-tracing-",
            ["address", "service-name", "instance-id", "sampling-rate"],
            "VALUE",
            Tracing
        ),
        .. Prefixed(
            "experimental-distributed-tracing-",
            ["address", "service-name", "instance-id", "sampling-rate"],
            "VALUE",
            Tracing
        ),
        .. Prefixed(
            "discovery-",
            [
                "fallback",
                "proxy",
                "dial-timeout",
                "request-timeout",
                "keepalive-time",
                "keepalive-timeout",
                "cert",
                "key",
                "cacert",
                "user",
                "password",
            ],
            "VALUE",
            WithDiscovery
        ),
        .. Prefixed("discovery-", ["insecure-transport", "insecure-skip-tls-verify"], "", WithDiscovery),
        .. Prefixed(
            "proxy-",
            ["failure-wait", "refresh-interval", "dial-timeout", "write-timeout", "read-timeout"],
            "MS",
            WithProxy
        ),
        Renamed("experimental-watch-progress-notify-interval", "watch-progress-notify-interval"),
        Renamed("experimental-snapshot-catchup-entries", "snapshot-catchup-entries"),
        Renamed("experimental-snapshot-catch-up-entries", "snapshot-catchup-entries"),
        Fixed("enable-grpc-gateway", "true", "the API as JSON under /v3 is checked like every other call"),
        Fixed("experimental-enable-v2v3", "", "the v2 API does not exist here; clients of it need etcd 3.5 or older"),
        Fixed("pre-vote", "true", "a member that was cut off would force a healthy leader to step down"),
        Fixed("strict-reconfig-check", "true", "a change of members that would lose the quorum is always refused"),
        Fixed("enable-v2", "false", "the v2 API does not exist here; clients of it need etcd 3.5 or older"),
        Fixed(
            "enable-pprof",
            "false",
            "profile with dotnet-trace and dotnet-counters, which need no flag; metrics are at /metrics"
        ),
        Refused("wal-dir", "DIRECTORY", OneDirectory),
        Refused("discovery", "URL", NoDiscovery),
        Refused("discovery-srv", "DOMAIN", NoDiscovery),
        Refused("discovery-srv-name", "NAME", NoDiscovery),
        Refused("discovery-endpoints", "URL,…", NoDiscovery),
        Refused("discovery-token", "TOKEN", NoDiscovery),
        Refused("proxy", "MODE", NoProxy, "off"),
        Refused("peer-client-cert-file", "FILE", AsServer),
        Refused("peer-client-key-file", "FILE", AsServer),
        Refused(
            "client-cert-file",
            "FILE",
            "a member presents --peer-cert-file to the others, and makes no client connections"
        ),
        Refused(
            "client-key-file",
            "FILE",
            "a member presents --peer-cert-file to the others, and makes no client connections"
        ),
        Refused("listen-client-http-urls", "URL,…", "gRPC and HTTP share the addresses of --listen-client-urls"),
    ];

    public static ServerFlag Ignored(string name, string hint, string reason) =>
        new(
            name,
            hint,
            "",
            static _ => "",
            (ref options, _) =>
            {
                options = options with
                {
                    WithoutEffect = [.. options.WithoutEffect, $"--{name} has no effect: {reason}"],
                };
                return null;
            }
        )
        {
            IsHidden = true,
        };

    private static IEnumerable<ServerFlag> Prefixed(string prefix, string[] names, string hint, string reason) =>
        names.Select(name => Ignored(prefix + name, hint, reason));

    /// <summary>
    /// This server always behaves as if the flag had a certain value. With another value, there is a warning. The
    /// sample file of etcd has some of these flags.
    /// </summary>
    private static ServerFlag Fixed(string name, string value, string reason) =>
        new(
            name,
            "",
            "",
            static _ => "",
            (ref options, text) =>
            {
                if (!text.Equals(value, StringComparison.OrdinalIgnoreCase))
                {
                    options = options with
                    {
                        WithoutEffect =
                        [
                            .. options.WithoutEffect,
                            $"--{name}={text} has no "
                                + $"effect{(value.Length > 0 ? $", it is always {value}" : "")}: {reason}",
                        ],
                    };
                }

                return null;
            }
        )
        {
            IsHidden = true,
        };

    /// <summary>An old or a future name of a flag.</summary>
    private static ServerFlag Renamed(string name, string present) =>
        new(
            name,
            "VALUE",
            "",
            static _ => "",
            (ref options, text) => ServerFlags.All.First(flag => flag.Name == present).Set(ref options, text)
        )
        {
            IsHidden = true,
        };

    /// <param name="harmless">The value that has no effect.</param>
    private static ServerFlag Refused(string name, string hint, string remedy, string harmless = "") =>
        new(
            name,
            hint,
            "",
            static _ => "",
            (ref _, text) => text.Length == 0 || text == harmless ? null : $"there is no such setting: {remedy}"
        )
        {
            IsHidden = true,
        };
}

using System.Text.Json.Serialization;
using Concord.Checks;

namespace Concord.Registry.Model;

public enum HealthCheckKind
{
    Http = 1,
    Tcp = 2,
    Grpc = 3,
    Ttl = 4,
}

/// <summary>How the health of a persistent instance is checked.</summary>
/// <param name="Target">An absolute URL, or host:port for TCP. It was resolved from the endpoints at the registration.
/// Empty for TTL.</param>
/// <param name="GrpcService">The service name in the requests to the gRPC health service.</param>
/// <param name="TtlSeconds">For TTL: the longest time between two renewals.</param>
public sealed record HealthCheck(
    HealthCheckKind Kind,
    string Target,
    string GrpcService,
    int TtlSeconds,
    int IntervalMs,
    int TimeoutMs,
    int SuccessesBeforePassing,
    int FailuresBeforeCritical
)
{
    /// <summary>
    /// The settings for the program that runs the checks. Null for TTL, where the instance itself reports its health.
    /// </summary>
    [JsonIgnore]
    public CheckSpec? Spec =>
        Kind == HealthCheckKind.Ttl
            ? null
            : new(
                (CheckKind)Kind,
                Target,
                GrpcService,
                IntervalMs,
                TimeoutMs,
                SuccessesBeforePassing,
                FailuresBeforeCritical
            );

    public static HealthCheck From(
        HealthCheckKind kind,
        string target,
        string path,
        string grpcService,
        int ttlSeconds,
        int intervalMs,
        int timeoutMs,
        int successes,
        int failures,
        IReadOnlyList<InstanceEndpoint> endpoints,
        string field
    )
    {
        var resolved = kind == HealthCheckKind.Ttl ? "" : TargetOf(kind, target, path, endpoints, field);
        if (kind == HealthCheckKind.Ttl && ttlSeconds == 0)
        {
            throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                "The time between renewals is missing.",
                $"{field}.ttl.seconds",
                $"Give {RegistryLimits.TtlSecondsMin} to {RegistryLimits.TtlSecondsMax} seconds."
            );
        }

        return new(
            kind,
            resolved,
            RegistryNames.Text(grpcService, RegistryLimits.HostCharacters, $"{field}.grpc.service"),
            RegistryNames.Number(
                ttlSeconds,
                RegistryLimits.TtlSecondsMin,
                RegistryLimits.TtlSecondsMax,
                0,
                $"{field}.ttl.seconds"
            ),
            RegistryNames.Number(
                intervalMs,
                RegistryLimits.CheckIntervalMsMin,
                RegistryLimits.CheckIntervalMsMax,
                RegistryLimits.CheckIntervalMsDefault,
                $"{field}.interval_ms"
            ),
            RegistryNames.Number(
                timeoutMs,
                RegistryLimits.CheckTimeoutMsMin,
                RegistryLimits.CheckTimeoutMsMax,
                RegistryLimits.CheckTimeoutMsDefault,
                $"{field}.timeout_ms"
            ),
            RegistryNames.Number(
                successes,
                1,
                RegistryLimits.ThresholdMax,
                RegistryLimits.SuccessesBeforePassingDefault,
                $"{field}.successes_before_passing"
            ),
            RegistryNames.Number(
                failures,
                1,
                RegistryLimits.ThresholdMax,
                RegistryLimits.FailuresBeforeCriticalDefault,
                $"{field}.failures_before_critical"
            )
        );
    }

    private static string TargetOf(
        HealthCheckKind kind,
        string target,
        string path,
        IReadOnlyList<InstanceEndpoint> endpoints,
        string field
    )
    {
        var word = kind switch
        {
            HealthCheckKind.Http => "http.url",
            HealthCheckKind.Grpc => "grpc.url",
            _ => "tcp.address",
        };
        if (target.Length > RegistryLimits.UrlCharacters)
        {
            throw new RegistryException(
                RegistryErrorCode.TooLarge,
                $"The target of the check has {target.Length} characters; "
                    + $"at most {RegistryLimits.UrlCharacters} are allowed.",
                $"{field}.{word}",
                "Shorten it."
            );
        }

        if (kind == HealthCheckKind.Tcp)
        {
            var address = target.Length > 0 ? target : First(endpoints, static _ => true, field).Authority;
            return
                Uri.TryCreate($"tcp://{address}", UriKind.Absolute, out var parsed)
                && parsed is { Port: > 0, PathAndQuery: "/" or "", UserInfo: "" }
                ? address
                : throw new RegistryException(
                    RegistryErrorCode.InvalidRequest,
                    $"{Quoted(target)} is not an address to connect to.",
                    $"{field}.{word}",
                    "Write it as host:port."
                );
        }

        var text = target;
        if (text.Length == 0)
        {
            RequireShort(path, field);
            var endpoint = First(
                endpoints,
                kind == HealthCheckKind.Http ? static one => one.Scheme is "http" or "https" : static _ => true,
                field
            );
            text =
                $"{(endpoint.Scheme is "https" or "grpcs" ? "https" : "http")}://"
                + $"{endpoint.Authority}{(path.Length == 0 || path[0] == '/' ? path : "/" + path)}";
        }

        return
            Uri.TryCreate(text, UriKind.Absolute, out var url)
            && url.Scheme is "http" or "https"
            && url.UserInfo.Length == 0
            ? RequireShort(url.AbsoluteUri, field)
            : throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                $"{Quoted(text)} is not a valid URL for a check.",
                $"{field}.{word}",
                "Write it as http://host:port/path, without a user."
            );
    }

    /// <summary>What comes before an @ may be a password, and errors get into logs.</summary>
    private static string Quoted(string target) =>
        target.LastIndexOf('@') is >= 0 and var at ? $"'***{target[at..]}'" : $"'{target}'";

    private static string RequireShort(string url, string field) =>
        url.Length <= RegistryLimits.EscapedUrlCharacters
            ? url
            : throw new RegistryException(
                RegistryErrorCode.TooLarge,
                $"The URL of the check has more than {RegistryLimits.EscapedUrlCharacters} characters.",
                $"{field}.http.path",
                "Shorten the path."
            );

    private static InstanceEndpoint First(
        IReadOnlyList<InstanceEndpoint> endpoints,
        Func<InstanceEndpoint, bool> fits,
        string field
    ) =>
        endpoints.FirstOrDefault(fits)
        ?? throw new RegistryException(
            RegistryErrorCode.InvalidRequest,
            "The check names no target, and no endpoint fits.",
            field,
            "Give the check its URL or address, or the instance an endpoint."
        );
}

using System.Text.Json.Serialization;
using Concord.Registry.Model;

namespace Concord.Api.Compatible.Consul;

/// <summary>A check, within the registration of a service or by itself. Any field may be missing or null.</summary>
internal sealed record CheckDefinition(
    string? CheckID = null,
    string? ID = null,
    string? Name = null,
    string? Notes = null,
    string? ServiceID = null,
    [property: JsonPropertyName("service_id")] string? ServiceIdAlias = null,
    string? Status = null,
    string? TTL = null,
    string? HTTP = null,
    string? TCP = null,
    string? GRPC = null,
    bool? GRPCUseTLS = null,
    bool? TLSSkipVerify = null,
    string? AliasService = null,
    string? Method = null,
    Dictionary<string, string?[]?>? Header = null,
    string? Body = null,
    string? Interval = null,
    string? Timeout = null,
    string? DeregisterCriticalServiceAfter = null,
    int? SuccessBeforePassing = null,
    int? FailuresBeforeCritical = null
)
{
    /// <summary>With Consul's ten seconds, each check would share the few permits for slow ones.</summary>
    private const int TimeoutMsDefault = 5_000;

    /// <summary>As in Consul.</summary>
    private const int RemoveAfterSecondsMin = 60;

    /// <summary>Some clients send an empty object for no check. All kinds of checks have one of these fields.</summary>
    public bool IsGiven() => $"{TTL}{HTTP}{TCP}{GRPC}{Interval}{AliasService}".Length > 0;

    /// <summary>For a check that is registered by itself. Returns the id of its service too.</summary>
    public (string ServiceId, ConsulCheck Check) ToSeparateCheck()
    {
        if (string.IsNullOrEmpty(Name))
        {
            throw AdapterErrors.Invalid("Missing check name.", nameof(Name), "Give the check a name.");
        }

        var serviceId = Given(ServiceID)
            ?? Given(ServiceIdAlias)
            ?? throw AdapterErrors.Invalid(
                "Concord has no checks of a whole node.",
                nameof(ServiceID),
                "Give the check the ServiceID of a registered service."
            );
        return (serviceId, ToCheck(Given(ID) ?? Name, isSeparate: true));
    }

    public ConsulCheck ToCheck(string defaultId, bool isSeparate = false)
    {
        var (url, authorization) = CheckAddress.WithoutUser(HTTP ?? "");
        var (label, check) = (
            new CheckLabel(Given(CheckID) ?? defaultId, Given(Name), Given(Notes), isSeparate),
            ToHealthCheck(url)
        );
        var request = check.Kind == HealthCheckKind.Http ? ToRequest(authorization) : null;
        if (TLSSkipVerify == true && check.Kind is HealthCheckKind.Http or HealthCheckKind.Grpc)
        {
            request = (request ?? new("GET", [], "")) with { TrustsAnyCertificate = true };
        }

        var state = Status is null or "" or "critical" ? InstanceState.Starting : ConsulInstance.StateOf(Status);
        return new(
            label,
            new(ForeignIdentity.IdOf(label.ID), check, state, "") { RemoveAfterSeconds = RemoveAfterSeconds() },
            request
        );
    }

    private static string? Given(string? text) => string.IsNullOrEmpty(text) ? null : text;

    private int RemoveAfterSeconds() =>
        ConsulQuery.Duration(DeregisterCriticalServiceAfter, nameof(DeregisterCriticalServiceAfter)) is { } time
            ? Math.Max(RemoveAfterSecondsMin, (int)time.TotalSeconds)
            : 0;

    /// <summary>Null for a plain GET.</summary>
    private CheckRequest? ToRequest(string? authorization)
    {
        var method = Given(Method)?.ToUpperInvariant() ?? "GET";
        List<KeyValuePair<string, string>> headers =
        [
            .. from header in Header ?? []
            from value in header.Value?.OfType<string>() ?? []
            select KeyValuePair.Create(header.Key, value),
        ];

        // As in Consul, a header wins over the user in the URL.
        if (
            authorization is not null
            && !headers.Exists(static one => one.Key.Equals("Authorization", StringComparison.OrdinalIgnoreCase))
        )
        {
            headers.Add(new("Authorization", authorization));
        }

        return method == "GET" && headers.Count == 0 ? null : CheckRequest.From(method, headers, Body ?? "", "Check");
    }

    private HealthCheck ToHealthCheck(string url)
    {
        var ttl = ConsulQuery.Duration(TTL, nameof(TTL));
        var grpc = (GRPC ?? "").Split('/', 2);
        var (kind, target) = this switch
        {
            { HTTP.Length: > 0 } => (HealthCheckKind.Http, url),
            { TCP.Length: > 0 } => (HealthCheckKind.Tcp, TCP),
            { GRPC.Length: > 0 } => (HealthCheckKind.Grpc, $"{(GRPCUseTLS == true ? "https" : "http")}://{grpc[0]}"),
            _ when ttl is not null => (HealthCheckKind.Ttl, ""),
            _ => throw AdapterErrors.Invalid(
                "Concord does not run this kind of check.",
                "Check",
                "Use HTTP, TCP, GRPC or TTL."
            ),
        };
        return HealthCheck.From(
            kind,
            target,
            "",
            grpc.ElementAtOrDefault(1) ?? "",
            ttl is null ? 0 : Math.Max(RegistryLimits.TtlSecondsMin, (int)Math.Ceiling(ttl.Value.TotalSeconds)),
            Milliseconds(Interval, nameof(Interval), RegistryLimits.CheckIntervalMsMin) ?? 0,
            Milliseconds(Timeout, nameof(Timeout), RegistryLimits.CheckTimeoutMsMin) ?? TimeoutMsDefault,
            Math.Max(1, SuccessBeforePassing ?? 0),
            Math.Max(1, FailuresBeforeCritical ?? 0),
            [],
            "Check"
        );
    }

    private static int? Milliseconds(string? text, string field, int min) =>
        ConsulQuery.Duration(text, field) is { } time ? Math.Max(min, (int)time.TotalMilliseconds) : null;
}

using System.ComponentModel;
using System.Globalization;
using System.Text.Json.Serialization;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Registry.Model;
using Concord.Registry.Views;

namespace Concord.Api.Native.Registry.Rest;

internal sealed record EndpointBody(string Scheme, string Host, int Port, string? Name = null);

internal sealed record CheckBody(
    [property: Description("http, tcp, grpc or ttl.")] string Kind,
    [property: Description("A URL, or host:port for tcp. Without it, the endpoint of the instance is checked.")]
        string? Target = null,
    [property: Description("For http: the path at the endpoint of the instance.")] string? Path = null,
    [property: Description("For grpc: the service whose health is asked for.")] string? GrpcService = null,
    [property: Description("For ttl: the longest time between two renewals, in seconds.")] int TtlSeconds = 0,
    int IntervalMs = 0,
    int TimeoutMs = 0,
    int SuccessesBeforePassing = 0,
    int FailuresBeforeCritical = 0
)
{
    public static CheckBody? Of(HealthCheck? check) =>
        check is null
            ? null
            : new(
                check.Kind.ToString().ToLowerInvariant(),
                check.Target.Length == 0 ? null : check.Target,
                null,
                check.GrpcService.Length == 0 ? null : check.GrpcService,
                check.TtlSeconds,
                check.IntervalMs,
                check.TimeoutMs,
                check.SuccessesBeforePassing,
                check.FailuresBeforeCritical
            );

    public HealthCheck ToModel(IReadOnlyList<InstanceEndpoint> endpoints) =>
        HealthCheck.From(
            Kind switch
            {
                "http" => HealthCheckKind.Http,
                "tcp" => HealthCheckKind.Tcp,
                "grpc" => HealthCheckKind.Grpc,
                "ttl" => HealthCheckKind.Ttl,
                _ => throw new RegistryException(
                    RegistryErrorCode.InvalidRequest,
                    "The check does not say what to check.",
                    "check.kind",
                    "Use http, tcp, grpc or ttl."
                ),
            },
            Target ?? "",
            Path ?? "",
            GrpcService ?? "",
            TtlSeconds,
            IntervalMs,
            TimeoutMs,
            SuccessesBeforePassing,
            FailuresBeforeCritical,
            endpoints,
            "check"
        );
}

[Description("What is registered under the service and id of the path.")]
internal sealed record RegistrationBody(
    IReadOnlyList<EndpointBody>? Endpoints = null,
    [property: Description("Such as prod. Without it, the instance serves the callers of all environments.")]
        string? Environment = null,
    string? Zone = null,
    string? Region = null,
    string? Version = null,
    int? Weight = null,
    IReadOnlyList<string>? Tags = null,
    IReadOnlyDictionary<string, string>? Metadata = null,
    string? State = null,
    string? Reason = null,
    bool Persistent = false,
    CheckBody? Check = null,
    [property: Description("How long an instance that is not persistent lasts without a renewal, in seconds.")]
        int TtlSeconds = 0,
    [property: Description(
        "To take over an instance that was registered before: the generation from that registration's answer."
    )]
        long Generation = 0
);

internal sealed record RegisteredBody(
    long Generation,
    long Revision,
    [property: Description(
        "The next renewal must arrive within this time, in seconds. 0 means that no renewal is needed."
    )]
        int TtlSeconds
);

internal sealed record RenewedBody(int TtlSeconds);

internal sealed record StateBody(string State, string? Reason = null, long Generation = 0);

internal sealed record DrainBody(string? Reason = null);

internal sealed record DrainedBody(bool Changed, string State, string? Warning);

internal sealed record MaintenanceBody(string? Reason = null, string? Author = null);

internal sealed record ServiceSettingsBody(
    [property: Description(
        "If fewer instances than this percentage are healthy, callers who ask for healthy ones get all of them."
    )]
        int PanicPercent
);

internal sealed record ChangedBody(
    [property: Description("False if nothing had to be changed.")] bool Changed,
    long Revision
);

internal sealed record ServiceInstanceBody(
    string Service,
    string Id,
    long Generation,
    IReadOnlyList<EndpointBody> Endpoints,
    string? Zone,
    string? Region,
    string? Version,
    int Weight,
    IReadOnlyList<string> Tags,
    IReadOnlyDictionary<string, string> Metadata,
    string State,
    string? Reason,
    bool Persistent,
    CheckBody? Check,
    long Revision,
    DateTimeOffset Registered,
    DateTimeOffset StateSince,
    bool Held,
    string? Node,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Environment = null
)
{
    public static ServiceInstanceBody Of(RegistryInstance one) =>
        new(
            one.Service,
            one.Id,
            one.Record.Generation,
            [
                .. one.Record.Endpoints.Select(static endpoint => new EndpointBody(
                    endpoint.Scheme,
                    endpoint.Host,
                    endpoint.Port,
                    endpoint.Name
                )),
            ],
            NullIfEmpty(one.Record.Zone),
            NullIfEmpty(one.Record.Region),
            NullIfEmpty(one.Record.Version),
            one.Record.Weight,
            one.Record.Tags,
            one.Record.Metadata,
            one.State.Word(),
            NullIfEmpty(one.Reason),
            one.Record.Persistent,
            CheckBody.Of(one.Record.FirstCheck),
            one.Revision,
            DateTimeOffset.FromUnixTimeMilliseconds(one.Record.RegisteredUnixMs),
            DateTimeOffset.FromUnixTimeMilliseconds(one.Record.StateSinceUnixMs),
            one.IsHeld,
            one.Record.Node,
            one.Record.Environment
        );

    private static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;
}

internal sealed record ServiceBody(
    string Name,
    int Total,
    int Healthy,
    [property: Description("The number of instances that are kept although they do not respond.")] int Held,
    [property: Description(
        "True if too few instances are healthy. Callers who ask for healthy ones then get the critical ones too."
    )]
        bool Panic,
    int PanicPercent,
    IReadOnlyList<string> Tags,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<string>? Environments = null
)
{
    public static ServiceBody Of(ServiceView view) =>
        new(
            view.Name,
            view.Total,
            view.Healthy,
            view.Held,
            view.IsPanic,
            view.PanicPercent,
            view.Tags,
            view.Environments.Count > 0 ? view.Environments : null
        );
}

internal sealed record ServiceList(
    IReadOnlyList<ServiceBody> Services,
    long Revision,
    [property: Description("Pass it as 'after' to get the next page. The last page does not have it.")]
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        string? Next
);

internal sealed record ServiceInstancesBody(
    IEnumerable<ServiceInstanceBody> Instances,
    IReadOnlyList<ServiceBody> Services,
    [property: Description("Pass it as 'since' to wait for the next change.")] long Revision,
    [property: Description(
        "Identifies the content of this answer. "
            + "Pass it as 'view' together with 'since': the server then notices if its store was replaced."
    )]
        string View,
    [property: Description("Pass it as 'after' to get the next page. The last page does not have it.")]
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        string? Next
)
{
    /// <summary>The instances are converted while they are written, because all long polls answer at once.</summary>
    public static ServiceInstancesBody Of(ResolvedInstances found, long revision, string next) =>
        new(
            found.Instances.Select(ServiceInstanceBody.Of),
            [.. found.Services.Select(ServiceBody.Of)],
            revision,
            found.Fingerprint.ToString("x16", CultureInfo.InvariantCulture),
            next.Length == 0 ? null : next
        );
}

[Description("One group of Prometheus' HTTP service discovery.")]
internal sealed record PrometheusTargets(IReadOnlyList<string> Targets, IReadOnlyDictionary<string, string> Labels);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(RegistrationBody))]
[JsonSerializable(typeof(RegisteredBody))]
[JsonSerializable(typeof(RenewedBody))]
[JsonSerializable(typeof(StateBody))]
[JsonSerializable(typeof(DrainBody))]
[JsonSerializable(typeof(DrainedBody))]
[JsonSerializable(typeof(MaintenanceBody))]
[JsonSerializable(typeof(ServiceSettingsBody))]
[JsonSerializable(typeof(ChangedBody))]
[JsonSerializable(typeof(ServiceInstanceBody))]
[JsonSerializable(typeof(ServiceList))]
[JsonSerializable(typeof(ServiceInstancesBody))]
[JsonSerializable(typeof(IEnumerable<PrometheusTargets>))]
[JsonSerializable(typeof(long?))]
[JsonSerializable(typeof(bool?))]
[JsonSerializable(typeof(string[]))]
internal sealed partial class RegistryRestJson : JsonSerializerContext;

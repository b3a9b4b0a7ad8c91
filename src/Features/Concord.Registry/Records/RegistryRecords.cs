using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Concord.Registry.Model;

namespace Concord.Registry.Records;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault
)]
[JsonSerializable(typeof(InstanceRecord))]
[JsonSerializable(typeof(MaintenanceRecord))]
[JsonSerializable(typeof(ServiceRecord))]
[JsonSerializable(typeof(IReadOnlyDictionary<string, CheckRequest>), TypeInfoPropertyName = "CheckRequests")]
internal sealed partial class RegistryRecordsJson : JsonSerializerContext;

internal static class RegistryRecords
{
    /// <summary>More than the longest reason and author take, even if each character is escaped.</summary>
    private const int MaintenanceBytesMax = 16 << 10;

    private static readonly long UnixMsMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>Writes no escapes for HTML, because the store is not a web page.</summary>
    private static readonly RegistryRecordsJson Json = new(
        new JsonSerializerOptions(RegistryRecordsJson.Default.Options)
        {
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        }
    );

    public static byte[] Encode(InstanceRecord instance) =>
        JsonSerializer.SerializeToUtf8Bytes(instance, Json.InstanceRecord);

    public static byte[] Encode(MaintenanceRecord maintenance) =>
        JsonSerializer.SerializeToUtf8Bytes(maintenance, Json.MaintenanceRecord);

    public static byte[] Encode(ServiceRecord service) =>
        JsonSerializer.SerializeToUtf8Bytes(service, Json.ServiceRecord);

    public static byte[] Encode(IReadOnlyDictionary<string, CheckRequest> requests) =>
        JsonSerializer.SerializeToUtf8Bytes(requests, Json.CheckRequests);

    /// <summary>Null unless the value has only requests that a registration would have accepted.</summary>
    public static IReadOnlyDictionary<string, CheckRequest>? DecodeRequests(ReadOnlySpan<byte> value) =>
        value.Length <= RegistryLimits.CheckRequestsBytes
        && Read(value, Json.CheckRequests) is { } requests
        && requests.Values.All(static one => one?.IsValid() == true)
            ? requests
            : null;

    /// <summary>
    /// Null if the value is not a record of an instance. Anybody who may write the keys can store any value, and one
    /// invalid record must not hide the others.
    /// </summary>
    public static InstanceRecord? DecodeInstance(ReadOnlySpan<byte> value) =>
        Read(value, Json.InstanceRecord) is { } record && IsWhole(record) ? WithinLimits(record) : null;

    /// <summary>The reason for the maintenance. An unreadable or too long record still means maintenance.</summary>
    public static MaintenanceRecord DecodeMaintenance(ReadOnlySpan<byte> value) =>
        value.Length <= MaintenanceBytesMax
        && Read(value, Json.MaintenanceRecord) is { Reason.Length: <= RegistryLimits.ReasonCharacters } record
            ? new(record.Reason, "", Math.Clamp(record.TimeUnixMs, 0, UnixMsMax))
            : new("maintenance", "", 0);

    /// <summary>Null if the value is not a record of a service.</summary>
    public static ServiceRecord? DecodeService(ReadOnlySpan<byte> value) => Read(value, Json.ServiceRecord);

    /// <summary>
    /// True if the record has every value that the code uses without a check. Its lists must be no longer than those of
    /// a registration, because their elements take many times more memory than their text.
    /// </summary>
    private static bool IsWhole(InstanceRecord record) =>
        Enum.IsDefined(record.State)
        && record.State != InstanceState.Maintenance
        && record
            is {
                Endpoints.Count: <= RegistryLimits.Endpoints,
                Tags.Count: <= RegistryLimits.Tags,
                Metadata.Count: <= RegistryLimits.Metadata,
                Reason: not null,
                Zone: not null,
                Region: not null,
                Version: not null,
                Check: null or { Target: not null, GrpcService: not null },
                Checks: null or { Count: > 0 and <= RegistryLimits.Checks }
            }
        && record.Checks?.All(IsWhole) != false
        && record.Endpoints.All(static one => one is { Name: not null, Scheme: not null, Host: not null })
        && !record.Tags.Contains(null!)
        && !record.Metadata.Values.Contains(null)
        && (record.Override is not { } set || IsWhole(set));

    private static bool IsWhole(InstanceOverride set) =>
        set
            is {
                Factor: null or (>= 0 and <= InstanceOverride.FactorMax),
                Metadata.Count: <= RegistryLimits.Metadata,
                OwnMetadata.Count: <= RegistryLimits.Metadata
            }
        && !set.Metadata.Values.Concat(set.OwnMetadata.Values).Contains(null);

    private static bool IsWhole(InstanceCheck? check) =>
        check is { Id: not null, Reason: not null, Check: { Target: not null, GrpcService: not null } }
        && check.State is >= InstanceState.Starting and <= InstanceState.Critical;

    /// <summary>
    /// A plain put can store any numbers. A check without a timeout would keep its place for ever, one without an
    /// interval would never pause, and lists would fail on a time that is not a date.
    /// </summary>
    private static InstanceRecord WithinLimits(InstanceRecord record) =>
        record with
        {
            StateSinceUnixMs = Math.Clamp(record.StateSinceUnixMs, 0, UnixMsMax),
            RegisteredUnixMs = Math.Clamp(record.RegisteredUnixMs, 0, UnixMsMax),
            Check = record.Check is { } check ? WithinLimits(check) : null,
            Checks = record.Checks?.Select(static one => one with { Check = WithinLimits(one.Check) }).ToList(),
        };

    private static HealthCheck WithinLimits(HealthCheck check) =>
        check.Kind == HealthCheckKind.Ttl
            ? check
            : check with
            {
                IntervalMs = Math.Clamp(
                    check.IntervalMs,
                    RegistryLimits.CheckIntervalMsMin,
                    RegistryLimits.CheckIntervalMsMax
                ),
                TimeoutMs = Math.Clamp(
                    check.TimeoutMs,
                    RegistryLimits.CheckTimeoutMsMin,
                    RegistryLimits.CheckTimeoutMsMax
                ),
            };

    private static T? Read<T>(ReadOnlySpan<byte> value, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(value, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

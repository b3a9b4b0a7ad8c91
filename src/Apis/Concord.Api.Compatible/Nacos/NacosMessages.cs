using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Api.Compatible.Nacos.Wire;

namespace Concord.Api.Compatible.Nacos;

/// <summary>The fields of all requests. Clients leave any of them out, or send null.</summary>
internal sealed record NacosRequest(
    string? Tenant,
    string? Group,
    string? DataId,
    string? Content,
    string? CasMd5,
    bool? Listen,
    NacosListenContext?[]? ConfigListenContexts,
    string? Namespace,
    string? GroupName,
    string? ServiceName,
    string? Type,
    NacosInstance? Instance,
    NacosInstance?[]? Instances,
    string? Cluster,
    string? Clusters,
    bool? HealthyOnly,
    bool? Subscribe,
    int? PageNo,
    int? PageSize
);

/// <summary>The first message of a stream. Anybody may send it, so it is kept small.</summary>
internal sealed record NacosSetup(
    string? ClientVersion,
    Dictionary<string, string?>? Labels,
    Dictionary<string, bool?>? AbilityTable
)
{
    public const int BytesMax = 8 << 10;
}

internal sealed record NacosRequestId(string? RequestId);

internal sealed record NacosListenContext(string? Tenant, string? Group, string? DataId, string? Md5);

internal sealed record NacosInstance(
    string? Ip,
    int? Port,
    double? Weight,
    bool? Healthy,
    bool? Enabled,
    string? ClusterName,
    Dictionary<string, string>? Metadata,
    string? InstanceId = null
);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(NacosRequest))]
[JsonSerializable(typeof(NacosSetup))]
[JsonSerializable(typeof(NacosRequestId))]
internal sealed partial class NacosJson : JsonSerializerContext;

internal static class NacosPayloads
{
    public static ReadOnlySpan<byte> Json(this Payload payload) => payload.Body is { } body ? body.Json.Span : "{}"u8;

    public static string? Token(this Payload payload) =>
        payload
            .Head?.Headers.FirstOrDefault(static one =>
                one.Key.Equals("accessToken", StringComparison.OrdinalIgnoreCase)
            )
            .Value;

    /// <summary>Only the id of a request, for callers that are not identified.</summary>
    /// <exception cref="JsonException">The body is not JSON.</exception>
    public static string? RequestId(this Payload payload) =>
        JsonSerializer.Deserialize(payload.Json(), NacosJson.Default.NacosRequestId)?.RequestId;
}

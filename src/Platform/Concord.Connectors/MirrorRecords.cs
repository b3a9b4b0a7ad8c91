using System.Text.Json;
using System.Text.Json.Serialization;

namespace Concord.Connectors;

/// <summary>The definition of a mirror: one view that is copied into another store.</summary>
/// <param name="Url">The address of the store, with user and password if it asks for them.</param>
/// <param name="Key">The key at which services read their settings from that store.</param>
/// <param name="Separator">The separator between the parts of a setting's name.</param>
/// <param name="Replaces">Also replace settings that Concord did not write.</param>
/// <param name="Document">The format of one document with all settings; null to store each setting separately.</param>
public sealed record MirrorRecord(
    string Url,
    string Application,
    string Environment,
    string Key,
    string Separator,
    bool Replaces,
    string? Document = null
)
{
    /// <summary>Somebody has asked to write secrets there, in clear text.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WithSecrets { get; init; }
}

/// <summary>The state of a mirror, as its writer has last seen it.</summary>
/// <param name="Revision">The revision of the release that the store holds; 0 if it holds none yet.</param>
/// <param name="Error">Why the store holds no newer release; null if there is no problem.</param>
/// <param name="TimeUnixMs">When this was written.</param>
/// <param name="Mended">How often somebody else had changed the settings there.</param>
/// <param name="BehindSinceUnixMs">
/// The time at which the oldest release that the store lacks was published; null if it holds the newest.
/// </param>
/// <param name="Cluster">The id of the cluster that keeps the mirror. A restored backup is another cluster.</param>
public sealed record MirrorState(
    long Revision,
    string? Error,
    string? Remedy,
    long TimeUnixMs,
    string Member,
    long Mended,
    long? BehindSinceUnixMs = null,
    string? Cluster = null
)
{
    /// <summary>Another Concord writes to the same place. The mirror is paused until somebody adds it again.</summary>
    public bool HasYielded { get; init; }

    /// <summary>The error is not <see cref="MirrorException.IsTransient"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeedsAction { get; init; }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(MirrorRecord))]
[JsonSerializable(typeof(MirrorState))]
internal sealed partial class MirrorJson : JsonSerializerContext;

/// <summary>
/// The keys of mirrors in Concord's own store: <c>/concord/mirrors/NAME</c> has the definition,
/// <c>/concord/mirror-states/NAME</c> has the state. Only the root role writes there, or sees the passwords in the
/// addresses.
/// </summary>
public static class MirrorRecords
{
    public const string Prefix = "/concord/mirrors/";

    public const string StatePrefix = "/concord/mirror-states/";

    /// <summary>
    /// A random text that distinguishes the mirrors of this Concord from those of others. The id of the cluster is not
    /// enough, because servers that are started with the same flags have the same id.
    /// </summary>
    public const string IdentityKey = "/concord/mirror-identity";

    public static byte[] Encode(MirrorRecord record) =>
        JsonSerializer.SerializeToUtf8Bytes(record, MirrorJson.Default.MirrorRecord);

    public static byte[] Encode(MirrorState state) =>
        JsonSerializer.SerializeToUtf8Bytes(state, MirrorJson.Default.MirrorState);

    /// <summary>Null if the record cannot be read. Users who may write all keys can write anything there.</summary>
    public static MirrorRecord? DecodeRecord(ReadOnlySpan<byte> value) =>
        Decode(value, MirrorJson.Default.MirrorRecord)
            is {
                Url: not null,
                Application: not null,
                Environment: not null,
                Key.Length: > 0,
                Separator: not null
            } record
            ? record
            : null;

    /// <inheritdoc cref="DecodeRecord"/>
    public static MirrorState? DecodeState(ReadOnlySpan<byte> value) => Decode(value, MirrorJson.Default.MirrorState);

    private static T? Decode<T>(ReadOnlySpan<byte> value, System.Text.Json.Serialization.Metadata.JsonTypeInfo<T> type)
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

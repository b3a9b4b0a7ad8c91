using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Encryption;

public sealed record DataKey(string Id, string MasterKey, string Wrapped, long CreatedUnixMs);

/// <summary>The data keys of the cluster.</summary>
/// <param name="Active">Encrypts new values.</param>
/// <param name="Pending">Becomes active when all members can unwrap it.</param>
/// <param name="Retiring">They are deleted when no value needs them.</param>
public sealed record DataKeys(DataKey Active, DataKey? Pending, IReadOnlyList<DataKey> Retiring)
{
    [JsonIgnore]
    public IEnumerable<DataKey> All => Retiring.Append(Active).Append(Pending).OfType<DataKey>();

    public static DataKeys? Of(KeySpaceView view) =>
        SecretRecords.Decode(view.Get(SecretRecords.Keys.Span), SecretsJson.Default.DataKeys);

    public DataKeys Activate(DataKey key) => new(key, null, [.. Retiring, Active]);

    public PutOperation Put() => SecretRecords.Put(SecretRecords.Keys, this, SecretsJson.Default.DataKeys);
}

/// <summary>Whether a member could unwrap all data keys up to the newest one.</summary>
internal sealed record KeyReport(string NewestKey, string? Problem);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(DataKeys))]
[JsonSerializable(typeof(KeyReport))]
[JsonSerializable(typeof(string[]))]
internal sealed partial class SecretsJson : JsonSerializerContext;

/// <summary>
/// Where secrets are in the store. The prefix has the version of the formats.
/// <code>
/// /concord/secrets/v1/values/PATH/MASK         the id of a data key, and a value that it has encrypted
/// /concord/secrets/v1/state/keys               DataKeys
/// /concord/secrets/v1/state/members/ID         KeyReport
/// /concord/secrets/v1/state/unprotected/PATH   the keys whose earlier values must still be encrypted
/// </code>
/// </summary>
internal static class SecretRecords
{
    public const int KeyIdBytes = 8;

    private const string ValuesPrefix = "/concord/secrets/v1/values/";

    private const string StatePrefix = "/concord/secrets/v1/state/";

    private const string UnprotectedPrefix = StatePrefix + "unprotected/";

    public static ReadOnlyMemory<byte> Keys { get; } = Bytes(StatePrefix + "keys");

    public static KeyRange State { get; } = KeyRange.Prefix(Bytes(StatePrefix));

    public static KeyRange AllValues { get; } = KeyRange.Prefix(Bytes(ValuesPrefix));

    public static KeyRange AllUnprotected { get; } = KeyRange.Prefix(Bytes(UnprotectedPrefix));

    public static KeyRange Values(string application) => KeyRange.Prefix(Bytes($"{ValuesPrefix}{application}/"));

    public static byte[] Value(ConfigPath path, string mask) => Bytes($"{ValuesPrefix}{path.Text}/{mask}");

    public static byte[] Report(ulong member) => Bytes($"{StatePrefix}members/{member:x}");

    public static byte[] Unprotected(ConfigPath path) => Bytes(UnprotectedPrefix + path.Text);

    public static ConfigPath PathOfUnprotected(KeyVersion item) =>
        ConfigPath.Parse(Encoding.UTF8.GetString(item.KeySpan[UnprotectedPrefix.Length..]));

    public static (ConfigPath Path, string Mask) NameOf(KeyVersion value)
    {
        var name = Encoding.UTF8.GetString(value.KeySpan[ValuesPrefix.Length..]);
        var slash = name.LastIndexOf('/');
        return (ConfigPath.Parse(name[..slash]), name[(slash + 1)..]);
    }

    public static string KeyIdOf(KeyVersion value) => KeyIdOf(value.ValueSpan);

    public static string KeyIdOf(ReadOnlySpan<byte> stored) => Encoding.UTF8.GetString(stored[..KeyIdBytes]);

    public static int PlainBytesOf(KeyVersion value) => value.ValueSpan.Length - KeyIdBytes - Cipher.OverheadBytes;

    /// <summary>Adds keys to those of a configuration whose earlier values must be encrypted.</summary>
    public static PutOperation AddUnprotected(KeySpaceView view, ConfigPath path, IEnumerable<string> keys)
    {
        var known = Decode(view.Get(Unprotected(path)), SecretsJson.Default.StringArray) ?? [];
        return Put(Unprotected(path), known.Union(keys).ToArray(), SecretsJson.Default.StringArray);
    }

    public static T? Decode<T>(KeyVersion? item, JsonTypeInfo<T> type)
        where T : class => item is null ? null : JsonSerializer.Deserialize(item.ValueSpan, type);

    public static PutOperation Put<T>(ReadOnlyMemory<byte> key, T record, JsonTypeInfo<T> type) =>
        new(key, JsonSerializer.SerializeToUtf8Bytes(record, type));

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}

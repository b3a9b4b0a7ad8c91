using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Concord.Configuration.Model;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <summary>A JSON record that names the version of its format.</summary>
public abstract record VersionedRecord
{
    public int Version { get; init; } = 1;

    /// <exception cref="ConfigException">It is damaged or newer. Skipping it could switch a policy off.</exception>
    internal static T Decode<T>(KeyVersion item, JsonTypeInfo<T> type)
        where T : VersionedRecord
    {
        try
        {
            return JsonSerializer.Deserialize(item.ValueSpan, type) is { Version: 1 } record
                ? record
                : throw Unreadable(item);
        }
        catch (JsonException)
        {
            throw Unreadable(item);
        }
    }

    internal static PutOperation Put<T>(ReadOnlyMemory<byte> key, T record, JsonTypeInfo<T> type)
        where T : VersionedRecord => new(key, JsonSerializer.SerializeToUtf8Bytes(record, type));

    private static ConfigException Unreadable(KeyVersion item) =>
        Refusal.Of(
            ConfigErrorCode.Unreadable,
            $"This server cannot read {Encoding.UTF8.GetString(item.KeySpan)}.",
            "Upgrade the server. If the key was written by hand, delete it as root."
        );
}

using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Serialization;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;

namespace Concord.Configuration.Storage;

/// <summary>An owner's decision that the readers of some importers get what these import from an application.</summary>
/// <param name="With">A <see cref="NamePattern"/> for the importers.</param>
public sealed record Share(string Application, string With, string Author, long TimeUnixMs);

/// <summary>All shares of the cluster. They are one record, so one revision tells whether any has changed.</summary>
internal sealed record Shares(IReadOnlyList<Share> All) : VersionedRecord
{
    /// <summary>Each delivery may ask for them, so a stored version is decoded once.</summary>
    private static readonly ConditionalWeakTable<KeyVersion, Shares> Decoded = [];

    private static readonly Shares None = new([]);

    public static ReadOnlyMemory<byte> Key { get; } = Encoding.UTF8.GetBytes(ConfigKeys.Prefix + "shares");

    private ILookup<string, string> Patterns =>
        field ??= All.ToLookup(static one => one.Application, static one => one.With);

    public static long RevisionIn(KeySpaceView store) => store.Get(Key.Span)?.ModRevision ?? 0;

    /// <exception cref="ConfigException">The record is damaged or newer.</exception>
    public static Shares Stored(KeySpaceView store) =>
        store.Get(Key.Span) is { } item ? Decode(item, SharesJson.Default.Shares) : None;

    /// <summary>An unreadable record shares nothing. Readers with their own permissions must not fail for it.</summary>
    public static Shares InForce(KeySpaceView store) =>
        store.Get(Key.Span) is { } item ? Decoded.GetValue(item, DecodeOrNone) : None;

    public bool Open(string application, string importer) =>
        Patterns[application].Any(pattern => NamePattern.Matches(pattern, importer));

    public PutOperation ToPut() => Put(Key, this, SharesJson.Default.Shares);

    private static Shares DecodeOrNone(KeyVersion item)
    {
        try
        {
            return Decode(item, SharesJson.Default.Shares);
        }
        catch (ConfigException)
        {
            return None;
        }
    }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(Shares))]
internal sealed partial class SharesJson : JsonSerializerContext;

using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Bulk;

/// <summary>
/// What the files of an application last knew of the cluster: from an apply, which the store records, or from an export
/// or a pull, which the directory records. It is the base for drift and for the merge of a pull.
/// </summary>
internal sealed class KnownVersions(ConfigState state, ApplicationFiles application)
{
    private readonly ExportStamp _exported = ExportStamp.Read(state, application.Stamp);

    /// <summary>The key in <see cref="ApplicationFiles.Known"/>.</summary>
    public static string KeyOf(ConfigPath path) => path.Text[(path.Application.Length + 1)..];

    public static string StampOf(StoredSchema schema) =>
        string.Create(CultureInfo.InvariantCulture, $"{schema.TimeUnixMs}-{HashOf(schema.Content)}");

    /// <summary>Schemas have no history, so a hash tells a pull whether a file was edited since.</summary>
    public static Operation[] Applied(string application, StoredSchema? schema) =>
        [
            AppliedVersions.Put($"{application}/{ApplicationFiles.SchemaFile}", schema?.TimeUnixMs ?? 0),
            AppliedVersions.Put(HashPath(application), schema is null ? 0 : HashOf(schema.Content)),
        ];

    /// <summary>Without a pruned version, all present values count as set by hand.</summary>
    public static ConfigDocument? At(ConfigState state, ConfigPath path, long release)
    {
        try
        {
            return state.At(path, release).Document;
        }
        catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.ReleasePruned)
        {
            return null;
        }
    }

    /// <summary>The files know the configuration up to this release.</summary>
    public long Of(ConfigPath path) =>
        Math.Max(
            AppliedVersions.Of(state, path.Text),
            application.Known.TryGetValue(KeyOf(path), out var stamp)
                ? ExportStamp.Read(state, stamp).Release
                : _exported.ReleaseOf(path)
        );

    public bool Knows(StoredSchema stored) =>
        stored.TimeUnixMs == AppliedVersions.Of(state, application.SchemaPath)
        || (
            application.Known.TryGetValue(ApplicationFiles.SchemaFile, out var stamp)
                ? StampOf(stored) == stamp
                : stored.TimeUnixMs == _exported.SchemaTime
        );

    /// <summary>True if the text is the schema that was last applied, exported or pulled.</summary>
    public bool IsUnedited(string schema) =>
        application.Known.GetValueOrDefault(ApplicationFiles.SchemaFile)?.Split('-') is [var time, var hash]
        && long.TryParse(time, CultureInfo.InvariantCulture, out var known)
        && known > AppliedVersions.Of(state, application.SchemaPath)
            ? hash == HashOf(schema).ToString(CultureInfo.InvariantCulture)
            : AppliedVersions.Of(state, HashPath(application.Name)) == HashOf(schema);

    private static string HashPath(string application) => $"{application}/{ApplicationFiles.SchemaFile}#hash";

    private static long HashOf(string schema) =>
        BinaryPrimitives.ReadInt64BigEndian(
            SHA256.HashData(Encoding.UTF8.GetBytes(ConfigDocument.WithLineFeeds(schema)))
        ) & long.MaxValue;
}

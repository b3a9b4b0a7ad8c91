using System.Collections.Concurrent;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Documents.Schemas;

namespace Concord.Configuration.Storage;

/// <summary>The schema of an application, at <c>/concord/config/schemas/APP</c>.</summary>
public sealed record StoredSchema(int Version, string Content, string Author, long TimeUnixMs)
{
    public const int CurrentVersion = 1;

    /// <summary>By their texts. A compiled schema takes many times the memory of its text, so few are kept.</summary>
    private static readonly ConcurrentDictionary<string, ConfigSchema> Compiled = [];

    private static readonly byte[] RestartKeyword = Encoding.UTF8.GetBytes(ConfigSchema.RestartKeyword);

    /// <summary>Written with every schema, so that a release needs one comparison for all that it reaches.</summary>
    internal static ReadOnlyMemory<byte> ChangeKey { get; } = Encoding.UTF8.GetBytes(ConfigKeys.Prefix + "schemas");

    [JsonIgnore]
    public long Revision { get; private init; }

    internal static byte[] KeyOf(string application) =>
        Encoding.UTF8.GetBytes($"{ConfigKeys.Prefix}schemas/{application}");

    /// <exception cref="ConfigException">The record cannot be read. Releases must not pass unchecked then.</exception>
    internal static StoredSchema? Find(ConfigState state, string application) =>
        state.Store.Get(KeyOf(application)) is not { } item ? null
        : Records.Read(item.ValueSpan, SchemaJson.Default.StoredSchema)
            is { Version: CurrentVersion, Content: not null, Author: not null } schema
            ? schema with
            {
                Revision = item.ModRevision,
            }
        : throw new ConfigException(
            new ConfigError(
                ConfigErrorCode.Unreadable,
                $"The stored schema of '{application}' cannot be read.",
                "",
                "Put it again, or delete it."
            )
        );

    /// <summary>Those of the keys that need a restart, according to the schema of one of the applications.</summary>
    internal static HashSet<string> NeedingRestart(
        ConfigState state,
        IEnumerable<string> applications,
        IEnumerable<string> keys
    ) =>
        applications
            .Distinct()
            .Where(application => state.Store.Get(KeyOf(application))?.ValueSpan.IndexOf(RestartKeyword) >= 0)
            .SelectMany(application => Find(state, application)!.Compile().NeedingRestart(keys))
            .ToHashSet(KeyText.Identity);

    internal byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, SchemaJson.Unescaped.StoredSchema);

    internal ConfigSchema Compile()
    {
        if (!Compiled.ContainsKey(Content) && Compiled.Sum(static one => one.Key.Length) > ConfigLimits.DocumentBytes)
        {
            Compiled.Clear();
        }

        return Compiled.GetOrAdd(Content, ConfigSchema.Parse);
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(StoredSchema))]
internal sealed partial class SchemaJson : JsonSerializerContext
{
    /// <summary>Escapes for HTML would make each quote of a schema six bytes long.</summary>
    public static SchemaJson Unescaped =>
        field ??= new(new(Default.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
}

using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Bulk;

public sealed record ConfigFile(ConfigPath Path, ConfigDocument Document);

/// <summary>An application as a directory has it.</summary>
/// <param name="Stamp">See <see cref="ExportStamp"/>. Empty if the files were not exported.</param>
public sealed record ApplicationFiles(string Name, IReadOnlyList<ConfigFile> Files, string? Schema, string Stamp)
{
    public const string SchemaFile = "schema.json";

    public string SchemaPath => $"{Name}/{SchemaFile}";

    /// <exception cref="ConfigException">The schema is not valid.</exception>
    internal StoredSchema? ToSchema(string author, DateTimeOffset time)
    {
        StoredSchema? schema = Schema is null
            ? null
            : new(StoredSchema.CurrentVersion, Schema, author, time.ToUnixTimeMilliseconds());
        try
        {
            schema?.Compile();
            return schema;
        }
        catch (ConfigException e)
        {
            throw new ConfigException(e.Error with { Message = $"{SchemaPath}: {e.Error.Message}" }, e);
        }
    }
}

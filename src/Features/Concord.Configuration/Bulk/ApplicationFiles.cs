using System.Collections.ObjectModel;
using Concord.Configuration.Model;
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

    /// <summary>The stamp of what an export has left out. It knows no version.</summary>
    public const string Skipped = "skipped";

    /// <summary>
    /// The stamps of single files, by <c>ENV/NAME</c> or <c>schema.json</c>. They replace that of the export.
    /// </summary>
    public IReadOnlyDictionary<string, string> Known { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    public string SchemaPath => $"{Name}/{SchemaFile}";

    internal static void RequireSeparate(IEnumerable<ApplicationFiles> applications)
    {
        var names = new HashSet<string>();
        if (
            applications.FirstOrDefault(one =>
                !names.Add(one.Name) || one.Files.Any(file => file.Path.Application != one.Name)
            ) is
            { } mixed
        )
        {
            throw Refusal.Invalid(
                $"'{mixed.Name}' is listed twice, or has documents of another application.",
                "applications",
                "List each application once, with its own documents."
            );
        }
    }

    /// <summary>Two checkouts of a schema may differ in their line ends.</summary>
    internal bool HasSchemaOf(StoredSchema? stored) =>
        Schema is null || stored is null
            ? Schema is null && stored is null
            : ConfigDocument.WithLineFeeds(Schema) == ConfigDocument.WithLineFeeds(stored.Content);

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

using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Configuration.Model;
using Concord.Documents.Model;

namespace Concord.Configuration.Bulk;

/// <param name="Exported">The stamp of its last export.</param>
/// <param name="References">keep or fill, by ENV/NAME.</param>
public sealed record ManifestEntry(string? Exported = null, Dictionary<string, string>? References = null)
{
    /// <summary>See <see cref="ApplicationFiles.Known"/>.</summary>
    public SortedDictionary<string, string>? Known { get; init; }
}

/// <summary>The optional file that says what the documents of a directory cannot say themselves.</summary>
public sealed record Manifest
{
    public const string FileName = "concord.json";

    // People write the file for its patterns alone. Reading JSON keeps the default only of a property with a setter.
    public int Version { get; set; } = 1;

    public SortedDictionary<string, ManifestEntry> Applications { get; set; } = [];

    /// <summary>The stamps of the exported policies and trust rules, by a name such as "policy */prod".</summary>
    public SortedDictionary<string, string>? Access { get; init; }

    /// <summary>Patterns of the configurations that the directory does not manage, such as "*/pr-*".</summary>
    public List<string>? Ignore { get; init; }

    public static Manifest Read(string root)
    {
        var file = Path.Join(root, FileName);
        if (!File.Exists(file))
        {
            return new();
        }

        try
        {
            var read =
                JsonSerializer.Deserialize(File.ReadAllText(file), ManifestJson.Default.Manifest)
                    is { Version: 1 } manifest
                && manifest.Ignore?.Contains(null!) != true
                && manifest.Applications.Values.All(static one =>
                    one is not null
                    && one.Known?.ContainsValue(null!) != true
                    && (one.References ?? []).Values.All(static word => word is "keep" or "fill")
                )
                    ? manifest
                    : throw Invalid("it needs version 1, an object for each application, and 'keep' or 'fill'");
            read.Ignore?.ForEach(static pattern => PathPattern.Parse(pattern, "ignore"));
            return read;
        }
        catch (ConfigException e) when (e.Error.Field == "ignore")
        {
            throw Refusal.Invalid($"'{file}', in 'ignore': {e.Error.Message}", "", e.Error.Remedy);
        }
        catch (JsonException e)
        {
            throw Invalid($"see line {e.LineNumber + 1}, at {e.Path}");
        }

        ConfigException Invalid(string reason) =>
            Refusal.Invalid($"'{file}' is not valid: {reason}.", "", "Correct it, or delete it and export again.");
    }

    public string ToText() => JsonSerializer.Serialize(this, ManifestJson.Default.Manifest) + "\n";
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true,
    WriteIndented = true,
    NewLine = "\n"
)]
[JsonSerializable(typeof(Manifest))]
internal sealed partial class ManifestJson : JsonSerializerContext;

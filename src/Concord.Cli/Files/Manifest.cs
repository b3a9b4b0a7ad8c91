using System.Text.Json;
using System.Text.Json.Serialization;

namespace Concord.Cli.Files;

/// <param name="Exported">The stamp of its last export.</param>
/// <param name="References">keep or fill, by ENV/NAME.</param>
internal sealed record ManifestEntry(string? Exported = null, Dictionary<string, string>? References = null);

/// <summary>The optional file that says what the documents of a directory cannot say themselves.</summary>
internal sealed record Manifest(int Version, SortedDictionary<string, ManifestEntry> Applications)
{
    public const string FileName = "concord.json";

    /// <summary>The stamps of the exported policies and trust rules, by a name such as "policy */prod".</summary>
    public SortedDictionary<string, string>? Access { get; init; }

    public static Manifest Read(string root)
    {
        var file = Path.Join(root, FileName);
        if (!File.Exists(file))
        {
            return new(1, []);
        }

        try
        {
            return
                JsonSerializer.Deserialize(File.ReadAllText(file), ManifestJson.Default.Manifest)
                    is { Version: 1 } manifest
                && manifest.Applications.Values.All(static one =>
                    one is not null && (one.References ?? []).Values.All(static word => word is "keep" or "fill")
                )
                ? manifest
                : throw Invalid("it needs version 1, an object for each application, and 'keep' or 'fill'");
        }
        catch (JsonException e)
        {
            throw Invalid($"see line {e.LineNumber + 1}, at {e.Path}");
        }

        CommandException Invalid(string reason) =>
            new(ExitCode.Usage, $"'{file}' is not valid: {reason}.", "Correct it, or delete it and export again.");
    }

    public void Write(string root) =>
        File.WriteAllText(
            Path.Join(root, FileName),
            JsonSerializer.Serialize(this, ManifestJson.Default.Manifest) + "\n"
        );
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

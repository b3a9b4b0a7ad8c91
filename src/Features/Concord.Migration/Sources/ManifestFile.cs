using System.Text;
using System.Text.Json;
using Concord.Documents.Formats;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Migration.Sources;

public sealed record ConfigMapEntry(string Name, string Value)
{
    /// <summary>True for a setting such as <c>app.env: production</c>, whatever its name ends in.</summary>
    public bool IsOneWord => !EmbeddedFiles.HasFileSyntax(Value);
}

public sealed record ConfigMap(string Origin, IReadOnlyList<ConfigMapEntry> Entries);

/// <summary>The ConfigMaps in a file that is imported for one service.</summary>
/// <param name="Others">The origins of the other manifests.</param>
public sealed record ManifestFile(IReadOnlyList<ConfigMap> ConfigMaps, IReadOnlyList<string> Others)
{
    public const string UseMigrate = "'concord migrate --from kubernetes PATH' also reads Secrets and workloads.";

    /// <summary>Null for a document of settings. Many programs begin their own with apiVersion and kind.</summary>
    /// <exception cref="MigrationException">It is malformed, or has manifests but no usable ConfigMap.</exception>
    public static ManifestFile? Read(string path, ConfigDocument document)
    {
        if (
            document.Format is not (ConfigFormat.Yaml or ConfigFormat.Json)
            || !document.Text.Contains("apiVersion", StringComparison.Ordinal)
        )
        {
            return null;
        }

        var all = KubernetesReader
            .Parse(new(path, () => Encoding.UTF8.GetBytes(document.Text)), document.Text)
            .ToList();
        var isMap = all.ToLookup(static one => one.Kind == "ConfigMap");
        if (isMap.Contains(true))
        {
            return new([.. isMap[true].Select(MapOf)], [.. isMap[false].Select(static one => one.Origin)]);
        }

        var known = all.Find(static one =>
            one.HasData || (one.Kind.Length > 0 && one.Top.Text("apiVersion") is not null)
        );
        return known is null || all is [{ HasData: false }]
            ? null
            : throw new MigrationException($"{path} has a {known.Kind} of Kubernetes, and no ConfigMap.", UseMigrate);
    }

    private static ConfigMap MapOf(Manifest manifest)
    {
        if (manifest.Top.At("binaryData").Members().Select(static one => one.Name).ToList() is [_, ..] binary)
        {
            throw new MigrationException(
                $"{manifest.Origin} has binaryData, which cannot be imported: {string.Join(", ", binary)}.",
                "Move entries with settings to 'data' as text, and remove the others."
            );
        }

        return manifest.Top.At("data").Members().Select(EntryOf).ToList() is [_, ..] entries
            ? new(manifest.Origin, entries)
            : throw new MigrationException(
                $"{manifest.Origin} has no entries in 'data'.",
                "Check the spelling and the indentation of 'data', or leave this ConfigMap out."
            );

        ConfigMapEntry EntryOf(JsonProperty entry) =>
            entry.Value.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array)
                ? new(entry.Name, entry.Value.Text() ?? "")
                : throw new MigrationException(
                    $"{manifest.Origin}, {entry.Name} is not a text.",
                    $"Write '{entry.Name}: |' before the lines of a file, or put the value in quotes."
                );
    }
}

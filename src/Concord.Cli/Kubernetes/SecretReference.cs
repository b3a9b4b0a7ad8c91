using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>How a pod spec refers to its settings.</summary>
/// <param name="File">Where the containers get them. Null: as variables.</param>
internal sealed record SecretReference(string Secret, string? File = null)
{
    public const string FileKey = "settings";
    public static readonly SecretReference None = new("");
    private const string Volume = "concord-settings";

    public static IEnumerable<JsonNode> ContainersOf(JsonNode spec) =>
        spec.Items("containers").Concat(spec.Items("initContainers"));

    public static SecretReference Of(JsonNode spec)
    {
        var mount = ContainersOf(spec).SelectMany(static one => one.Items("volumeMounts")).FirstOrDefault(IsOurVolume);
        var source = ContainersOf(spec).SelectMany(static one => one.Items("envFrom")).FirstOrDefault(IsOurSource);
        return spec.Items("volumes").FirstOrDefault(IsOurVolume) is { } volume
            ? new(volume["secret"].Text("secretName"), mount.Text("mountPath"))
            : new((source?["secretRef"]).Text("name"));
    }

    /// <summary>A copy of the pod spec with this reference instead of an earlier one.</summary>
    /// <param name="containers">The names of those that get the settings. Empty: all.</param>
    public JsonNode Into(JsonNode original, IReadOnlyList<string> containers)
    {
        var spec = original.DeepClone();
        var source = new JsonObject { ["secretRef"] = new JsonObject { ["name"] = Secret } };
        // A subPath leaves the other files of the directory visible.
        var mount = new JsonObject
        {
            ["name"] = Volume,
            ["mountPath"] = File,
            ["subPath"] = FileKey,
            ["readOnly"] = true,
        };
        foreach (var container in ContainersOf(spec))
        {
            var gets = this != None && (containers.Count == 0 || containers.Contains(container.Text("name")));
            Replace(container, "envFrom", IsOurSource, gets && File is null ? source : null);
            Replace(container, "volumeMounts", IsOurVolume, gets && File is not null ? mount : null);
        }

        // The API server adds defaults to a volume, which must not look like a change.
        var secret = spec.Items("volumes").FirstOrDefault(IsOurVolume)?["secret"]?.DeepClone() ?? new JsonObject();
        secret["secretName"] = Secret;
        Replace(spec, "volumes", IsOurVolume, File is null ? null : new() { ["name"] = Volume, ["secret"] = secret });
        return spec;
    }

    private static bool IsOurVolume(JsonNode item) => item.Text("name") == Volume;

    private static bool IsOurSource(JsonNode item) => SettingsSecret.IsName(item["secretRef"].Text("name"));

    /// <summary>The entry keeps its position, because a new order would restart the pods.</summary>
    private static void Replace(JsonNode parent, string list, Predicate<JsonNode> isOurs, JsonObject? entry)
    {
        var items = parent.Items(list).ToList();
        var at = items.FindIndex(isOurs);
        items.RemoveAll(isOurs);
        if (entry is not null)
        {
            items.Insert(at < 0 ? items.Count : at, entry);
        }

        if (at >= 0 || entry is not null)
        {
            parent[list] = new JsonArray([.. items.Select(static item => item.DeepClone())]);
        }
    }
}

using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>How one container of a manifest reads the fixed Secret, by the rules of the kubelet.</summary>
/// <param name="Prefixes">Those of its <c>envFrom</c> entries, in their order.</param>
/// <param name="RequiredKeys">It cannot start without them.</param>
/// <param name="Waits">It cannot start without the Secret.</param>
/// <param name="AllowsReferences">Release references in front of its <c>env</c> would hide all that it reads, and
/// nothing else.</param>
internal sealed record SecretUse(
    string Container,
    string[] Prefixes,
    string[] RequiredKeys,
    bool Waits,
    bool AllowsReferences
)
{
    /// <summary>One for each container that reads the Secret.</summary>
    public static SecretUse[] AllOf(JsonNode spec, string? secret) =>
        [.. PodTemplate.ContainersOf(spec).Select(one => Of(spec, one, secret)).OfType<SecretUse>()];

    /// <summary>Null if the container does not read the Secret.</summary>
    public static SecretUse? Of(JsonNode spec, JsonNode container, string? secret)
    {
        var entries = container.Items("env").ToList();
        var sources = container.Items("envFrom").SkipWhile(one => !IsFixed(one["secretRef"])).ToList();
        var whole = sources.FindAll(one => IsFixed(one["secretRef"]));
        var keys = entries.Select(static one => one["valueFrom"]?["secretKeyRef"]).Where(IsFixed).ToList();
        var mounted = container.Items("volumeMounts").Select(static one => one.Text("name"));
        var volumes = spec.Items("volumes")
            .Where(one => mounted.Contains(one.Text("name")))
            .SelectMany(static one => one["projected"].Items("sources").Append(one))
            .Select(static one => one["secret"])
            .Where(IsFixed)
            .ToList();
        if (whole.Count + keys.Count + volumes.Count == 0)
        {
            return null;
        }

        var required = keys.Where(IsRequired).Concat(volumes.Where(IsRequired).SelectMany(one => one.Items("items")));
        return new(
            container.Text("name"),
            [.. whole.Select(static one => one.Text("prefix"))],
            [.. required.Select(static one => one.Text("key"))],
            Waits: whole.Select(static one => one["secretRef"]).Concat(keys).Concat(volumes).Any(IsRequired),
            AllowsReferences: keys.Count + volumes.Count == 0
                && whole.Count == sources.Count
                && !ReadsHiddenValue(entries)
        );

        bool IsFixed(JsonNode? source) =>
            source is not null && (string?)(source["name"] ?? source["secretName"]) is { } name && name == secret;
    }

    private static bool IsRequired(JsonNode? source) => (bool?)source!["optional"] != true;

    /// <summary>
    /// The name of an own entry gets no release reference. Yet the value from <c>envFrom</c> counts if that entry is
    /// optional, and for each <c>$(NAME)</c> up to that entry.
    /// </summary>
    private static bool ReadsHiddenValue(List<JsonNode> entries) =>
        entries
            .Index()
            .Any(entry =>
                entry.Item["valueFrom"]?.AsObject().All(static one => IsRequired(one.Value)) == false
                || entries
                    .Take(entry.Index + 1)
                    .Any(one => one.Text("value").Contains($"$({entry.Item.Text("name")})", StringComparison.Ordinal))
            );
}

using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>One entry of the sync in a list of a container.</summary>
/// <param name="Detail">The key, the prefix or the stamp.</param>
internal sealed record ReleaseReference(string Container, string List, string Name, string Secret, string Detail = "");

/// <summary>
/// A pod template, divided into the manifest's part and the sync's release references. These are entries of lists that
/// Kubernetes merges by name, so an apply neither removes them nor conflicts with them.
/// </summary>
/// <param name="Manifest">The template without release references. JSON text is several times smaller than its
/// nodes.</param>
/// <param name="Fingerprint">Of the release references. Their order counts only where a variable needs it.</param>
internal sealed record PodTemplate(string Manifest, SecretReference Referenced, string Fingerprint)
{
    /// <summary>An entry costs about 300 bytes with its managed fields, and etcd takes 1.5 MiB for an object.</summary>
    public const int VariablesMax = 2500;

    public const string Volume = "concord-settings";

    public static readonly string[] Lists = ["env", "envFrom", "volumeMounts"];

    /// <summary>Names the version in a container that gets no variable from it: <c>SECRET[@STAMP]</c>.</summary>
    private const string Marker = "SETTINGS_FROM_CONCORD";

    private static readonly string[] ContainerLists = ["containers", "initContainers"];

    public static IEnumerable<JsonNode> ContainersOf(JsonNode spec) =>
        spec.Items("containers").Concat(spec.Items("initContainers"));

    public static PodTemplate Of(JsonNode original)
    {
        var spec = original["spec"]!;
        var manifest = Without(spec, ["volumes"], static (_, item) => IsVolume(item));
        foreach (var kind in ContainerLists.Where(kind => spec[kind] is not null))
        {
            manifest[kind] = new JsonArray([
                .. spec.Items(kind)
                    .Select(static one => Without(one, Lists, static (list, item) => SecretOf(list, item) is not null)),
            ]);
        }

        var metadata = original["metadata"]?.DeepClone();
        metadata?["labels"]?.AsObject().Remove("pod-template-hash");
        var template = new JsonObject { ["metadata"] = metadata, ["spec"] = manifest };
        return new(template.ToJsonString(), SecretReference.Of(spec), FingerprintOf(spec));
    }

    public static IEnumerable<ReleaseReference> ReleaseReferencesOf(JsonNode spec) =>
        from container in ContainersOf(spec)
        from list in Lists
        from item in container.Items(list)
        let secret = SecretOf(list, item)
        where secret is not null
        select list == "volumeMounts"
            ? new ReleaseReference(
                container.Text("name"),
                list,
                item.Text("mountPath"),
                (spec.Items("volumes").FirstOrDefault(IsVolume)?["secret"]).Text("secretName")
            )
            : new ReleaseReference(
                container.Text("name"),
                list,
                item.Text("name"),
                secret,
                (item["valueFrom"]?["secretKeyRef"]).Text("key") + item.Text("prefix") + item.Text("value")
            );

    public JsonNode ManifestSpec() => JsonNode.Parse(Manifest)!["spec"]!.DeepClone();

    public bool HasManifestOf(PodTemplate other) =>
        JsonNode.DeepEquals(JsonNode.Parse(Manifest), JsonNode.Parse(other.Manifest));

    /// <summary>Whether exactly the chosen containers have all of <see cref="Referenced"/>.</summary>
    /// <param name="keys">Those of its Secret.</param>
    /// <param name="stamp">That of the fixed Secret.</param>
    public bool IsComplete(string[] keys, WorkloadOptions options, string stamp = "") =>
        Fingerprint == FingerprintOf(SpecWith(Referenced, keys, options, stamp)) || KeepsEnvFrom(options);

    /// <summary>
    /// Format 1's entry stays as long as no manifest wants its list. Release references would make Kubernetes refuse
    /// manifests that it took before: those that add an <c>env</c> entry with the name of a setting.
    /// </summary>
    public bool KeepsEnvFrom(WorkloadOptions options)
    {
        if (options.Secret is not null || Referenced is not { File: null, Secret: not "" })
        {
            return false;
        }

        var former = SpecWith(Referenced, null, options);
        return Fingerprint == FingerprintOf(former) && ContainersOf(former).All(static one => !SharesEnvFrom(one));

        static bool SharesEnvFrom(JsonNode container) =>
            container.Items("envFrom").Skip(1).Any(static one => SecretOf("envFrom", one) is not null);
    }

    /// <summary>The variables for which a chosen container has an <c>env</c> entry with another source.</summary>
    public IEnumerable<string> Hidden(string[] keys, WorkloadOptions options)
    {
        var spec = ManifestSpec();
        var hidden =
            from container in ContainersOf(spec)
            where options.Chooses(container.Text("name"))
            let variables = VariablesOf(keys, SecretUse.Of(spec, container, options.Secret)?.Prefixes ?? [""])
            from entry in container.Items("env")
            where variables.ContainsKey(entry.Text("name"))
            where (entry["valueFrom"]?["secretKeyRef"]).Text("name") != options.Secret
            select entry.Text("name");
        return hidden.Distinct();
    }

    /// <summary>The manifest's pod spec with release references.</summary>
    /// <param name="keys">Those of the Secret. Null: one entry in <c>envFrom</c> stands for all.</param>
    /// <param name="stamp">That of the fixed Secret.</param>
    public JsonNode SpecWith(SecretReference reference, string[]? keys, WorkloadOptions options, string stamp = "")
    {
        var spec = ManifestSpec();
        List<(JsonNode Container, string[] Prefixes)> chosen = [];
        foreach (var container in ContainersOf(spec).Where(_ => reference != SecretReference.None))
        {
            var use = SecretUse.Of(spec, container, options.Secret);
            if (use is not null && options.IsInPlaceFor(reference))
            {
                Append(container, "env", new() { ["name"] = Marker, ["value"] = $"{reference.Secret}@{stamp}" });
            }
            else if (options.Chooses(container.Text("name")))
            {
                chosen.Add((container, use is { Prefixes: [_, ..] prefixes } ? prefixes : [""]));
            }
        }

        var areTooMany = keys?.Length * chosen.Sum(static one => one.Prefixes.Length) > VariablesMax;
        foreach (var (container, prefixes) in chosen)
        {
            if (reference.File is not null)
            {
                Append(container, "volumeMounts", MountAt(reference.File));
            }
            else if (keys is null || areTooMany || (options.AvoidsEnv && container["envFrom"] is null))
            {
                AddSources(container, reference.Secret, prefixes);
            }
            else
            {
                AddVariables(container, reference.Secret, VariablesOf(keys, prefixes));
            }
        }

        // A merge patch keeps a list that it does not mention.
        spec["volumes"] ??= new JsonArray();
        if (reference.File is not null)
        {
            var secret = new JsonObject { ["secretName"] = reference.Secret };
            Append(spec, "volumes", new() { ["name"] = Volume, ["secret"] = secret });
        }

        return spec;
    }

    /// <summary>The key of each variable. A later <c>envFrom</c> entry wins.</summary>
    private static OrderedDictionary<string, string> VariablesOf(string[] keys, string[] prefixes)
    {
        OrderedDictionary<string, string> variables = [];
        foreach (var (prefix, key) in prefixes.SelectMany(_ => keys, static (prefix, key) => (prefix, key)))
        {
            variables[prefix + key] = key;
        }

        return variables;
    }

    private static void AddSources(JsonNode container, string secret, string[] prefixes)
    {
        foreach (var prefix in prefixes)
        {
            var source = new JsonObject { ["secretRef"] = new JsonObject { ["name"] = secret } };
            if (prefix != "")
            {
                source["prefix"] = prefix;
            }

            Append(container, "envFrom", source);
        }
    }

    /// <summary>Own entries win. They come last, so that their <c>$(NAME)</c> finds a setting.</summary>
    private static void AddVariables(JsonNode container, string secret, OrderedDictionary<string, string> variables)
    {
        var own = container.Items("env").ToList();
        var references = variables
            .ExceptBy(own.Select(static one => one.Text("name")), static one => one.Key)
            .Select(variable => new JsonObject
            {
                ["name"] = variable.Key,
                ["valueFrom"] = new JsonObject
                {
                    ["secretKeyRef"] = new JsonObject { ["name"] = secret, ["key"] = variable.Value },
                },
            })
            .DefaultIfEmpty(new() { ["name"] = Marker, ["value"] = secret });
        container["env"] = new JsonArray([.. references, .. own.Select(static one => one.DeepClone())]);
    }

    /// <summary>A subPath leaves the other files of the directory visible.</summary>
    private static JsonObject MountAt(string file) =>
        new()
        {
            ["name"] = Volume,
            ["mountPath"] = file,
            ["subPath"] = SecretReference.FileKey,
            ["readOnly"] = true,
        };

    private static void Append(JsonNode parent, string list, JsonObject item) =>
        (parent[list] ??= new JsonArray()).AsArray().Add((JsonNode)item);

    private static bool IsVolume(JsonNode item) => item.Text("name") == Volume;

    /// <summary>Null for an entry of the manifest. Empty for the mount, whose volume names the Secret.</summary>
    private static string? SecretOf(string list, JsonNode item)
    {
        if (list == "volumeMounts")
        {
            return IsVolume(item) ? "" : null;
        }

        var source = list == "env" ? item["valueFrom"]?["secretKeyRef"] : item["secretRef"];
        var name =
            source is null && item.Text("name") == Marker ? item.Text("value").Split('@')[0] : source.Text("name");
        return SettingsSecret.IsName(name) ? name : null;
    }

    private static JsonObject Without(JsonNode parent, string[] lists, Func<string, JsonNode, bool> isReference)
    {
        var copy = new JsonObject();
        foreach (var (field, value) in parent.AsObject())
        {
            if (!lists.Contains(field))
            {
                copy[field] = value?.DeepClone();
            }
            else if (parent.Items(field).Where(item => !isReference(field, item)).ToList() is [_, ..] kept)
            {
                copy[field] = new JsonArray([.. kept.Select(static item => item.DeepClone())]);
            }
        }

        return copy;
    }

    /// <summary>
    /// The release references that follow a <c>$(NAME)</c> for them. An apply may put a new entry first.
    /// </summary>
    private static IEnumerable<string> LateReferencesOf(JsonNode spec) =>
        from container in ContainersOf(spec)
        from entry in container.Items("env").Index()
        let value = entry.Item.Text("value")
        where value.Contains("$(", StringComparison.Ordinal)
        from later in container.Items("env").Skip(entry.Index + 1)
        where SecretOf("env", later) is not null && value.Contains($"$({later.Text("name")})", StringComparison.Ordinal)
        select $"{container.Text("name")} late {later.Text("name")}";

    private static string FingerprintOf(JsonNode spec)
    {
        var references = ReleaseReferencesOf(spec)
            .Select(static reference =>
                $"{reference.Container} {reference.List} {reference.Name} {reference.Secret} {reference.Detail}"
            );
        var text = string.Join('\n', references.Concat(LateReferencesOf(spec)).Order(StringComparer.Ordinal));
        return Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }
}

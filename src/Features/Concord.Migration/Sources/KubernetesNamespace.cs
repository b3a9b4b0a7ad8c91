using System.Text.Json;
using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Migration.Sources;

/// <summary>
/// Each container is an application. It gets its mounted files, then 'envFrom' in order, then 'env'. A ConfigMap or
/// Secret that one container takes whole becomes a part of it. The others are applications that containers import.
/// </summary>
internal sealed partial class KubernetesNamespace(SourceSet set, MigrationOptions options, List<Manifest> manifests)
{
    private static readonly string[] ProfileVariables =
    [
        "SPRING_PROFILES_ACTIVE",
        "DOTNET_ENVIRONMENT",
        "ASPNETCORE_ENVIRONMENT",
    ];

    private readonly Dictionary<(string Kind, string? Name), Map> _maps = manifests
        .Where(static one => one.HasData)
        .ToDictionary(static one => (one.Kind, (string?)one.Name), one => new Map(one, DataOf(set, one)));

    public void Read()
    {
        var containers = manifests.Where(static one => !one.HasData).SelectMany(ContainersOf).ToList();
        var names = containers.Select(static one => one.Name).ToHashSet();
        var users = containers
            .SelectMany(
                static one => one.Uses.Where(static use => use.IsWhole),
                static (one, use) => (use.Map, one.Name)
            )
            .Distinct()
            .ToLookup(static one => one.Map, static one => one.Name);
        foreach (var maps in _maps.Values.Where(map => users[map].Count() != 1).GroupBy(OwnerOf))
        {
            Add(
                maps.Key,
                maps.OrderBy(static map => map.IsSecret).SelectMany(map => LayersOf(maps.Key, new(map, map.Data))),
                null
            );
        }

        foreach (var container in containers)
        {
            var variables = container
                .Uses.Where(static use => !use.IsMounted)
                .SelectMany(static use => use.Entries)
                .ToLookup(static one => one.Name);
            NoteSpellings(container.Name, variables.Select(static one => one.Key));
            var layers = container.Uses.SelectMany(
                (use, i) =>
                    LayersOf(container.Name, use)
                        .Select(layer =>
                            layer with
                            {
                                Rank = use.IsMounted ? 0 : i + 1,

                                // Files are copied, because an import reaches all configurations.
                                Application =
                                    use.IsWhole && layer.Document.Original is null ? OwnerOf(use.Map) : container.Name,
                            }
                        )
            );
            Add(
                container.Name,
                layers,
                ProfileVariables
                    .Select(name => variables[name].LastOrDefault()?.Value)
                    .OfType<string>()
                    .FirstOrDefault()
            );
        }

        string OwnerOf(Map map) =>
            users[map].Count() == 1 ? users[map].First()
            : containers.Count == 0 && options.OnlyApplication is { } only ? only
            : names.Contains(map.Manifest.Name)
            || (map.IsSecret && containers.Count > 0 && _maps.ContainsKey(("ConfigMap", map.Manifest.Name)))
                ? $"{map.Manifest.Name}-{map.Manifest.Kind}"
            : map.Manifest.Name;
    }

    /// <summary>Programs differ in which one they read: curl takes http_proxy, and ignores HTTP_PROXY.</summary>
    private void NoteSpellings(string container, IEnumerable<string> variables)
    {
        foreach (
            var same in variables.GroupBy(static name => name, KeyText.Identity).Where(static one => one.Count() > 1)
        )
        {
            set.Doubt(
                container,
                $"The variables {string.Join(" and ", same)} are one key in Concord, "
                    + "so a program gets only one of them. Keep them in the manifest."
            );
        }
    }

    private void Add(string application, IEnumerable<Layer> layers, string? profiles)
    {
        // Without a variable, the environment stands for the profile.
        profiles ??= options.Environment is { } environment
            ? string.Join(
                ',',
                layers
                    .Select(static one => one.Profile)
                    .OfType<string>()
                    .Where(one => Names.Environment(one) == Names.Environment(environment))
                    .Append(environment)
                    .Concat(options.Profiles)
            )
            : null;
        new ProfileViews(set, options) { OnlyProfiles = profiles }.Add(application, layers);
    }

    private static List<Entry> DataOf(SourceSet set, Manifest manifest)
    {
        var isSecret = manifest.Kind == "Secret";
        var encoded = manifest
            .Top.At(isSecret ? "data" : "binaryData")
            .Members()
            .Select(one =>
                (
                    one.Name,
                    Value: one.Value.Text() is { } text && Credentials.IsEncryptedBySops(text)
                        ? text
                        : Base64Text.Decode(set, $"{manifest.Origin}, {one.Name}", one.Value.Text())
                )
            );
        var plain = manifest
            .Top.At(isSecret ? "stringData" : "data")
            .Members()
            .Select(static one => (one.Name, Value: (string?)(one.Value.Text() ?? "")));
        var data = plain
            .UnionBy(encoded, static one => one.Name)
            .Where(static one => one.Value is not null)
            .Select(one => new Entry(one.Name, one.Value!, isSecret))
            .ToList();
        if (data.Count == 0)
        {
            set.LeaveOut(manifest.Origin, "It has no text in 'data'.");
        }

        return data;
    }

    private IEnumerable<Container> ContainersOf(Manifest workload)
    {
        foreach (var (i, container) in workload.Pod.At("containers").Items().Index())
        {
            List<Use> uses = [.. Mounts(workload, container), .. EnvFrom(workload, container)];
            if (Env(workload, container, uses) is { Count: > 0 } env)
            {
                uses.Add(new(new(workload, []), env));
            }

            if (uses.Count == 0)
            {
                set.LeaveOut(workload.Origin, "It has no settings of its own.");
                continue;
            }

            yield return new(i == 0 ? workload.Name : $"{workload.Name}-{container.Text("name")}", uses);
        }
    }

    private IEnumerable<Use> Mounts(Manifest workload, JsonElement container) =>
        from volume in workload.Pod.At("volumes").Items()
        let mounts = container.At("volumeMounts").Items().Where(one => one.Text("name") == volume.Text("name")).ToList()
        where mounts.Count > 0
        from source in volume.At("projected", "sources").Items().Append(volume)
        from found in Find(workload, source, "")
        let items = found.Reference.At("items").Items().ToList()
        let entries = items.Count == 0
            ? found.Map.Data
            : items.Join(
                found.Map.Data,
                item => item.Text("key"),
                one => one.Name,
                (item, one) => one with { Name = item.Text("path") ?? one.Name }
            )
        select new Use(found.Map, [.. mounts.SelectMany(mount => Mounted(mount, entries)).Distinct()], IsMounted: true);

    private static IEnumerable<Entry> Mounted(JsonElement mount, IEnumerable<Entry> entries) =>
        mount.Text("subPath") is { Length: > 0 } only
            ? entries
                .Where(one => one.Name == only)
                .Select(one => one with { Name = Path.GetFileName(mount.Text("mountPath") ?? only) })
            : entries;

    private IEnumerable<Use> EnvFrom(Manifest workload, JsonElement container) =>
        from source in container.At("envFrom").Items()
        from found in Find(workload, source, "Ref")
        select new Use(
            found.Map,
            found.Map.Data.ConvertAll(one => one with { Name = source.Text("prefix") + one.Name })
        );

    private List<Entry> Env(Manifest workload, JsonElement container, List<Use> below)
    {
        var env = new List<Entry>();
        var known = below.Where(static use => !use.IsMounted).SelectMany(static use => use.Entries).Concat(env);
        foreach (var variable in container.At("env").Items())
        {
            var name = variable.Text("name") ?? "";
            var entry = variable.Text("valueFrom") is null
                ? Expand(variable.Text("value") ?? "", known)
                : Find(workload, variable.At("valueFrom"), "KeyRef")
                    .SelectMany(static found => found.Map.Data.Where(one => one.Name == found.Reference.Text("key")))
                    .FirstOrDefault();
            if (entry is null)
            {
                set.LeaveOut($"{workload.Origin}, {name}", "Its value is not in the export. Keep it in the manifest.");
                continue;
            }

            env.Add(entry with { Name = name });
        }

        return env;
    }

    /// <summary>Fills in $(NAME) from earlier variables. Null if only the pod knows one of them.</summary>
    private static Entry? Expand(string value, IEnumerable<Entry> known)
    {
        var used = new List<Entry?>();
        var text = Reference()
            .Replace(value, match =>
            {
                used.Add(
                    match.Value == "$$"
                        ? new("", "$", false)
                        : known.LastOrDefault(one => one.Name == match.Groups[1].Value)
                );
                return used[^1]?.Value ?? "";
            });
        return used.Contains(null) ? null : new("", text, used.Exists(static one => one!.IsSecret));
    }

    /// <summary>Follows the member configMap, secret, configMapRef, secretKeyRef and so on, if there is one.</summary>
    private IEnumerable<(Map Map, JsonElement Reference)> Find(Manifest workload, JsonElement source, string suffix)
    {
        foreach (var kind in (string[])["ConfigMap", "Secret"])
        {
            var reference = source.At(kind + suffix);
            var name = reference.Text("name") ?? reference.Text("secretName");
            if (_maps.TryGetValue((kind, name), out var map))
            {
                yield return (map, reference);
            }
            else if (name is not null)
            {
                set.Note(workload.Origin, $"It reads the {kind} {name}, which is not in the export.");
            }
        }
    }

    private IEnumerable<Layer> LayersOf(string application, Use use)
    {
        var origin = use.Map.Manifest.Origin;
        var isFile = use.Entries.ToLookup(static one =>
            !Credentials.IsEncryptedBySops(one.Value) && EmbeddedFiles.IsFile(one.Name, one.Value)
        );
        var files =
            from file in isFile[true]
            from layer in EmbeddedFiles.Layers(
                set,
                application,
                $"{origin}, {file.Name}",
                file.Name,
                file.Value,
                isFile[true].Select(one => one.Name)
            )
            select layer with
            {
                Document = layer.Document.Select(one => one with { IsSecret = file.IsSecret }),
            };
        var variables = VariablesOf(origin, isFile[false]);
        return variables.Settings.Count == 0 ? files : files.Append(new(application, null, variables) { Rank = 1 });
    }

    internal static SourceDocument VariablesOf(string origin, IEnumerable<Entry> entries)
    {
        var settings = entries.Select(static one => new Setting(
            ForeignKeys.DotNet(one.Name.Replace("__", ":", StringComparison.Ordinal)),
            one.Value
        )
        {
            IsSecret = one.IsSecret,
        });
        return new(origin, ForeignKeys.Normalise(settings)) { Rule = OverrideRule.Variables };
    }

    [GeneratedRegex(@"\$\$|\$\(([\w.-]+)\)")]
    private static partial Regex Reference();

    internal sealed record Entry(string Name, string Value, bool IsSecret);

    private sealed record Map(Manifest Manifest, List<Entry> Data)
    {
        public bool IsSecret => Manifest.Kind == "Secret";
    }

    /// <summary>The entries of a map as a container sees them.</summary>
    private sealed record Use(Map Map, List<Entry> Entries, bool IsMounted = false)
    {
        public bool IsWhole => Entries.ToHashSet().SetEquals(Map.Data);
    }

    private sealed record Container(string Name, List<Use> Uses);
}

using System.Text.RegularExpressions;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Serving;

namespace Concord.Migration.Sources;

/// <summary>
/// The export of Apollo's portal (OWNER/APP/ENV/APP+CLUSTER+NAMESPACE.EXT), a client's cache, or saved text views. A
/// cluster's namespace replaces that of the default cluster. An associated namespace overrides the public one by key.
/// </summary>
internal static partial class ApolloReader
{
    private const string DefaultCluster = "default";

    public static void Read(Export export, MigrationOptions options, SourceSet set)
    {
        var declared = export
            .Files.Where(static file => file.Extension == "metadata")
            .Select(file => ForeignJson.Parse(file.Path, file.Text(set)))
            .Where(static one => one.Text("isPublic") is not null)
            .ToLookup(static one => one.Text("name") ?? "", Names.Comparer);
        var owners = declared
            .SelectMany(static same => same)
            .Where(static one => one.Text("isPublic") == "true")
            .ToLookup(static one => one.Text("name") ?? "", static one => one.Text("appId"), Names.Comparer);
        var read = export
            .Files.Where(static file => file.Name[0] != '.' && Contents.FormatOf(file.Extension) is not null)
            .Select(file => ReadFile(file, export, options, set))
            .ToList();
        var apart = FoldersApart(read, options, set);
        var all = read.Select(one =>
                one with
                {
                    Id = apart.Contains(one.Folder) ? one.Id with { Environment = Names.Apart(one.Folder) } : one.Id,
                    IsPublic = owners[one.Id.Name].Contains(one.Id.Application),
                    IsDeclared = declared.Contains(one.Id.Name),
                }
            )
            .ToLookup(static one => one.Id);
        var ofApplication = all.Select(static one => one.Key).ToLookup(static id => id.Application);
        foreach (var own in all)
        {
            var id = own.Key;
            var owner = id with { Application = owners[id.Name].FirstOrDefault() ?? id.Application };
            var inherited = owner == id ? [] : all[owner];
            if (owner != id && !inherited.Any())
            {
                set.Doubt(id.ToString(), $"The export lacks the keys of this public namespace. Migrate {owner} too.");
            }

            // Apollo creates each namespace in every cluster. An empty one has no release, so clients skip it.
            var clusters = own.Concat(inherited)
                .Where(static one => one.IsServed)
                .Select(static one => one.Cluster)
                .ToList();
            if (clusters.Count == 0)
            {
                set.Note(id.ToString(), "It is empty, so clients get 404, as for a namespace without a release.");
            }

            foreach (var cluster in clusters.Prepend(DefaultCluster).Distinct())
            {
                var path = new ConfigPath(
                    set.Application(id.Application),
                    id.Environment,
                    NameOf(id),
                    LabelsOf(cluster)
                );
                List<SourceDocument> stack = [.. Served(inherited, cluster), .. Served(own, cluster)];
                Import[] imports = inherited.Any(static one => one.IsServed)
                    ? [new(set.Application(owner.Application), NameOf(owner))]
                    : [];
                if (stack.Count > 0)
                {
                    set.Add(new(path, stack, In(own, cluster) is { } found ? Named(set, found, path) : [], imports));
                }
            }
        }

        set.Note(export.Name, "The portal exports edits that are not released yet, and no grey releases.");

        string NameOf(NamespaceId id) =>
            Contents.StemOf(id.Name) is var stem
            && ofApplication[id.Application].Any(other => other.Name != id.Name && Contents.StemOf(other.Name) == stem)
                ? Names.Configuration(id.Name)
                : Names.Configuration(stem);
    }

    /// <summary>The environments that would share a namespace with another one, now or in an earlier part.</summary>
    private static HashSet<string> FoldersApart(List<Namespace> read, MigrationOptions options, SourceSet set)
    {
        var inFolders = read.FindAll(static one => one is { HasItems: true, Folder.Length: > 0 });
        var apart = inFolders
            .GroupBy(static one => (one.Id, one.Cluster), static one => one.Folder)
            .SelectMany(static folders => Names.Colliding(folders, ApolloNames.Environment))
            .Concat(
                inFolders
                    .Select(static one => one.Folder)
                    .Where(folder => ApolloNames.Apart(options.Earlier.Names, folder) is not null)
            )
            .ToHashSet(Names.Comparer);
        foreach (var folder in apart)
        {
            RequireAllOf(folder, read, options.Earlier.Names);
            set.Note(
                folder,
                $"Another environment is '{ApolloNames.Environment(folder)}', so this one is '{Names.Apart(folder)}'. "
                    + $"The old clients get it below /env/{folder}."
            );
        }

        return apart;
    }

    /// <summary>
    /// Earlier names do not tell which spelling they came from. If the environment moved without them, their clients
    /// would get 404.
    /// </summary>
    private static void RequireAllOf(string folder, List<Namespace> read, ForeignIndex earlier)
    {
        if (ApolloNames.Apart(earlier, folder) is not null)
        {
            return;
        }

        var usual = ApolloNames.Environment(folder);
        var exported = read.Select(static one =>
                $"{one.Id.Environment}/{one.Id.Application}/{one.Cluster}/{one.Id.Name}"
            )
            .ToHashSet(Names.Comparer);
        if (
            earlier
                .StartingWith(ForeignSystems.Apollo, $"{usual}/")
                .FirstOrDefault(one => !exported.Contains(one.Name)) is
            { } lacking
        )
        {
            throw new MigrationException(
                $"The export has {folder} beside another spelling of '{usual}', "
                    + $"and lacks {lacking.Name} of an earlier part.",
                "Migrate the earlier parts together with this one, with --force."
            );
        }
    }

    private static List<SourceDocument> Named(SourceSet set, Namespace space, ConfigPath home)
    {
        var (id, items) = (space.Id, space.Items);
        var name = $"{id.Environment}/{id.Application}/{space.Cluster}/{id.Name}";
        var file = new SourceFile(
            name,
            items is null ? NameList.FormatOf(ForeignSystems.Apollo, name) : ConfigFormat.Properties
        )
        {
            IsPublic = space.IsPublic,
            MayBePublic = !space.IsDeclared && !space.IsCached && Contents.StemOf(id.Name) != ConfigNames.DefaultName,
            HasByteOrderMark = space.HasByteOrderMark,
            Items = items
                ?.Where(static one => one.Key.Length > 0)
                .Select(static one => KeyValuePair.Create(one.Key, one.Value))
                .ToList(),
        };
        var text = items is null
            ? null
            : ItemTexts.Properties(items.Select(static one => (one.Key, one.Value, one.Comment)));
        List<SourceDocument> named = [.. space.Documents.Select(one => set.Name(file, one, text: text))];
        named.ForEach(one => (one.Section!.Home, one.Section.Base) = (home, home.Environment));
        return named;
    }

    private static Labels LabelsOf(string cluster) =>
        cluster == DefaultCluster
            ? Labels.Empty
            : Labels.From([new("cluster", ForeignNames.Label(cluster))], "cluster");

    private static IReadOnlyList<SourceDocument> Served(IEnumerable<Namespace> clusters, string cluster) =>
        (In(clusters, cluster) ?? In(clusters, DefaultCluster))?.Documents ?? [];

    private static Namespace? In(IEnumerable<Namespace> clusters, string cluster) =>
        clusters.Where(one => one.IsServed && one.Cluster == cluster).ToList() switch
        {
            [] => null,
            [var only] => only,
            [var one, var other, ..] => throw new MigrationException(
                $"{one.Documents[0].Origin} and {other.Documents[0].Origin} are the same namespace.",
                "Put the files into folders APP/ENV, or leave one out with --exclude."
            ),
        };

    private static Namespace ReadFile(ExportFile file, Export export, MigrationOptions options, SourceSet set)
    {
        var (application, cluster, name) = (file.Extension == "properties" ? file.Stem : file.Name).Split('+', 3) switch
        {
            [var id, var ofCluster, var rest] => (id, ofCluster, rest),
            var parts => (
                options.OnlyApplication
                    ?? file.Folders.LastOrDefault(static one => !Names.IsUsualEnvironment(one))
                    ?? export.Name,
                DefaultCluster,
                string.Join('+', parts)
            ),
        };
        var folder =
            file.Folders is [.., var above, not "config-cache"] && above == application
                ? file.Folders[^1]
                : file.Folders.LastOrDefault(Names.IsUsualEnvironment);
        var environment = ApolloNames.Environment(folder ?? options.Environment ?? ConfigNames.DefaultEnvironment);
        return Parse(file, new(application, environment, name), cluster, set) with { Folder = folder ?? "" };
    }

    private static Namespace Parse(ExportFile file, NamespaceId id, string cluster, SourceSet set)
    {
        var text = file.Text(set);
        var (hasKeys, isCached) = (file.Extension == "properties", JavaHeader().IsMatch(text));
        List<Item> items =
        [
            .. ExportedItems().IsMatch(text) && (hasKeys || ContentItem().IsMatch(text)) ? Items(file.Path, text)
            : isCached ? JavaProperties.Read(text).Select(static one => new Item(one.Key, one.Value, null))
            : hasKeys ? TextView(file.Path, text)
            : text.Length == 0 ? []
            : [new Item("content", text, null)],
        ];
        var settings = Settings(items);
        var space = new Namespace(id, cluster, [new(file.Path, settings)])
        {
            Items = items,
            HasItems = settings.Count > 0,
            IsCached = isCached,
        };

        // Apollo knows no other formats, so redis.conf has keys.
        var extension = Path.GetExtension(id.Name).ToLowerInvariant();
        if (hasKeys && extension is not (".yaml" or ".yml" or ".json" or ".xml" or ".txt"))
        {
            return space;
        }

        return settings is [{ Key: "content", Text: var content }]
            ? space with
            {
                Documents = Contents.ReadOrKeep(
                    set,
                    file.Path,
                    content.TrimStart('\uFEFF'),
                    Contents.FormatOf(extension) ?? ConfigFormat.Text
                ),
                Items = null,
                HasByteOrderMark = content.StartsWith('\uFEFF'),
            }
            : space with
            {
                Items = settings.Count == 0 && !hasKeys ? null : items,
            };
    }

    /// <summary>An item without a key is a comment for the next one, or an empty line.</summary>
    private static List<Setting> Settings(IEnumerable<Item> items)
    {
        var (settings, comment) = (new List<Setting>(), "");
        foreach (var item in items)
        {
            comment = $"{comment}\n{item.Comment?.TrimStart('#', '!', ' ')}".Trim();
            if (item.Key.Length > 0)
            {
                settings.Add(new(SpringKeys.Split(item.Key), item.Value) { Comment = comment });
                comment = "";
            }
        }

        return ForeignKeys.Normalise(settings);
    }

    private static IEnumerable<Item> Items(string origin, string json) =>
        ForeignJson
            .Parse(origin, json)
            .Items()
            .Select(static one => new Item(one.Text("key") ?? "", one.Text("value") ?? "", one.Text("comment")));

    /// <summary>A key ends at the first '=', and <c>\n</c> is the only escape.</summary>
    private static IEnumerable<Item> TextView(string origin, string text) =>
        text.Split(["\r\n", "\n", "\r"], StringSplitOptions.TrimEntries)
            .Select(
                (line, i) =>
                    line is "" or ['#' or '!', ..] ? new Item("", "", line)
                    : line.Split('=', 2, StringSplitOptions.TrimEntries) is [var key, var value]
                        ? new(key, value.Replace("\\n", "\n", StringComparison.Ordinal), null)
                    : throw MigrationException.Malformed(origin, $"line {i + 1} has no '='.")
            );

    [GeneratedRegex(@"\A\s*\[\s*[{\]]")]
    private static partial Regex ExportedItems();

    [GeneratedRegex(@"""key""\s*:\s*""content""")]
    private static partial Regex ContentItem();

    /// <summary>The date that Java writes above the properties, as in the cache of a client.</summary>
    [GeneratedRegex(@"\A(?:#Persisted by|#\w{3} \w{3} \d\d \d\d:\d\d:\d\d )")]
    private static partial Regex JavaHeader();

    private sealed record Item(string Key, string Value, string? Comment);

    private sealed record NamespaceId(string Application, string Environment, string Name)
    {
        public override string ToString() => $"{Environment}/{Application}/{Name}";
    }

    private sealed record Namespace(NamespaceId Id, string Cluster, IReadOnlyList<SourceDocument> Documents)
    {
        /// <summary>Null for a namespace that has a text.</summary>
        public IReadOnlyList<Item>? Items { get; init; }

        /// <summary>Its environment as the export spells it. Empty if the export names none.</summary>
        public string Folder { get; init; } = "";

        public bool HasItems { get; init; }

        public bool HasByteOrderMark { get; init; }

        public bool IsPublic { get; init; }

        /// <summary>The export has its metadata.</summary>
        public bool IsDeclared { get; init; }

        /// <summary>It is from the cache of a client, so it has a release, and includes the public keys.</summary>
        public bool IsCached { get; init; }

        /// <summary>An empty public namespace keeps its name, so that later keys reach other applications.</summary>
        public bool IsServed => HasItems || (Cluster == DefaultCluster && Items is not null && (IsPublic || IsCached));
    }
}

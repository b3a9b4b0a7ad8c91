using System.Text.RegularExpressions;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Migration.Sources;

/// <summary>
/// The output of 'consul kv export'. The first folder below the prefix is an application, with or without a profile.
/// All services read the folder 'application' too, as in Spring Cloud Consul.
/// </summary>
internal static partial class ConsulReader
{
    public static string LostFlags(string flags) => $"Its Flags are {flags}. Concord stores none, so clients get 0.";

    public static void Read(Export export, MigrationOptions options, SourceSet set)
    {
        var pairs = export
            .Files.Where(file => file.Extension == "json" || export.Files.Count == 1)
            .SelectMany(file => Pairs(file, set))
            .ToList();
        var prefix = options.Prefix?.Split('/', StringSplitOptions.RemoveEmptyEntries) ?? TeamPrefix(pairs);
        var entries = new List<Entry>();
        foreach (var values in pairs.Distinct().GroupBy(static one => one.Key, static one => one.Value))
        {
            var path = values.Key.Split('/', StringSplitOptions.RemoveEmptyEntries);
            var start = prefix
                ?? (path is ["config" or "configs" or "configuration" or "configurations", _, ..] ? path[..1] : []);
            if (values.Count() > 1)
            {
                throw new MigrationException(
                    $"The key {values.Key} has two values.",
                    "Migrate one export at a time, each with its --environment."
                );
            }

            if (path.Length > start.Length && path.AsSpan().StartsWith(start))
            {
                entries.Add(Locate(values.Key, path[start.Length..], values.First(), options));
            }
            else
            {
                set.LeaveOut(values.Key, "It is not below --prefix.");
            }
        }

        var exported = entries.Select(static one => one.Key).ToHashSet();
        var folders = Classified(entries, options.Earlier, set).GroupBy(static one => (one.Application, one.Profile));
        new ProfileViews(set, options).AddWithShared([
            .. folders.SelectMany(folder => LayersOf([.. folder], exported, options.Earlier, set)),
        ]);
    }

    private static IEnumerable<(string Key, string Value)> Pairs(ExportFile file, SourceSet set)
    {
        var items = ForeignJson.Parse(file.Path, file.Text(set)).Items().ToList();
        if (items.Count == 0 || items.Exists(static item => item.Text("key") is null))
        {
            set.LeaveOut(file.Path, "It is not a list of keys and values.");
            yield break;
        }

        foreach (var item in items)
        {
            var key = item.Text("key")!;
            if (item.Text("flags") is not (null or "0") and var flags)
            {
                set.Doubt(key, LostFlags(flags));
            }

            var value = Base64Text.Decode(set, $"{file.Path}, {key}", item.Text("value"), key);
            if (value is not null && (value.Length > 0 || !key.EndsWith('/')))
            {
                yield return (key, value);
            }
        }
    }

    /// <summary>Recognises TEAM/config/APP, if all keys are documents of applications in that folder.</summary>
    private static string[]? TeamPrefix(List<(string Key, string Value)> pairs) =>
        pairs.Count > 1
        && pairs[0].Key.Split('/') is [var team, "config", _, ..]
        && pairs.TrueForAll(one =>
            one.Key.StartsWith($"{team}/config/", StringComparison.Ordinal)
            && IsDocument(one.Value)
            && !one.Key.Contains("/config/appsettings", StringComparison.OrdinalIgnoreCase)
        )
            ? [team, "config"]
            : null;

    /// <summary>Finds APP,ENV or APP-ENV, APP/ENV and ENV/APP at the start of a key.</summary>
    private static Entry Locate(string key, string[] path, string value, MigrationOptions options)
    {
        var isDocument = IsDocument(value) || EmbeddedFiles.IsFile(path[^1], value);
        var folders = path.Length - (isDocument && path[^1] != "data" ? 0 : 1);
        if (folders == 0)
        {
            return new(key, options.OnlyApplication ?? "consul", null, path, value);
        }

        var first = path.Length == 1 ? Contents.StemOf(path[0]) : path[0];
        var context = Context().Match(first);
        var (name, profile) = (context.Groups["name"].Value, context.Groups["profile"].Value);
        return context.Groups["explicit"].Success || (IsProfile(profile) && !options.Applications.Contains(first))
                ? new(key, name, profile, path[1..], value)
            : folders > 1 && IsProfile(first) ? new(key, Contents.StemOf(path[1]), first, path[2..], value)
            : folders > 1 && (IsProfile(Contents.StemOf(path[1])) || (isDocument && path is [_, _, "data"]))
                ? new(key, first, Contents.StemOf(path[1]), path[2..], value)
            : new(key, first, null, path[1..], value);

        bool IsProfile(string text) => Names.IsUsualEnvironment(text) || options.Profiles.Contains(text);
    }

    /// <summary>One line such as <c>Server=db</c> or <c>Note: closed</c> is a value.</summary>
    private static bool IsDocument(string value) =>
        Contents.Guess(value) is var format and not ConfigFormat.Text
        && value.Trim().Contains(format == ConfigFormat.Json ? '"' : '\n', StringComparison.Ordinal);

    /// <summary>True for a key of its folder. Any other entry is a document of its own.</summary>
    /// <param name="mayStandAlone">A value that looks like a document counts as one.</param>
    private static bool IsPlain(Entry entry, bool mayStandAlone) =>
        entry.Rest switch
        {
            [] => false,
            _ when EmbeddedFiles.IsFile(entry.Rest[^1], entry.Value) => false,
            ["data"] when entry.Format != ConfigFormat.Text => false,
            [_] => !(mayStandAlone && IsDocument(entry.Value)),
            _ => true,
        };

    /// <summary>
    /// A key may become a document, or the reverse, and its folder may change with that. Its earlier name goes, or it
    /// would be served twice.
    /// </summary>
    private static List<Entry> Classified(List<Entry> entries, EarlierParts earlier, SourceSet set)
    {
        var earlierFolders = entries
            .SelectMany(static one => one.Ancestors)
            .Distinct()
            .SelectMany(folder => earlier.KeysOf($"{set.Base}/{folder}"), static (folder, one) => (folder, one.Key))
            .ToLookup(static one => one.folder + one.Key, static one => one.folder);
        var counts = entries.CountBy(static one => (one.Application, one.Profile)).ToDictionary();
        return entries.ConvertAll(entry =>
        {
            var name = $"{set.Base}/{entry.Key}";
            var wasDocument = earlier.Names.Find(ForeignSystems.Consul, name) is not null;
            var isAlone = wasDocument || counts[(entry.Application, entry.Profile)] == 1;
            var isPlain = IsPlain(entry, isAlone && !earlierFolders[entry.Key].Contains(entry.Folder));
            if (isPlain && wasDocument)
            {
                // The folder may get the configuration that the document had.
                set.Superseded.UnionWith([name, $"{set.Base}/{entry.Folder}"]);
            }

            var left = earlierFolders[entry.Key].Where(folder => !isPlain || folder != entry.Folder);
            set.Superseded.UnionWith(left.Select(folder => $"{set.Base}/{folder}"));
            return entry with { IsPlain = isPlain };
        });
    }

    /// <param name="exported">All keys of the export.</param>
    private static List<Layer> LayersOf(
        List<Entry> folder,
        HashSet<string> exported,
        EarlierParts earlier,
        SourceSet set
    )
    {
        var layers = new List<Layer>();
        var names = folder.ConvertAll(static one => string.Join('-', one.Rest));
        foreach (var entry in folder.Where(static one => !one.IsPlain))
        {
            var (key, application, profile, rest, value) = entry;
            var (format, name) = (entry.Format, new SourceFile($"{set.Base}/{key}", entry.Format));
            if (rest is [.., var file] && EmbeddedFiles.IsFile(file, value))
            {
                var embedded = EmbeddedFiles.Layers(set, application, key, string.Join('-', rest), value, names);
                layers.AddRange(
                    embedded.Select(one => (one with { Profile = one.Profile ?? profile }).Named(set, name))
                );
            }
            else
            {
                var documents = Contents.ReadOrKeep(set, key, value, format, entry.IsJava);
                layers.AddRange(
                    SpringLayers.Of(set, application, profile, documents).Select(one => one.Named(set, name))
                );
            }
        }

        return
        [
            .. layers,
            .. folder
                .Where(static one => one.IsPlain)
                .GroupBy(static one => one.Folder)
                .Select(keys => KeysOf(WithEarlier([.. keys], exported, earlier, set), set)),
        ];
    }

    /// <summary>
    /// A folder is one document. Earlier keys keep their order in it, unless the export has them elsewhere.
    /// </summary>
    private static List<Entry> WithEarlier(
        List<Entry> keys,
        HashSet<string> exported,
        EarlierParts earlier,
        SourceSet set
    )
    {
        if (earlier.AreReplaced)
        {
            return keys;
        }

        var (first, all) = (keys[0], new OrderedDictionary<string, Entry>());
        var own = keys.Select(static one => one.Key).ToHashSet();
        foreach (var (key, value, _) in earlier.KeysOf($"{set.Base}/{first.Folder}"))
        {
            var whole = first.Folder + key;
            if (own.Contains(whole) || !exported.Contains(whole))
            {
                all[whole] = first with { Key = whole, Rest = key.Split('/'), Value = value };
            }
        }

        keys.ForEach(one => all[one.Key] = one);
        if (all.Count > keys.Count)
        {
            set.Note(
                first.Folder,
                $"It keeps the keys that the export lacks ({all.Count - keys.Count}). --force removes them."
            );
        }

        return [.. all.Values];
    }

    /// <summary>Beside plain values, a document is a value too, such as a variable that holds JSON.</summary>
    private static Layer KeysOf(List<Entry> keys, SourceSet set)
    {
        var (first, settings) = (keys[0], new List<Setting>());
        var areDocuments = keys.TrueForAll(static one => IsDocument(one.Value));
        foreach (var one in keys)
        {
            KeyPart[] parts = [.. one.Rest.SelectMany(SpringKeys.Split)];
            if (
                areDocuments
                && Contents.ReadOrKeep(set, one.Key, one.Value, one.Format, one.IsJava) is [{ IsText: false } inner]
            )
            {
                set.Note(
                    one.Key,
                    "It holds a document. Concord's clients get its settings below this key, not its text."
                );
                settings.AddRange(
                    inner.Settings.Select(setting => setting with { Parts = [.. parts, .. setting.Parts] })
                );
            }
            else
            {
                settings.Add(new(parts, one.Value));
            }
        }

        var file = new SourceFile($"{set.Base}/{first.Folder}", ConfigFormat.Yaml)
        {
            Items = keys.ConvertAll(static one => KeyValuePair.Create(one.Key[one.Folder.Length..], one.Value)),
        };
        var source = new SourceDocument(first.Folder is "" ? "/" : first.Folder, ForeignKeys.Normalise(settings))
        {
            Rule = OverrideRule.Spring,
        };
        return new(first.Application, first.Profile, set.Name(file, source, text: ItemTexts.Folder(file.Items)));
    }

    [GeneratedRegex(@"\A(?:(?<name>.+?)(?<explicit>,|::)|(?<name>.+)[-_.:])(?<profile>.+)\z")]
    private static partial Regex Context();

    /// <param name="Rest">The parts of the key after its application and profile.</param>
    private sealed record Entry(string Key, string Application, string? Profile, string[] Rest, string Value)
    {
        /// <summary>The key without its rest. It is empty, or ends in '/'.</summary>
        public string Folder => string.Concat(Key.Split('/').SkipLast(Rest.Length).Select(static part => part + "/"));

        /// <summary>All folders above the key, from the top.</summary>
        public IEnumerable<string> Ancestors =>
            Key.Index().Where(static one => one.Item == '/').Select(one => Key[..(one.Index + 1)]).Prepend("");

        public bool IsPlain { get; init; }

        public ConfigFormat Format => Contents.FormatOf(Path.GetExtension(Key)) ?? Contents.Guess(Value);

        public bool IsJava =>
            Rest is ["data"] || Key.StartsWith("config/", StringComparison.Ordinal) || Contents.HasSpringKeys(Value);
    }
}

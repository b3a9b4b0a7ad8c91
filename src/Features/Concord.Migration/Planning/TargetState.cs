using System.Runtime.InteropServices;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Migration.Planning;

/// <summary>The documents that Concord will have. It resolves views with the server's parsers and merge.</summary>
public sealed class TargetState
{
    private readonly Dictionary<ConfigPath, (ConfigDocument Document, Lazy<ConfigNode> Tree)> _documents = [];

    /// <summary>By the main document of their layer.</summary>
    private readonly Dictionary<ConfigPath, HashSet<ConfigPath>> _sections = [];

    /// <summary>The server takes foreign names from this user.</summary>
    public bool AcceptsForeignNames { get; set; }

    /// <summary>The documents that exist only as drafts.</summary>
    public IReadOnlySet<ConfigPath> Unpublished { get; init; } = new HashSet<ConfigPath>();

    internal IEnumerable<ConfigPath> Paths => _documents.Keys;

    public void Put(ConfigPath path, ConfigDocument document)
    {
        path = path with { Environment = Names.Environment(path.Environment) };
        _documents[path] = (document, new(() => document.Parse(path.Name)));
        if (path.IsSection)
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_sections, path.Main, out _) ??= []).Add(path);
        }
    }

    /// <summary>The settings of a service that asks for this configuration, with these labels.</summary>
    /// <param name="replaced">A layer that has another tree than its document.</param>
    public Dictionary<string, Setting> Effective(
        ConfigPath path,
        (ConfigPath Path, ConfigNode Tree)? replaced = null
    ) => Merge([.. Imported(path), path], layer => layer == replaced?.Path ? replaced.Value.Tree : TreeOf(layer));

    public ConfigDocument? Document(ConfigPath path) => _documents.GetValueOrDefault(path).Document;

    /// <summary>The entries of each list of foreign names.</summary>
    public Dictionary<ConfigPath, List<ForeignDocument>> NameLists() =>
        _documents
            .Keys.Where(NameList.IsList)
            .ToDictionary(static path => path, path => NameList.Parse(path, TreeOf(path)!));

    /// <param name="isReplaced">The export replaces the documents that it has, so their other keys go.</param>
    public EarlierParts AsEarlierParts(bool isReplaced) =>
        new(new(NameLists().Values.SelectMany(static names => names)), Document) { AreReplaced = isReplaced };

    /// <summary>The names of the export's system that the export lacks, such as those of its earlier parts.</summary>
    internal IEnumerable<ForeignDocument> OtherNames(SourceSet source) => NamesOf(source, areOwn: false);

    /// <summary>The names that the export replaces or removes, as an earlier migration has stored them.</summary>
    internal IEnumerable<ForeignDocument> OwnNames(SourceSet source) => NamesOf(source, areOwn: true);

    internal void Remove(ConfigPath path)
    {
        _documents.Remove(path);
        _sections.GetValueOrDefault(path.Main)?.Remove(path);
    }

    internal List<ConfigPath> SectionsOf(ConfigPath main) =>
        [.. (_sections.GetValueOrDefault(main) ?? []).OrderBy(static one => one.Rank)];

    /// <summary>The layers of one configuration, lowest first. Some may not exist.</summary>
    internal IEnumerable<ConfigPath> LayersOf(ConfigPath path)
    {
        var defaults = path with { Environment = ConfigNames.DefaultEnvironment };
        var (plainDefaults, plain) = (defaults with { Selector = Labels.Empty }, path with { Selector = Labels.Empty });
        ConfigPath[] layers =
        [
            .. Layer(plainDefaults),
            .. SectionsOf(plainDefaults).Where(one => one.AppliesIn(path.Environment)),
            .. Layer(plain),
            .. Layer(defaults),
            .. Layer(path),
        ];
        return layers.Distinct();

        IEnumerable<ConfigPath> Layer(ConfigPath main) =>
            SectionsOf(main).Where(static one => !one.IsConditional).Append(main);
    }

    internal IEnumerable<(string Importer, Import Import)> AllImports() =>
        _documents
            .Keys.Where(static path => path.IsImports)
            .SelectMany(ImportsOf, static (path, import) => (path.Application, import));

    internal IEnumerable<string> ImportersOf(IReadOnlySet<string> applications) =>
        AllImports().Where(one => applications.Contains(one.Import.Application)).Select(static one => one.Importer);

    internal HashSet<string> ApplicationsWith(string name) =>
        [.. _documents.Keys.Where(path => path.Name == name).Select(static path => path.Application)];

    internal bool Has(ConfigPath path) => _documents.ContainsKey(path);

    internal IReadOnlyList<Import> ImportsOf(ConfigPath path) =>
        LayersOf(path with { Name = ConfigNames.ImportsName, Selector = Labels.Empty }).LastOrDefault(Has) is { } list
            ? Imports.Parse(_documents[list].Document, path.Application)
            : [];

    /// <summary>The settings that the service imports for its other configurations.</summary>
    internal Dictionary<string, Setting> ImportedForOthers(ConfigPath path) =>
        Merge(Imported(path).Where(import => import.Name != path.Name), TreeOf);

    private IEnumerable<ForeignDocument> NamesOf(SourceSet source, bool areOwn)
    {
        var own = source.OwnNames.ToHashSet(
            source.System == ForeignSystems.Apollo ? Names.Comparer : StringComparer.Ordinal
        );
        return NameLists()
            .Values.SelectMany(static names => names)
            .Where(name => name.System == source.System && own.Contains(name.Name) == areOwn);
    }

    private Dictionary<string, Setting> Merge(IEnumerable<ConfigPath> paths, Func<ConfigPath, ConfigNode?> treeOf)
    {
        var merged = new ConfigNode("");
        foreach (var tree in paths.SelectMany(LayersOf).Select(treeOf).OfType<ConfigNode>())
        {
            LayerMerge.Apply(merged, tree, layer: 0);
        }

        return Contents.SettingsOf(merged, []).ToDictionary(static one => one.Key, KeyText.Identity);
    }

    private IEnumerable<ConfigPath> Imported(ConfigPath path) =>
        ImportsOf(path).Select(import => path with { Application = import.Application, Name = import.Name });

    private ConfigNode? TreeOf(ConfigPath path) => _documents.GetValueOrDefault(path).Tree?.Value;
}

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

    public void Put(ConfigPath path, ConfigDocument document) =>
        _documents[path with { Environment = Names.Environment(path.Environment) }] = (
            document,
            new(() => document.Parse(path.Name))
        );

    /// <summary>The settings of a service that asks for this configuration, with these labels.</summary>
    /// <param name="own">Replaces the document at the path itself.</param>
    public Dictionary<string, Setting> Effective(ConfigPath path, ConfigNode? own = null) =>
        Merge([.. Imported(path), path], layer => (layer == path ? own : null) ?? TreeOf(layer));

    internal IEnumerable<string> ImportersOf(IReadOnlySet<string> applications) =>
        _documents
            .Keys.Where(path => path.IsImports && ImportsOf(path).Any(one => applications.Contains(one.Application)))
            .Select(static path => path.Application);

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

    private static Dictionary<string, Setting> Merge(
        IEnumerable<ConfigPath> paths,
        Func<ConfigPath, ConfigNode?> treeOf
    )
    {
        var merged = new ConfigNode("");
        foreach (var tree in paths.SelectMany(LayersOf).Select(treeOf).OfType<ConfigNode>())
        {
            LayerMerge.Apply(merged, tree, layer: 0);
        }

        return Contents.SettingsOf(merged, []).ToDictionary(static one => one.Key, KeyText.Identity);
    }

    private static IEnumerable<ConfigPath> LayersOf(ConfigPath path)
    {
        var defaults = path with { Environment = ConfigNames.DefaultEnvironment };
        ConfigPath[] layers =
        [
            defaults with
            {
                Selector = Labels.Empty,
            },
            path with
            {
                Selector = Labels.Empty,
            },
            defaults,
            path,
        ];
        return layers.Distinct();
    }

    private IEnumerable<ConfigPath> Imported(ConfigPath path) =>
        ImportsOf(path).Select(import => path with { Application = import.Application, Name = import.Name });

    private ConfigNode? TreeOf(ConfigPath path) => _documents.GetValueOrDefault(path).Tree?.Value;
}

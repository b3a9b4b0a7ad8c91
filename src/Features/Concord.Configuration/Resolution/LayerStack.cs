using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Resolution;

/// <summary>
/// Merges layers without copying them: the result is slices of their <see cref="FlatLayer"/>s. So an importer costs
/// only what it overrides and the references that it fills in. It covers layers that agree on their structure and are
/// within all limits. <see cref="LayerMerge"/> defines the result, and handles all other views.
/// </summary>
internal sealed class LayerStack
{
    /// <summary>Each layer is compared with each other one.</summary>
    private const int LayersMax = 32;

    private LayerStack(List<FlatLayer> layers, SettingList settings) => (Layers, Settings) = (layers, settings);

    /// <summary>Lowest first.</summary>
    public IReadOnlyList<FlatLayer> Layers { get; }

    /// <summary>References are not filled in.</summary>
    public SettingList Settings { get; }

    /// <summary>Null if the view imports nothing, or needs a full merge.</summary>
    public static LayerStack? Of(ConfigState state, IReadOnlyList<Layer> view)
    {
        if (
            view is not [{ Kind: < LayerKind.Default }, ..]
            || view.Count > LayersMax
            || Read(state, view) is not { } layers
        )
        {
            return null;
        }

        SettingList? settings = null;
        foreach (var (number, layer) in layers.Index())
        {
            var replaced = new List<string>();
            if (
                !layers
                    .Skip(number + 1)
                    .All(upper =>
                        TryFindReplaced(layer.Tree, upper.Tree, null, replaced)
                        && KeySpelling.Follow(upper.Tree, layer.Tree) == upper.Tree
                    )
            )
            {
                return null;
            }

            var visible = Without(layer, number, replaced);
            settings = settings?.With(visible) ?? visible;
        }

        // A stack retains the replaced settings too. If they are the greater part, a copy is smaller.
        return 2 * settings!.Size.TextBytes >= layers.Sum(static layer => layer.TextBytes)
            ? new(layers, settings)
            : null;
    }

    /// <summary>The merged tree. Only rendering needs it, so it is not kept.</summary>
    public ConfigNode Tree()
    {
        var tree = new ConfigNode("");
        foreach (var (number, layer) in Layers.Index())
        {
            LayerMerge.Apply(tree, layer.Tree, number);
        }

        return tree;
    }

    /// <summary>The settings that <see cref="Interpolation"/> needs, in order: references and their targets.</summary>
    public IEnumerable<ResolvedSetting> ToInterpolate()
    {
        var keys = new SortedSet<string>(KeyText.ByteOrder);
        foreach (var (key, text, _) in Layers.SelectMany(static layer => layer.Templates))
        {
            if (NamesIn(text) is not { } names)
            {
                return Settings;
            }

            keys.Add(key);
            foreach (var name in names.SelectMany(Interpolation.Spellings).Distinct())
            {
                keys.UnionWith(Layers.Select(layer => layer.Spelling(name)).OfType<string>());
            }
        }

        return keys.Select(Settings.Find).OfType<ResolvedSetting>();
    }

    /// <summary>The names in the references of a text. Null if one is nested or malformed.</summary>
    private static HashSet<string>? NamesIn(string text)
    {
        var names = new HashSet<string>();
        for (var at = 0; (at = text.IndexOf("${", at, StringComparison.Ordinal)) >= 0; at += 2)
        {
            if (at > 0 && text[at - 1] == '$')
            {
                continue;
            }

            var rest = text.AsSpan(at + 2);
            var end = rest.IndexOfAny('}', '$');
            if (end < 0 || rest[end] == '$')
            {
                return null;
            }

            names.Add(rest[..end].ToString());
        }

        return names;
    }

    private static List<FlatLayer>? Read(ConfigState state, IReadOnlyList<Layer> view)
    {
        var layers = new List<FlatLayer>(view.Count);
        var (nodes, bytes) = (0, 0L);
        foreach (var layer in view)
        {
            try
            {
                layers.Add(FlatLayer.Of(state, layer.Head));
            }
            catch (ConfigException)
            {
                // The full merge reports it as a problem of the view.
                return null;
            }

            (nodes, bytes) = (nodes + layers[^1].Nodes, bytes + layers[^1].TextBytes);
            if (nodes > ConfigLimits.KeysPerView || bytes > ConfigLimits.ViewBytes)
            {
                return null;
            }
        }

        return layers;
    }

    /// <summary>
    /// Collects the keys of the lower values and lists that the upper group replaces. False if the two differ in what
    /// is a group, or in its spelling.
    /// </summary>
    private static bool TryFindReplaced(ConfigNode lower, ConfigNode upper, string? key, List<string> replaced)
    {
        foreach (var child in (lower.Children.Count < upper.Children.Count ? lower : upper).Children)
        {
            if (!lower.TryGet(child.Name, out var below) || !upper.TryGet(child.Name, out var above))
            {
                continue;
            }

            var inner = KeyText.Join(key, below.Name);
            if (IsAtom(below) && IsAtom(above))
            {
                replaced.Add(inner);
            }
            else if (
                !IsGroup(below)
                || !IsGroup(above)
                || below.Name != above.Name
                || !TryFindReplaced(below, above, inner, replaced)
            )
            {
                return false;
            }
        }

        return true;

        static bool IsAtom(ConfigNode node) => node.IsList || node is { Value.IsBlank: false, Children.Count: 0 };

        static bool IsGroup(ConfigNode node) => node is { IsList: false, Value: null, IsEmpty: false };
    }

    private static SettingList Without(FlatLayer layer, int number, List<string> replaced)
    {
        // A key and the keys below it need not be neighbours: "a-b" lies between "a" and "a:0".
        var hidden = new List<(int Start, int End)> { (layer.Count, layer.Count) };
        foreach (var key in replaced)
        {
            hidden.Add((IndexOf(key), IndexOf(key + '\0')));
            hidden.Add((IndexOf(key + KeyText.Separator), IndexOf(key + (char)(KeyText.Separator + 1))));
        }

        hidden.Sort();
        var (slices, at) = (new List<SettingList.Slice>(), 0);
        foreach (var (start, end) in hidden)
        {
            slices.Add(new(layer.Block, at, start, number));
            at = Math.Max(at, end);
        }

        return new(slices);

        int IndexOf(string key) => layer.Block.LowerBound(key, 0, layer.Count);
    }
}

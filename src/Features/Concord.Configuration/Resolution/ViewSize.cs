using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Resolution;

/// <summary>
/// Stops the merge of a view before it fills the memory. A publish cannot do that alone, because the labels of a reader
/// may combine any overlays. A release without <c>LimitsViews</c> was not checked against them. Only the memory
/// limits its settings, so that its services keep them.
/// </summary>
internal sealed class ViewSize(ConfigState state, ViewLayers layers)
{
    // The memory that the servers which published such releases needed for a view, as measured.
    private const int GroupBytes = 700;
    private const int KeyBytes = 520;
    private const int CharacterBytes = 4;

    private readonly Dictionary<long, bool> _isLimited = [];

    /// <summary>The weight that may be added before the tree is measured again.</summary>
    private long _room = ConfigLimits.KeysPerDocument;

    /// <summary>The groups and values of a document, and one more for each hundred characters.</summary>
    public static int Weight(ConfigNode document)
    {
        var size = Measure(document, 0, static _ => true);
        return size.Nodes + (int)(size.Characters / 100);
    }

    /// <summary>Notes that a layer of this weight was merged into the tree.</summary>
    /// <exception cref="ConfigException">The merged tree is too large.</exception>
    public void Add(Layer layer, int weight, ConfigNode tree)
    {
        if (_room > ConfigLimits.KeysPerDocument && IsLimited(layer))
        {
            _room = ConfigLimits.KeysPerDocument;
        }

        // To measure after each small layer would take longer than the merge.
        _room -= weight;
        if (_room < 0)
        {
            _room = Math.Max(ConfigLimits.KeysPerDocument, Check(tree));
        }
    }

    /// <returns>How much old layers may add to a very large tree before the next check. 0 for other trees.</returns>
    private long Check(ConfigNode tree)
    {
        var whole = Measure(tree, 0, static _ => true);
        if (!whole.IsBeyondLimits)
        {
            return 0;
        }

        if (Measure(tree, 0, layer => IsLimited(layers.Layers[layer])).IsBeyondLimits)
        {
            throw TooLarge(
                $"The configurations of a view together have more than {ConfigLimits.MergedKeys} keys, "
                    + $"more than {ConfigLimits.HeldCharacters} characters, "
                    + $"or more than {ConfigLimits.NodesPerRelease} groups and values.",
                $"Use fewer or smaller configurations. A view may have {ConfigLimits.KeysPerView} keys "
                    + $"and {ConfigLimits.ViewBytes} bytes."
            );
        }

        var free = state.MergedBytes - whole.Bytes;
        if (free < 0)
        {
            throw TooLarge(
                "The configurations of a view together are too large for the memory of this server.",
                "Use fewer or smaller configurations, or give the server more memory."
            );
        }

        return Math.Min(whole.Nodes / 2, free / GroupBytes);
    }

    /// <summary>A new list of imports must not make a very large view from old documents.</summary>
    private bool IsLimited(Layer layer) =>
        IsLimited(layer.Head.Release) || (layer.Kind < LayerKind.Default && IsLimited(layers.ImportsRelease));

    private bool IsLimited(long release)
    {
        if (!_isLimited.TryGetValue(release, out var isLimited))
        {
            // A planned release has no record yet.
            isLimited = state.Release(release)?.Record.LimitsViews ?? true;
            _isLimited[release] = isLimited;
        }

        return isLimited;
    }

    /// <summary>Measures the settings of some layers, with their whole keys and the groups that they are in.</summary>
    /// <param name="above">The length of the key above the node.</param>
    private static Size Measure(ConfigNode node, int above, Func<int, bool> counts)
    {
        var key = above + node.Name.Length;
        var (keys, nodes, characters) = (0, 0, 0L);
        if ((node.Value is not null || node.IsEmpty) && counts(node.Value?.Layer ?? 0))
        {
            (keys, characters) = (1, key + (node.Value?.Text.Length ?? 0));
        }

        foreach (var child in node.Children)
        {
            var below = Measure(child, key, counts);
            (keys, nodes, characters) = (keys + below.Keys, nodes + below.Nodes, characters + below.Characters);
        }

        return new(keys, keys > 0 ? nodes + 1 : 0, characters);
    }

    private static ConfigException TooLarge(string message, string remedy) =>
        new(new ConfigError(ConfigErrorCode.TooLarge, message, "view", remedy));

    private readonly record struct Size(int Keys, int Nodes, long Characters)
    {
        public long Bytes =>
            ((long)GroupBytes * (Nodes - Keys)) + ((long)KeyBytes * Keys) + (CharacterBytes * Characters);

        public bool IsBeyondLimits =>
            Keys > ConfigLimits.MergedKeys
            || Nodes > ConfigLimits.NodesPerRelease
            || Characters > ConfigLimits.HeldCharacters;
    }
}

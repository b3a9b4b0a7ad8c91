using System.Runtime.CompilerServices;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Resolution;

/// <summary>
/// The sorted settings of one document. All views that stack the document share this object. Immutable.
/// </summary>
internal sealed class FlatLayer
{
    /// <summary>A setting and its running totals, without their texts.</summary>
    private const int SettingBytes = 100;

    /// <summary>The values are weak too. Only views and the cache of documents are charged for their memory.</summary>
    private static readonly ConditionalWeakTable<ConfigNode, WeakReference<FlatLayer?>> Known = [];

    private FlatLayer(ConfigNode tree)
    {
        var flat = FlatSettings.Of(tree);
        var settings = new ResolvedSetting[flat.Count];
        for (var i = 0; i < settings.Length; i++)
        {
            settings[i] = new(flat[i].Key, flat[i].Value.Text, flat[i].Value);
        }

        (Tree, Nodes, Block) = (tree, tree.Nodes, new(settings, isShared: true));
        Templates = Array.FindAll(settings, static one => one.Value.Contains("${", StringComparison.Ordinal));
    }

    public ConfigNode Tree { get; }

    public int Nodes { get; }

    /// <summary>Its references are not filled in.</summary>
    public SettingBlock Block { get; }

    /// <summary>The settings with references or escapes, which each view fills in for itself.</summary>
    public ResolvedSetting[] Templates { get; }

    public int Count => Block.Settings.Length;

    public long TextBytes => Block.Size(0, Count).TextBytes;

    /// <summary>The text is kept in UTF-16, and in UTF-8 for the hash.</summary>
    public long HeldBytes => ((long)ResolvedView.NodeBytes * Nodes) + (3 * TextBytes);

    /// <exception cref="ConfigException">The document is malformed.</exception>
    public static FlatLayer Of(ConfigState state, PublishedHead head)
    {
        var tree = state.Tree(head);
        var known = Known.GetValue(tree, static _ => new(null));
        if (!known.TryGetTarget(out var layer))
        {
            known.SetTarget(layer = new(tree));
            state.Attach(head, tree, layer, (SettingBytes * layer.Count) + (3 * layer.TextBytes));
        }

        return layer;
    }

    /// <summary>A key as this document spells it. Null if the document has nothing there.</summary>
    public string? Spelling(string key)
    {
        var (node, spelled) = (Tree, default(string));
        foreach (var part in key.Split(KeyText.Separator))
        {
            if (!node.TryGet(part, out node))
            {
                return null;
            }

            spelled = KeyText.Join(spelled, node.Name);
        }

        return spelled;
    }
}

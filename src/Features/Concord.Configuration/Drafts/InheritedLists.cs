using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Drafts;

/// <summary>A list replaces the whole list below it. So a layer that changes one element needs a copy of all.</summary>
internal static class InheritedLists
{
    /// <summary>Adds the inherited lists that contain one of the keys, unless the document has its own.</summary>
    /// <param name="format">For a new document.</param>
    public static ConfigDocument? CopyInto(
        ConfigDocument? document,
        ConfigFormat? format,
        ConfigState state,
        ConfigPath path,
        IEnumerable<string> keys
    )
    {
        var inherited = new Lazy<ConfigNode>(() => Below(state, path));
        var lists = keys.Select(static key => KeyText.Normalise(key.Trim()).Split(KeyText.Separator))
            .Where(parts => !path.IsImports && parts.Any(static part => part.All(char.IsAsciiDigit)))
            .SelectMany(parts => Walk(inherited.Value, parts[..^1]).Where(static step => step.Node.IsList).Take(1))
            .Distinct();
        foreach (var (key, list) in lists.Where(static one => one.Node.Children.Count > 0))
        {
            // .properties has only texts.
            var isTyped = FlatSettings.Of(list).Exists(static one => one.Value.Kind != ScalarKind.Text);
            document ??= new(format ?? (isTyped ? ConfigFormat.Json : ConfigFormat.Properties), "");
            var parts = key.Split(KeyText.Separator);
            if (Walk(document.Parse(path.Name), parts).Count() < parts.Length)
            {
                RefuseSecrets(key, list);
                document = ListCopy.Into(document, path.Name, key, list, state.Checkpoint);
            }
        }

        return document;
    }

    /// <summary>A copy of a secret would have other readers, and would miss the rotation of its original.</summary>
    private static void RefuseSecrets(string key, ConfigNode list)
    {
        if (FlatSettings.Of(list).Exists(static one => SecretMask.IsIn(one.Value.Text)))
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.CannotEdit,
                    $"The inherited list '{ConfigNames.Shorten(key)}' has secrets, so it is not copied.",
                    "set",
                    "Change it in the document that sets it, or write the whole list in this one."
                )
            );
        }
    }

    /// <summary>The published layers below a configuration, as far as the caller may read them.</summary>
    private static ConfigNode Below(ConfigState state, ConfigPath path)
    {
        var planned = state.With([new(path, new(ConfigFormat.Properties, ""))]);
        var heads = ViewLayers
            .Of(planned, new(path.Application, path.Environment, [path.Name], path.Selector))
            .Layers.Select(static layer => layer.Head);
        var tree = new ConfigNode("");
        foreach (var head in heads.TakeWhile(head => head.Path != path).Where(head => state.Rights.MayRead(head.Path)))
        {
            LayerMerge.Apply(tree, state.Tree(head), layer: 0);
        }

        return tree;
    }

    /// <summary>The nodes on the way to a key, as far as they exist.</summary>
    private static IEnumerable<(string Key, ConfigNode Node)> Walk(ConfigNode node, string[] parts)
    {
        string? key = null;
        for (var i = 0; i < parts.Length && node.TryGet(parts[i], out var child); i++)
        {
            (key, node) = (KeyText.Join(key, child.Name), child);
            yield return (key, node);
        }
    }
}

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
        DraftWriter writer,
        KeyEdit edit
    )
    {
        // These formats write elements as a group, which changes only those.
        var path = writer.Path;
        if (path.IsImports || (document?.Format ?? format) is ConfigFormat.Env or ConfigFormat.Ini)
        {
            return document;
        }

        var inherited = new Lazy<ConfigNode>(() => Below(state, writer));
        var lists = edit
            .Set.SelectMany(ListKeys)
            .Distinct(KeyText.Identity)
            .Select(key => (Key: key, Found: KeySpelling.Find(inherited.Value, key)))
            .Select(one => (one.Key, List: one.Found is null ? null : inherited.Value.At(Parts(one.Found))))
            .Where(static one =>
                one.List is { Value: null, Children.Count: > 0 } list && LayerMerge.HasAllIndexes(list)
            );
        var written = edit.Keys.Select(static key => KeyText.Undotted(key.Trim())).ToHashSet(KeyText.Identity);
        foreach (var (key, list) in lists)
        {
            var settings = FlatSettings.Of(list!);
            if (settings.TrueForAll(one => written.Contains(KeyText.Undotted(KeyText.Join(key, one.Key)))))
            {
                continue;
            }

            // .properties has only texts.
            var isTyped = settings.Exists(static one => one.Value.Kind != ScalarKind.Text);
            document ??= new(format ?? (isTyped ? ConfigFormat.Json : ConfigFormat.Properties), "");
            if (KeySpelling.Find(document.Parse(path.Name), key) is null)
            {
                RefuseSecrets(key, list!);
                list!.IsList = true;
                document = ListCopy.Into(document, path.Name, key, list, state.Checkpoint);
            }
        }

        return document;
    }

    /// <summary>The groups above a key that may be lists, outermost first, and the key if it gets a list.</summary>
    private static IEnumerable<string> ListKeys(KeyValuePair<string, string> setting)
    {
        // The editors refuse a longer key.
        var key = setting.Key.Length > ConfigLimits.KeyCharacters ? "" : KeyText.Normalise(setting.Key.Trim());
        var parts = Parts(key);
        return Enumerable
            .Range(1, Math.Min(parts.Length - 1, ConfigLimits.NestingDepth))
            .Where(at => parts[at].All(char.IsAsciiDigit))
            .Select(at => string.Join(KeyText.Separator, parts[..at]))
            .Concat(BracketList.IsOne(setting.Value) ? [key] : []);
    }

    private static string[] Parts(string key) => key.Split(KeyText.Separator);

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

    /// <summary>
    /// The layers below a configuration, as far as the caller may read them. The writer's own drafts count, because
    /// they may be published together with this one.
    /// </summary>
    private static ConfigNode Below(ConfigState state, DraftWriter writer)
    {
        var path = writer.Path;
        var drafted = LowerLayers
            .Of(state, path)
            .Distinct()
            .Where(lower => lower != path && state.Rights.MayReadDraft(lower))
            .Select(state.Draft)
            .Where(draft => draft is not null && DraftAuthors.Others(state, draft, writer.Author).Count == 0)
            .Select(static draft => new PlannedChange(draft!.Path, draft.Record.Document));
        var planned = state.With([.. drafted, new(path, new(ConfigFormat.Properties, ""))]);
        var view = ViewLayers.Of(planned, new(path.Application, path.Environment, [path.Name], path.Selector));
        var tree = new ConfigNode("");
        foreach (var head in view.Layers.Select(static layer => layer.Head).TakeWhile(head => head.Path != path))
        {
            if (state.Rights.MayRead(head.Path) || view.IsShared(state.Rights, head.Path))
            {
                LayerMerge.Apply(tree, planned.Tree(head), layer: 0);
            }
        }

        return tree;
    }
}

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
        var path = writer.Path;
        if (path.IsImports)
        {
            return document;
        }

        var inherited = new Lazy<ConfigNode>(() => Below(state, writer));

        // These formats write elements as a group, which changes only those.
        var hasOnlyGroups = (document?.Format ?? format) is ConfigFormat.Env or ConfigFormat.Ini;
        var own = new Lazy<ConfigNode?>(() => document?.Parse(path.Name));
        foreach (
            var (key, _) in edit.Set.Where(one =>
                !edit.Types.ByKey.ContainsKey(one.Key) && BracketList.IsOne(one.Value)
            )
        )
        {
            if (
                ListAt(own.Value, key) is { IsList: false }
                || (hasOnlyGroups && ListAt(inherited.Value, key) is not null)
            )
            {
                throw CannotEdit(
                    $"The elements of '{ConfigNames.Shorten(key)}' cannot be replaced as a whole in this document.",
                    "Set single elements, or put a JSON or YAML file that has the list."
                );
            }
        }

        if (hasOnlyGroups)
        {
            return document;
        }

        var lists = edit
            .Set.SelectMany(ListKeys)
            .Distinct(KeyText.Identity)
            .Select(key => (Key: key, List: ListAt(inherited.Value, key)))
            .Where(static one => one.List is not null);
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

    /// <summary>The list at a key, or the group whose names are 0, 1, …. Null if there is neither.</summary>
    private static ConfigNode? ListAt(ConfigNode? tree, string key) =>
        tree is not null
        && KeySpelling.Find(tree, key.Trim()) is { } found
        && tree.At(Parts(found)) is { Value: null, Children.Count: > 0 } node
        && LayerMerge.HasAllIndexes(node)
            ? node
            : null;

    private static ConfigException CannotEdit(string message, string remedy) =>
        new(new ConfigError(ConfigErrorCode.CannotEdit, message, "set", remedy));

    private static string[] Parts(string key) => key.Split(KeyText.Separator);

    /// <summary>A copy of a secret would have other readers, and would miss the rotation of its original.</summary>
    private static void RefuseSecrets(string key, ConfigNode list)
    {
        if (FlatSettings.Of(list).Exists(static one => SecretMask.IsIn(one.Value.Text)))
        {
            throw CannotEdit(
                $"The inherited list '{ConfigNames.Shorten(key)}' has secrets, so it is not copied.",
                """Change it in the document that sets it, or put a file that names the element: {"list": {"1": …}}."""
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

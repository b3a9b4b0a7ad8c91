using System.Text.RegularExpressions;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Migration.Planning;

/// <summary>Writes the settings of a layer: as its original file, as an edit of that, or else as new YAML.</summary>
internal static partial class DocumentWriter
{
    public static ConfigDocument Write(SourceView view, List<Setting> settings, out bool losesComments)
    {
        var tree = TreeOf(settings);
        var originals = view.Own.Select(static one => one.Original).OfType<ConfigDocument>().ToList();

        // Only values are encrypted, so a secret file must not keep its comments.
        var isSecret = view.Own.Any(static one =>
            one is { IsText: false, Original: not null, Settings: [{ IsSecret: true }, ..] }
        );
        var original = isSecret ? null : originals.MaxBy(static one => one.Content.Length);
        var adapted = original is null ? null : Adapt(original with { KeepsReferences = true }, view.Path.Name, tree);
        var commented =
            adapted is null && original is not null && HasComments(original)
                ? YamlComments.Attach(original, settings)
                : null;
        var kept = adapted is null && commented is null ? null : original;
        losesComments = originals.Exists(one => one != kept && HasComments(one));
        try
        {
            var document = adapted
                ?? new(ConfigFormat.Yaml, YamlWriter.Write(tree, commented ?? settings)) { KeepsReferences = true };
            ConfigDocument.CheckSize(KeyText.Bytes(document.Content));
            document.Parse(view.Path.Name, isNew: true);
            return document;
        }
        catch (ConfigException e)
        {
            throw new MigrationException(
                $"{view.Stack[^1].Origin} cannot become {view.Path}: {e.Message}",
                e.Error.Remedy,
                e
            );
        }
    }

    public static ConfigNode TreeOf(List<Setting> settings)
    {
        var (root, lists) = (new ConfigNode(""), new HashSet<ConfigNode>());
        foreach (var setting in settings)
        {
            var node = root;
            foreach (var part in setting.Parts)
            {
                if (part.IsIndex && node != root)
                {
                    lists.Add(node);
                }

                node = node.Child(part.Name);
            }

            node.IsList = setting.Kind == ScalarKind.EmptyList;
            if (setting.Kind is not (ScalarKind.EmptyList or ScalarKind.EmptyObject))
            {
                node.Value = new(ReferenceText.Escape(setting.Text), setting.Kind, 0, 0);
            }
        }

        foreach (var list in lists)
        {
            list.IsList = SpringKeys.CanBeList(list);
        }

        return root;
    }

    private static bool HasComments(ConfigDocument document) =>
        document.Format != ConfigFormat.Text && Comment().IsMatch(document.Content);

    /// <summary>Null if no edit makes Concord read exactly the wanted tree from the original.</summary>
    private static ConfigDocument? Adapt(ConfigDocument original, string name, ConfigNode wanted)
    {
        try
        {
            var present = original.Parse(name, isNew: true);
            if (present.HasSettingsOf(wanted))
            {
                return original;
            }

            // In YAML, the values of a format without types would become strings, also 'true' and 'false'.
            if (!HasComments(original) && original.Format.HasTypes())
            {
                return null;
            }

            var values = Contents.SettingsOf(present, []).ToDictionary(static one => one.Key, KeyText.Identity);
            var changed = Contents.SettingsOf(wanted, []).Where(one => !ValueCheck.IsIn(one, values)).ToList();
            var set = changed.ConvertAll(static one => KeyValuePair.Create(one.Key, one.Text));
            List<string> remove = [.. Surplus(present, wanted, null)];

            // Without its type, a new key would become a string.
            var types = changed
                .Where(one => one.Kind is ScalarKind.Number or ScalarKind.Boolean && !values.ContainsKey(one.Key))
                .ToDictionary(static one => one.Key, static one => one.Kind);
            var edited =
                types.Count > 0 && original.Format.HasTypes()
                    ? TypedEdit.Edit(original, name, set, types, remove)
                    : DocumentEditor.EditUnchecked(original, name, set, remove, null);
            return edited.Parse(name, isNew: true).HasSettingsOf(wanted) ? edited : null;
        }
        catch (ConfigException)
        {
            // Concord is stricter than the old system, for example about a key that is written twice.
            return null;
        }
    }

    private static IEnumerable<string> Surplus(ConfigNode present, ConfigNode wanted, string? key) =>
        present.Children.SelectMany(child =>
            wanted.TryGet(child.Name, out var kept)
                ? Surplus(child, kept, KeyText.Join(key, child.Name))
                : [KeyText.Join(key, child.Name)]
        );

    [GeneratedRegex(@"(?<!\S)(?:#|//|/\*)")]
    private static partial Regex Comment();
}

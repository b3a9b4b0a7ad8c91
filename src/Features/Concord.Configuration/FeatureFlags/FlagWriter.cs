using Concord.Configuration.Model;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;

namespace Concord.Configuration.FeatureFlags;

/// <summary>Writes one part of a flag into a document of any format, and leaves the rest of its text alone.</summary>
internal static class FlagWriter
{
    private const string Name = FlagDocuments.Name;

    /// <summary>The same limit as for a draft. Longer lists are replaced as a whole.</summary>
    private const int LeavesMax = ConfigLimits.KeysPerEdit;

    /// <param name="part">A list or a single value. Its name is its key within the flag.</param>
    public static ConfigDocument Put(ConfigDocument document, string flag, ConfigNode part, Action checkpoint)
    {
        var key = KeyText.Join(flag, part.Name);
        var present = document.Parse(Name).At(key);
        var (before, after) = (Leaves(key, present), Leaves(key, part));
        if (before.Values.Concat(after.Values).Any(static value => SecretMask.IsIn(value.Text)))
        {
            throw Refusal.Of(
                ConfigErrorCode.CannotEdit,
                $"'{key}' holds a secret.",
                "Edit the document instead.",
                "flag"
            );
        }

        var isTyped = document.Format.HasTypes();
        var hasSameShape =
            before.Count == after.Count
            && after.All(one => before.TryGetValue(one.Key, out var old) && (!isTyped || old.Kind == one.Value.Kind));
        if (
            hasSameShape
            && after.Where(one => before[one.Key].Text != one.Value.Text).ToList() is { Count: <= LeavesMax } changed
        )
        {
            return changed.Count == 0 ? document : Set(changed);
        }

        if (present is not null)
        {
            document = DocumentEditor.Edit(document, Name, [], [key], checkpoint);
        }

        return isTyped ? ListCopy.Into(document, Name, key, part, checkpoint) : Set(after);

        ConfigDocument Set(IEnumerable<KeyValuePair<string, ConfigValue>> leaves) =>
            DocumentEditor.Edit(
                document,
                Name,
                [.. leaves.Select(one => KeyValuePair.Create(one.Key, Written(one.Value)))],
                [],
                checkpoint
            );

        string Written(ConfigValue value) =>
            document.KeepsReferences is true ? ReferenceText.Unescape(value.Text) : value.Text;
    }

    /// <summary>Field by field, because the editor would take a dot in a key of one part for a separator.</summary>
    public static ConfigDocument Remove(ConfigDocument document, ConfigNode flag, Action checkpoint) =>
        DocumentEditor.Edit(
            document,
            Name,
            [],
            flag.Name.Contains('.', StringComparison.Ordinal)
                ? [.. flag.Children.Select(child => KeyText.Join(flag.Name, child.Name))]
                : [flag.Name],
            checkpoint
        );

    private static Dictionary<string, ConfigValue> Leaves(string key, ConfigNode? node) =>
        node is null
            ? []
            : FlatSettings
                .Of(FlagNodes.Group("", node))
                .ToDictionary(one => key + one.Key[node.Name.Length..], static one => one.Value, KeyText.Identity);
}

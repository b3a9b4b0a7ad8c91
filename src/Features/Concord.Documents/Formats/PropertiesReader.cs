using System.Text;

namespace Concord.Documents.Formats;

internal static class PropertiesReader
{
    public static ConfigNode Read(string text, DocumentTree tree)
    {
        var (positions, hasSpringKeys) = (new CharPositions(), SpringKeys.IsMarked(text));
        foreach (var setting in new PropertiesLines(text, marksEscapedReferences: !tree.KeepsReferences))
        {
            var (line, column) = positions.At(text, setting.KeyStart);
            tree.SetValue(
                hasSpringKeys
                    ? SpringKeys.Descend(
                        tree,
                        tree.Root,
                        [.. setting.Key.Select(static one => new KeyPart(one.Name, one.IsIndex))],
                        line,
                        column
                    )
                    : Node(tree, setting, line, column),
                CheckText(setting.Value, line, column),
                ScalarKind.Text,
                line,
                column
            );
        }

        return hasSpringKeys ? SpringKeys.Finish(tree) : tree.Finish();
    }

    private static ConfigNode Node(DocumentTree tree, PropertiesLine setting, int line, int column)
    {
        DocumentTree.CheckDepth(setting.Key.Count, line, column);
        var node = tree.Root;
        foreach (var segment in setting.Key)
        {
            // A document cannot be a list: "[0]=x" has no name.
            if (segment.IsIndex && node == tree.Root)
            {
                throw DocumentTree.Malformed(
                    "A key begins with an index.",
                    "Name the list before its index, such as zones[0].",
                    line,
                    column
                );
            }

            if (segment.IsIndex != node.IsList && node.Children.Count > 0)
            {
                throw DocumentTree.Malformed(
                    $"'{node.Name}' has elements and named parts.",
                    "Use either [0] or names below one key.",
                    line,
                    column
                );
            }

            node.IsList |= segment.IsIndex;
            node = tree.Descend(node, segment.Name, line, column);
        }

        return node;
    }

    private static string CheckText(string value, int line, int column)
    {
        var hasReplacement = value.Contains('\uFFFD', StringComparison.Ordinal);
        foreach (var rune in value.EnumerateRunes())
        {
            // Half of a surrogate pair is read as U+FFFD. That character itself is allowed.
            if (rune == Rune.ReplacementChar && !hasReplacement)
            {
                throw DocumentTree.Malformed(
                    "A value holds half of a surrogate pair.",
                    "Write both \\u escapes of the pair.",
                    line,
                    column
                );
            }
        }

        return value;
    }
}

namespace Concord.Documents.Formats;

/// <summary>
/// Reads INI like .NET's provider. The section is the first part of the key. <c>;</c>, <c>#</c> and <c>/</c> begin a
/// comment only at the start of a line. Double quotes around a value are not part of the value.
/// </summary>
internal static class IniReader
{
    public static ConfigNode Read(string text, DocumentTree tree)
    {
        string? section = null;
        var number = 0;
        using var lines = new StringReader(text);
        while (lines.ReadLine() is { } raw)
        {
            number++;
            var line = raw.AsSpan().Trim();
            var column = raw.Length - raw.AsSpan().TrimStart().Length + 1;
            if (line.IsEmpty || line[0] is ';' or '#' or '/')
            {
                continue;
            }

            if (line[0] == '[' && line[^1] == ']')
            {
                section = line[1..^1].Trim().ToString();
                continue;
            }

            var equals = line.IndexOf('=');
            if (equals < 0)
            {
                throw DocumentTree.Malformed(
                    "A line is neither [section] nor KEY=VALUE.",
                    "Write KEY=VALUE, or begin a comment with ';'.",
                    number,
                    column
                );
            }

            var key = KeyText.Join(section, line[..equals].Trim().ToString());
            var value = line[(equals + 1)..].Trim();
            tree.SetValue(
                tree.Descend(tree.Root, key, number, column),
                (value is ['"', .., '"'] ? value[1..^1] : value).ToString(),
                ScalarKind.Text,
                number,
                column
            );
        }

        return tree.Finish();
    }
}

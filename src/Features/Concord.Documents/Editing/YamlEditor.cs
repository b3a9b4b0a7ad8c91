using System.Globalization;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using YamlDotNet.Core;

namespace Concord.Documents.Editing;

/// <summary>
/// Edits YAML where that is safe: it sets values on one line, adds to block mappings and to lists, and removes their
/// members. Everything else (block texts, aliases, flow mappings) is refused.
/// </summary>
internal static class YamlEditor
{
    public const string MergeKey = "<<";

    /// <inheritdoc cref="JsonEditor.Set"/>
    public static string Set(string text, IReadOnlyList<KeyValuePair<string, string>> set, Action? checkpoint)
    {
        var newline = TextChange.NewLineOf(text);
        var written = 0L;
        while (set.Count > 0)
        {
            if (YamlSyntax.Read(text, "set") is not { } top)
            {
                var head = text.Length == 0 || text.EndsWith('\n') ? text : text + newline;
                var parts = KeyText.Normalise(set[0].Key).Split(KeyText.Separator);
                text = head + Noted(Lines(Spelled(parts), set[0].Value, "", newline) + newline, parts);
                set = [.. set.Skip(1)];
                continue;
            }

            var changes = new List<TextChange>();
            var taken = new Dictionary<YamlSyntax, List<string>>();
            var later = new List<KeyValuePair<string, string>>();
            foreach (var (key, value) in set)
            {
                var (way, node, rest) = Find(top, key, checkpoint);
                var before = taken.TryGetValue(node, out var names) ? names : taken[node] = [];
                if (
                    before.Count > 0
                    && (
                        rest.Length == 0
                        || before.Contains(rest[0], KeyText.Identity)
                        || (node.IsEmptyPlace && before[0] == "0")
                    )
                )
                {
                    // Another new key has to create its group first.
                    later.Add(new(key, value));
                    continue;
                }

                var change =
                    rest.Length == 0 ? Written(text, node, key, value)
                    : node.IsEmptyPlace && way.Count > 0 && way[^1].Node.IsBlockMapping
                        ? Fill(text, way, Spelled(rest), value, newline)
                    : Append(
                        text,
                        way.Count,
                        node,
                        before.Count,
                        LikeSibling(text, node, Spelled(rest)),
                        key,
                        value,
                        newline
                    );
                changes.Add(change with { Text = Noted(change.Text, rest) });
                written += changes[^1].Text.Length;
                DocumentEditor.CheckWritten(written);
                before.Add(rest.Length == 0 ? "" : rest[0]);
            }

            text = TextChange.Apply(text, changes);
            set = later;
        }

        return text;

        string[] Spelled(string[] parts) =>
            SpringKeys.IsMarked(text) ? Array.ConvertAll(parts, SpringKeys.Written) : parts;

        string Noted(string lines, string[] parts) =>
            parts is [.., var last] && SpringKeys.IsMarked(text) && SpringKeys.Written(last) != last
                ? lines[..^newline.Length] + SpringKeys.AddedBrackets + newline
                : lines;
    }

    /// <summary>
    /// Joins the first parts of a new key as its closest sibling does: <c>db.port</c> beside <c>db.host</c>, and
    /// <c>zones[1]</c> beside <c>zones[0]</c>. Only Spring reads a nested group as the same key.
    /// </summary>
    private static string[] LikeSibling(string text, YamlSyntax node, string[] rest)
    {
        var siblings = node.Members.FindAll(one =>
            one.Parts is [var first, _, ..] && KeyText.Identity.Equals(first.Name, rest[0])
        );
        if (siblings.Count == 0)
        {
            return rest;
        }

        var sibling = siblings.MaxBy(one =>
            one.Parts.Zip(rest).TakeWhile(static pair => KeyText.Identity.Equals(pair.First.Name, pair.Second)).Count()
        );
        var hasColons = text[(int)sibling.Start.Index..sibling.KeyEnd]
            .Split('[')[0]
            .Contains(':', StringComparison.Ordinal);
        var joined = rest.TakeWhile(static part => part.All(static c => char.IsLetterOrDigit(c) || c is '-' or '_'))
            .Zip(sibling.Parts, (part, model) =>
                model.IsIndex && part.All(char.IsAsciiDigit) ? $"[{part}]" : (hasColons ? ":" : ".") + part
            )
            .Skip(1)
            .ToList();
        return [rest[0] + string.Concat(joined), .. rest[(joined.Count + 1)..]];
    }

    /// <summary>
    /// Removes the lines of keys, and of the groups that would be empty without them. A list and an element of a list
    /// stay, also if they are empty then.
    /// </summary>
    /// <param name="keys">The last elements of a list first.</param>
    public static string Remove(string text, IReadOnlyList<string> keys, Action? checkpoint)
    {
        while (keys.Count > 0)
        {
            var top = YamlSyntax.Read(text, "remove");
            var changes = new List<TextChange>();
            var left = new Dictionary<YamlSyntax, int>();
            var later = new List<string>();
            foreach (var key in keys)
            {
                if (top is null || Find(top, key, checkpoint) is not { Missing.Length: 0, Way: { Count: > 0 } way })
                {
                    throw DocumentEditor.NotThere(key);
                }

                var at = way.Count - 1;
                while (
                    at > 0
                    && way[at].Node is { IsBlockMapping: true, Members.Count: 1 }
                    && way[at - 1].Node.IsBlockMapping
                )
                {
                    at--;
                }

                var (parent, member) = way[at];
                if (parent.IsFlowSequence)
                {
                    // Neighbours share a comma, so each round removes one element.
                    if (changes.Count + later.Count > 0)
                    {
                        later.Add(key);
                    }
                    else
                    {
                        changes.Add(BracketList.Cut(text, (int)member.Start.Index, member.Value.End));
                    }

                    continue;
                }

                var (start, last) = PlaceOf(text, parent, member, key);
                var isInElement = at > 0 && way[at - 1].Node.IsBlockSequence;
                var followsDash = isInElement && !BeginsLine(text, start);
                var members = left.GetValueOrDefault(parent, parent.Members.Count);
                if (
                    ((members == 1 || followsDash) && members < parent.Members.Count)
                    || (parent.IsBlockSequence && later.Count > 0)
                )
                {
                    // The other members of its group go first. And elements keep their numbers while a key waits.
                    later.Add(key);
                    continue;
                }

                // The next member moves up behind the dash, so the others wait for the next round.
                left[parent] = followsDash ? 1 : members - 1;
                var end = TextChange.LineEnd(text, last);
                if (isInElement && members == 1)
                {
                    changes.Add(new(start, last, parent.IsBlockMapping ? "{}" : "[]"));
                }
                else if (followsDash)
                {
                    changes.Add(new(start, text.Length - text.AsSpan(end).TrimStart().Length, ""));
                }
                else
                {
                    changes.Add(BeginsLine(text, start) ? new(LineStart(text, start), end, "") : throw SharesLine(key));
                    if (at > 0 && members == 1)
                    {
                        var value = text.IndexOf(':', way[at - 1].Member.KeyEnd) + 1;
                        changes.Add(new(value, value, " []"));
                    }
                }
            }

            text = TextChange.Apply(text, changes);
            keys = later;
        }

        return text;
    }

    /// <summary>The values without quotes that some readers do not take as texts, by their keys.</summary>
    public static Dictionary<string, string> BareValues(string text)
    {
        var values = new Dictionary<string, string>(KeyText.Identity);
        foreach (var (key, node) in Nodes(YamlSyntax.Read(text, "set"), null))
        {
            if (
                node.Scalar is { Style: ScalarStyle.Plain, Tag.IsEmpty: true } scalar
                && YamlText.MayHaveKind(scalar.Value)
            )
            {
                values.TryAdd(key, scalar.Value);
            }
        }

        return values;
    }

    /// <summary>
    /// The keys and groups that the text names, and each <c>&lt;&lt;</c>. The value is the alias that stands there, or
    /// null for anything else.
    /// </summary>
    public static Dictionary<string, string?> Places(string text)
    {
        var places = new Dictionary<string, string?>(KeyText.Identity);
        foreach (var (key, node) in Nodes(YamlSyntax.Read(text, "set"), null))
        {
            places.TryAdd(key, node.IsAlias ? text[(int)node.Start.Index..node.End] : null);
        }

        return places;
    }

    private static IEnumerable<(string Key, YamlSyntax Node)> Nodes(YamlSyntax? node, string? parent)
    {
        foreach (var member in node?.Members ?? [])
        {
            var key = KeyText.Join(parent, member.Name);
            // The reader does not count what '<<' brings in and the mapping overrides. Its keys could fill the memory.
            foreach (var one in Nodes(member.Name == MergeKey ? null : member.Value, key).Prepend((key, member.Value)))
            {
                yield return one;
            }
        }
    }

    /// <summary>The place of a member's key or dash, and the place after its last character.</summary>
    private static (int Start, int Last) PlaceOf(string text, YamlSyntax parent, YamlSyntax.Member member, string key)
    {
        if (!parent.IsBlockMapping && !parent.IsBlockSequence)
        {
            throw DocumentEditor.InBrackets(key);
        }

        var (start, last) = ((int)member.Start.Index, LastCharacter(text, member));
        if (parent.IsBlockSequence)
        {
            // Only white space and comments can be between a dash and its value.
            var before = text.AsSpan(0, start).TrimEnd();
            while (before.LastIndexOf('\n') + 1 is var line && before[line..].IndexOf('#') is >= 0 and var comment)
            {
                before = before[..(line + comment)].TrimEnd();
            }

            start = before is [.., '-'] ? before.Length - 1 : throw SharesLine(key);
        }

        return IsBlank(text.AsSpan()[last..TextChange.LineEnd(text, last)]) ? (start, last) : throw SharesLine(key);
    }

    private static bool BeginsLine(string text, int at) => text.AsSpan()[LineStart(text, at)..at].Trim(' ').IsEmpty;

    private static ConfigException SharesLine(string key) =>
        DocumentEditor.CannotEdit($"'{ConfigNames.Shorten(key)}' shares a line with something else.", "remove");

    private static (List<(YamlSyntax Node, YamlSyntax.Member Member)> Way, YamlSyntax Last, string[] Missing) Find(
        YamlSyntax top,
        string key,
        Action? checkpoint
    )
    {
        checkpoint?.Invoke();
        var found = top.Find(key);
        return found.Missing.Length > 0 && KeyText.Normalise(key) is var dotted && dotted != key
            ? top.Find(dotted)
            : found;
    }

    private static TextChange Written(string text, YamlSyntax node, string key, string value)
    {
        if (
            node.Scalar
                is not { Style: ScalarStyle.Plain or ScalarStyle.SingleQuoted or ScalarStyle.DoubleQuoted } scalar
            || scalar.Start.Line != scalar.End.Line
            || !scalar.Anchor.IsEmpty
            || !scalar.Tag.IsEmpty
        )
        {
            throw DocumentEditor.CannotEdit(
                $"'{ConfigNames.Shorten(key)}' "
                    + node switch
                    {
                        { IsBlockSequence: true } or { IsFlowSequence: true } =>
                            "is a list. Set an element by its index, or a list of plain values as [a, b].",
                        { Scalar: null, IsAlias: false } => "is a group of settings, not a value.",
                        _ => "spans several lines, or has an anchor, an alias or a tag.",
                    },
                "set"
            );
        }

        var (start, end) = ((int)scalar.Start.Index, (int)scalar.End.Index);
        var keepsKind =
            scalar.Style == ScalarStyle.Plain
            && (
                (JsonNumber.IsMatch(scalar.Value) && JsonNumber.IsMatch(value))
                || (
                    scalar.Value is "true" or "True" or "TRUE" or "false" or "False" or "FALSE"
                    && value is "true" or "false"
                )
            );
        var written =
            keepsKind ? value
            : scalar.Style == ScalarStyle.Plain ? YamlText.Name(value)
            : YamlText.Quote(value);
        var space = start > 0 && text[start - 1] is ':' or '-' ? " " : "";
        return new(start, end, space + written);
    }

    /// <summary>Adds lines below a key that has no value.</summary>
    private static TextChange Fill(
        string text,
        List<(YamlSyntax Node, YamlSyntax.Member Member)> way,
        string[] rest,
        string value,
        string newline
    )
    {
        var member = way[^1].Member;
        var at = TextChange.LineEnd(text, (int)member.Value.Start.Index);
        return new(
            at,
            at,
            Below(rest, value, new string(' ', (int)member.Start.Column + 1), newline) + newline,
            way.Count
        );
    }

    /// <param name="added">How many members the node gets before this one.</param>
    private static TextChange Append(
        string text,
        int depth,
        YamlSyntax node,
        int added,
        string[] rest,
        string key,
        string value,
        string newline
    )
    {
        var count = node.Members.Count + added;
        var isNext = rest[0] == count.ToString(CultureInfo.InvariantCulture);
        if (node.IsFlowSequence && isNext && rest.Length == 1)
        {
            var last = node.Members.Count > 0 ? node.Members[^1].Value.End : node.End - 1;
            return new(last, last, (count > 0 ? ", " : "") + YamlText.Name(value));
        }

        string lines;
        if (node is { IsBlockMapping: true, Members.Count: > 0 })
        {
            lines = Lines(rest, value, new string(' ', (int)node.Members[0].Start.Column - 1), newline);
        }
        else if (node is { IsBlockSequence: true, Members.Count: > 0 } && isNext)
        {
            lines = Below(["0", .. rest[1..]], value, new string(' ', (int)node.Start.Column - 1), newline);
        }
        else
        {
            throw DocumentEditor.CannotEdit(
                $"'{ConfigNames.Shorten(key)}' is not in a block mapping, and is not the next element of a list.",
                "set"
            );
        }

        var end = node.Members[^1].Value.End;
        var at = end > 0 && text[end - 1] == '\n' ? end : TextChange.LineEnd(text, end);
        return new(at, at, lines + newline, depth);
    }

    private static string Lines(string[] rest, string value, string indent, string newline)
    {
        // At most two parts share a line: the dash of a list and the name after it.
        DocumentEditor.CheckWritten((long)indent.Length * (rest.Length / 2));
        var name = YamlText.Name(rest[0]);
        return rest.Length == 1
            ? $"{indent}{name}: {YamlText.Quote(value)}"
            : $"{indent}{name}:{newline}{Below(rest[1..], value, indent + "  ", newline)}";
    }

    /// <summary>
    /// Writes the lines below a new key. If the key continues with 0, it is a list, which replaces the list of a lower
    /// layer.
    /// </summary>
    private static string Below(string[] rest, string value, string indent, string newline) =>
        rest switch
        {
            ["0"] => $"{indent}- {YamlText.Quote(value)}",
            ["0", .. var inner] => $"{indent}- {Lines(inner, value, indent + "  ", newline).TrimStart()}",
            _ => Lines(rest, value, indent, newline),
        };

    private static int LineStart(string text, int at) => text.AsSpan(0, at).LastIndexOf('\n') + 1;

    /// <summary>
    /// The place after the last character of a member. For block texts and empty values the parser names a later place,
    /// after white space that belongs to nothing.
    /// </summary>
    private static int LastCharacter(string text, YamlSyntax.Member member)
    {
        var end = member.Value.End;
        while (end > 0 && text[end - 1] is ' ' or '\t' or '\r' or '\n')
        {
            end--;
        }

        return end;
    }

    /// <summary>True if the rest of a line is empty or a comment.</summary>
    private static bool IsBlank(ReadOnlySpan<char> rest) =>
        rest.Trim() is var trimmed && (trimmed.IsEmpty || trimmed[0] == '#');
}

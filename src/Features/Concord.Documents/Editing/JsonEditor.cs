using System.Globalization;
using System.Text;
using System.Text.Json;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Editing;

/// <summary>Edits JSON documents by cutting and inserting at the positions of their tokens.</summary>
internal static class JsonEditor
{
    /// <summary>Sets keys. The document is parsed once, and once more for each level of new groups.</summary>
    public static string Set(string text, IReadOnlyList<KeyValuePair<string, string>> set, Action? checkpoint)
    {
        var written = 0L;
        while (set.Count > 0)
        {
            var utf8 = Encoding.UTF8.GetBytes(string.IsNullOrWhiteSpace(text) ? "{\n}\n" : text);
            var top = JsonSyntax.Read(utf8);
            var changes = new SortedDictionary<int, Change>();
            var additions = new Dictionary<JsonSyntax, List<Addition>>();
            var later = new List<KeyValuePair<string, string>>();
            foreach (var (key, value) in set)
            {
                checkpoint?.Invoke();
                var place = FindEither(top, key);
                if (
                    place.Rest.Length == 0
                        ? !changes.TryAdd(place.Node.Start, Replace(place.Node, key, value))
                        : !TryAdd(additions, place, key, value)
                )
                {
                    later.Add(new(key, value));
                }
            }

            foreach (var (node, members) in additions)
            {
                // Each insertion searches the whole text for its indentation.
                checkpoint?.Invoke();
                var change = Insert(utf8, node, members);
                written += change.Text.Length;
                DocumentEditor.CheckWritten(written);
                changes.Add(change.Start, change);
            }

            text = Apply(utf8, changes.Values);
            set = later;
        }

        return text;
    }

    /// <summary>
    /// Removes a key, and the groups that would be empty without it. An element of a list stays, even if it becomes
    /// empty.
    /// </summary>
    public static string Remove(string text, string key, Action? checkpoint)
    {
        if (string.IsNullOrWhiteSpace(text))
        {
            throw DocumentEditor.NotThere(key);
        }

        checkpoint?.Invoke();
        var utf8 = Encoding.UTF8.GetBytes(text);
        var top = JsonSyntax.Read(utf8);
        var place = Find(top, key);
        if (place.Rest.Length > 0)
        {
            place = Find(top, KeyText.Normalise(key));
        }

        if (place is not { Rest.Length: 0, Way: [_, _, ..] way })
        {
            throw DocumentEditor.NotThere(key);
        }

        var at = way.Length - 1;
        while (
            at > 1
            && way[at - 1] is { Kind: JsonTokenType.StartObject, Members.Count: 1 }
            && way[at - 2].Kind == JsonTokenType.StartObject
        )
        {
            at--;
        }

        return Cut(utf8, way[at - 1], way[at]);
    }

    private readonly record struct Change(int Start, int End, string Text);

    /// <param name="Rest">The parts of its key below the object or list that gets it.</param>
    private readonly record struct Addition(string[] Rest, string Value);

    /// <param name="Way">The values on the way to the key, from the top to the deepest that is there.</param>
    /// <param name="Rest">The parts of the key that are not there yet.</param>
    private readonly record struct Place(JsonSyntax[] Way, string[] Rest)
    {
        public JsonSyntax Node => Way[^1];

        /// <summary>
        /// True if more parts of the key exist in this place. If the number is equal, true if this place can take the
        /// other parts.
        /// </summary>
        public bool IsBetterThan(Place other) =>
            Rest.Length < other.Rest.Length
            || (Rest.Length == other.Rest.Length && Node.IsContainer && !other.Node.IsContainer);
    }

    private static Place Find(JsonSyntax top, string key) => Find([top], key.Split(KeyText.Separator));

    /// <summary>
    /// Finds the place of a key. Names may contain ':', and a group may be written several times
    /// (<c>"Log": {…}, "log:level": …</c>). So the search follows every member that the key can begin with, long names
    /// first.
    /// </summary>
    private static Place Find(JsonSyntax[] way, string[] rest)
    {
        var (node, best) = (way[^1], new Place(way, rest));
        if (node.Kind == JsonTokenType.StartArray)
        {
            return
                rest.Length > 0
                && int.TryParse(rest[0], NumberStyles.None, CultureInfo.InvariantCulture, out var at)
                && at < node.Members.Count
                ? Find([.. way, node.Members[at].Value], rest[1..])
                : best;
        }

        if (rest.Length == 0)
        {
            return best;
        }

        var key = string.Join(KeyText.Separator, rest);
        foreach (
            var member in node
                .Members.Where(member => KeyText.IsAtOrBelow(key, member.Name))
                .OrderByDescending(static member => member.Name.Length)
        )
        {
            var found = Find([.. way, member.Value], rest[KeyText.Parts(member.Name)..]);
            if (found.IsBetterThan(best))
            {
                best = found;
            }
        }

        return best;
    }

    private static Place FindEither(JsonSyntax top, string key)
    {
        var place = Find(top, key);
        return place.Rest.Length > 0 && KeyText.Normalise(key) is var dotted && dotted != key
            ? Find(top, dotted)
            : place;
    }

    private static Change Replace(JsonSyntax node, string key, string value) =>
        node.IsContainer
            ? throw DocumentEditor.CannotEdit(
                $"'{ConfigNames.Shorten(key)}' is a group of settings, not a value.",
                "set"
            )
            : new(node.Start, node.End, Written(node, value));

    /// <summary>A number stays a number, and a boolean stays a boolean.</summary>
    private static string Written(JsonSyntax node, string value) =>
        node.Kind switch
        {
            JsonTokenType.Number when JsonNumber.IsMatch(value) => value,
            JsonTokenType.True or JsonTokenType.False when value is "true" or "false" => value,
            _ => QuotedText.Of(value),
        };

    /// <summary>False if the new key lies in a group that another new key has to create first.</summary>
    private static bool TryAdd(Dictionary<JsonSyntax, List<Addition>> additions, Place place, string key, string value)
    {
        var (node, rest) = (place.Node, place.Rest);
        if (!node.IsContainer)
        {
            throw DocumentEditor.CannotEdit($"'{ConfigNames.Shorten(key)}' is below a key that has a value.", "set");
        }

        if (!additions.TryGetValue(node, out var members))
        {
            members = [];
            additions.Add(node, members);
        }

        if (members.Exists(member => KeyText.Identity.Equals(member.Rest[0], rest[0])))
        {
            return false;
        }

        if (
            node.Kind == JsonTokenType.StartArray
            && rest[0] != (node.Members.Count + members.Count).ToString(CultureInfo.InvariantCulture)
        )
        {
            throw DocumentEditor.CannotEdit(
                $"'{ConfigNames.Shorten(key)}' is not the next element of its list.",
                "set"
            );
        }

        members.Add(new(rest, value));
        return true;
    }

    private static Change Insert(byte[] utf8, JsonSyntax node, List<Addition> additions)
    {
        var isArray = node.Kind == JsonTokenType.StartArray;
        var closing = Indent(utf8, node.Start);
        var unit = Unit(utf8);
        var indent = node.Members.Count > 0 ? Indent(utf8, node.Members[^1].Start) : closing + unit;
        var newline = utf8.AsSpan().IndexOf("\r\n"u8) >= 0 ? "\r\n" : "\n";
        var isOnOneLine = IsOnOneLine(utf8, node);
        DocumentEditor.CheckWritten(
            additions.Sum(one =>
                ((long)indent.Length * (one.Rest.Length - (isOnOneLine ? 1 : 0)))
                + ((long)unit.Length * one.Rest.Length * (one.Rest.Length - 1) / 2)
            )
        );
        var members = additions.Select(one =>
            $"{(isArray ? "" : QuotedText.Of(one.Rest[0]) + ": ")}"
            + $"{Nest(one.Rest[1..], one.Value, indent, unit, newline)}"
        );
        return isOnOneLine
            ? InsertInLine(node, string.Join(", ", members), isArray)
            : InsertLines(
                utf8,
                node,
                newline + indent + string.Join("," + newline + indent, members),
                newline + closing
            );
    }

    /// <summary>Inserts after the last member and the comment on its line. The comma may be there already.</summary>
    private static Change InsertLines(byte[] utf8, JsonSyntax node, string lines, string closing)
    {
        if (node.Members.Count == 0)
        {
            // Comments in an empty object stay above the new member.
            var end = node.End - 1;
            while (utf8[end - 1] is (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n')
            {
                end--;
            }

            return new(end, node.End - 1, lines + closing);
        }

        var last = node.Members[^1].Value.End;
        var comma = JsonSyntax.FindComma(utf8, last, node.End - 1);
        var at = JsonSyntax.SkipComments(utf8, comma >= 0 ? comma + 1 : last, node.End - 1);
        return comma >= 0
            ? new(at, at, lines + ",")
            : new(last, at, "," + Encoding.UTF8.GetString(utf8, last, at - last) + lines);
    }

    private static Change InsertInLine(JsonSyntax node, string members, bool isArray) =>
        node.Members is [.., var last]
            ? new(last.Value.End, last.Value.End, ", " + members)
            : new(node.Start + 1, node.End - 1, isArray ? members : $" {members} ");

    /// <summary>
    /// Writes the value of a new name. If the key continues with 0, it is a list, which replaces the list of a lower
    /// layer.
    /// </summary>
    private static string Nest(string[] rest, string value, string indent, string unit, string newline) =>
        rest switch
        {
            [] => QuotedText.Of(value),
            ["0", .. var inner] =>
                $"[{newline}{indent}{unit}{Nest(inner, value, indent + unit, unit, newline)}{newline}{indent}]",
            [var name, .. var inner] => $"{{{newline}{indent}{unit}{QuotedText.Of(name)}: "
                + $"{Nest(inner, value, indent + unit, unit, newline)}{newline}{indent}}}",
        };

    /// <summary>
    /// Removes one member with its comma. If no other member is on its line, it removes the whole line, with the
    /// comment.
    /// </summary>
    private static string Cut(byte[] utf8, JsonSyntax parent, JsonSyntax node)
    {
        var index = parent.Members.FindIndex(member => member.Value == node);
        var (start, end) = (parent.Members[index].Start, node.End);
        var limit = index + 1 < parent.Members.Count ? parent.Members[index + 1].Start : parent.End - 1;
        var comma = JsonSyntax.FindComma(utf8, end, limit);
        var previous = -1;
        if (comma >= 0)
        {
            end = comma + 1;
        }
        else if (index > 0)
        {
            previous = JsonSyntax.FindComma(utf8, parent.Members[index - 1].Value.End, start);
        }

        var lineStart = start;
        while (lineStart > 0 && utf8[lineStart - 1] is (byte)' ' or (byte)'\t')
        {
            lineStart--;
        }

        var blank = SkipBlanks(utf8, end);
        var lineEnd = SkipBlanks(utf8, JsonSyntax.SkipComments(utf8, end, utf8.Length));
        if (lineStart > 0 && utf8[lineStart - 1] == (byte)'\n' && lineEnd < utf8.Length && utf8[lineEnd] == (byte)'\n')
        {
            (start, end) = (lineStart, lineEnd + 1);
        }
        else if (comma >= 0)
        {
            end = blank;
        }
        else if (previous >= 0)
        {
            start = lineStart;
        }

        var cut = utf8.AsSpan(0, start).ToArray().Concat(utf8[end..]).ToArray();
        return previous < 0 ? Encoding.UTF8.GetString(cut) : Splice(cut, previous, previous + 1, "");
    }

    private static string Apply(byte[] utf8, IEnumerable<Change> changes)
    {
        var output = new StringBuilder(utf8.Length);
        var kept = 0;
        foreach (var change in changes)
        {
            output.Append(Encoding.UTF8.GetString(utf8, kept, change.Start - kept)).Append(change.Text);
            kept = change.End;
        }

        return output.Append(Encoding.UTF8.GetString(utf8, kept, utf8.Length - kept)).ToString();
    }

    private static string Splice(byte[] utf8, int start, int end, string text) =>
        Encoding.UTF8.GetString(utf8, 0, start) + text + Encoding.UTF8.GetString(utf8, end, utf8.Length - end);

    private static int SkipBlanks(byte[] utf8, int at)
    {
        while (at < utf8.Length && utf8[at] is (byte)' ' or (byte)'\t' or (byte)'\r')
        {
            at++;
        }

        return at;
    }

    private static bool IsOnOneLine(byte[] utf8, JsonSyntax node) =>
        utf8.AsSpan(node.Start, node.End - node.Start).IndexOf((byte)'\n') < 0
        && (node.Members.Count > 0 || node.Kind == JsonTokenType.StartArray);

    /// <summary>The indentation of the line at this place.</summary>
    private static string Indent(byte[] utf8, int at)
    {
        var line = utf8.AsSpan(0, at).LastIndexOf((byte)'\n') + 1;
        var end = line;
        while (end < at && utf8[end] is (byte)' ' or (byte)'\t')
        {
            end++;
        }

        return Encoding.UTF8.GetString(utf8, line, end - line);
    }

    /// <summary>One step of indentation, as the first indented line has it.</summary>
    private static string Unit(byte[] utf8)
    {
        for (var i = 0; i + 1 < utf8.Length; i++)
        {
            if (utf8[i] == (byte)'\n' && utf8[i + 1] is (byte)' ' or (byte)'\t')
            {
                var end = i + 1;
                while (end < utf8.Length && utf8[end] is (byte)' ' or (byte)'\t')
                {
                    end++;
                }

                return Encoding.UTF8.GetString(utf8, i + 1, end - i - 1);
            }
        }

        return "  ";
    }
}

using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Tomlyn.Parsing;
using Tomlyn.Syntax;

namespace Concord.Documents.Editing;

/// <summary>
/// Edits TOML by the positions in its syntax tree. A new key goes into its table. If there is no such table, it goes to
/// the top as a dotted key.
/// </summary>
internal static partial class TomlEditor
{
    /// <inheritdoc cref="JsonEditor.Set"/>
    public static string Set(string text, IReadOnlyList<KeyValuePair<string, string>> set, Action? checkpoint)
    {
        var (before, first) = (text, set[0].Key);
        while (set.Count > 0)
        {
            (text, set) = SetOnce(text, set, checkpoint);
            DocumentEditor.CheckWritten(text.Length);
            TomlSize.Check(text);
        }

        return IsValid(text) || !IsValid(before)
            ? text
            : throw DocumentEditor.CannotEdit(
                $"'{ConfigNames.Shorten(first)}' conflicts with what the document defines.",
                "set"
            );
    }

    /// <summary>
    /// Returns the new text, and the keys that must wait because they belong to a new list. This is a method of its
    /// own, so that the tree is garbage before the new text is parsed.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (string Text, IReadOnlyList<KeyValuePair<string, string>> Later) SetOnce(
        string text,
        IReadOnlyList<KeyValuePair<string, string>> set,
        Action? checkpoint
    )
    {
        var places = new Places(Parse(text, "set"));
        var changes = new List<TextChange>();
        var lists = new List<string>();
        var later = new List<KeyValuePair<string, string>>();
        foreach (var (key, value) in set)
        {
            checkpoint?.Invoke();
            var name = places.Values.ContainsKey(key) ? key : KeyText.Normalise(key);
            if (lists.Exists(list => KeyText.IsAtOrBelow(name, list)))
            {
                later.Add(new(key, value));
            }
            else if (places.Values.TryGetValue(name, out var found))
            {
                changes.Add(new(found.Span.Start.Offset, found.Span.End.Offset + 1, Written(found, key, value)));
            }
            else if (KeyText.Upwards(name).FirstOrDefault(places.Values.ContainsKey) is { } holder)
            {
                changes.Add(
                    places.Append(
                        places.Values[holder],
                        name[(holder.Length + 1)..].Split(KeyText.Separator),
                        key,
                        value
                    )
                );
            }
            else
            {
                var (table, at) = places.TableOf(name, text);
                var rest = (table is null ? name : name[(table.Length + 1)..]).Split(KeyText.Separator);
                if (ListIn(rest) is > 0 and var parts)
                {
                    lists.Add(KeyText.Join(table, string.Join(KeyText.Separator, rest[..parts])));
                }

                changes.Add(new(at, at, Member(rest, value) + TextChange.NewLineOf(text), 0));
            }
        }

        return (TextChange.Apply(text, changes), later);
    }

    /// <param name="keys">The last elements of a list first.</param>
    public static string Remove(string text, IReadOnlyList<string> keys, Action? checkpoint)
    {
        var places = new Places(Parse(text, "remove"));
        var lines = new List<string>();
        foreach (var key in keys)
        {
            if (places.Values.GetValueOrDefault(KeyText.Normalise(key)) is { Parent: ArrayItemSyntax, Span: var span })
            {
                checkpoint?.Invoke();
                text = TextChange.Apply(text, [BracketList.Cut(text, span.Start.Offset, span.End.Offset + 1)]);
                places = new(Parse(text, "remove"));
            }
            else
            {
                lines.Add(key);
            }
        }

        return RemoveLines(text, places, lines);
    }

    /// <summary>Removes the lines of keys, and tables that are empty then.</summary>
    private static string RemoveLines(string text, Places places, List<string> keys)
    {
        var changes = new List<TextChange>();
        var wanted = keys.ToDictionary(KeyText.Normalise, static key => key, KeyText.Identity);
        var groups = wanted.Keys.ToHashSet(KeyText.Identity);
        foreach (var (path, table, items) in places.Tables)
        {
            var removed = items.FindAll(item => KeyText.Upwards(item.Key).Any(groups.Contains));
            var isWhole =
                table is not null
                && (
                    KeyText.Upwards(path!).Any(groups.Contains)
                    || (removed.Count > 0 && removed.Count == items.Count && table is TableSyntax)
                );
            foreach (
                var group in removed
                    .Select(static item => item.Key)
                    .Concat(isWhole ? [path!] : [])
                    .SelectMany(KeyText.Upwards)
            )
            {
                wanted.Remove(group);
            }

            changes.AddRange(isWhole ? [Cut(table!)] : removed.Select(static item => Cut(item.Syntax)));
        }

        return wanted.Count == 0 ? TextChange.Apply(text, changes)
            : places.Values.Keys.Any(key => KeyText.IsAtOrBelow(key, wanted.First().Key))
                ? throw DocumentEditor.InBrackets(wanted.First().Value)
            : throw DocumentEditor.NotThere(wanted.First().Value);

        static TextChange Cut(SyntaxNodeBase node) => new(node.Span.Start.Offset, node.Span.End.Offset + 1, "");
    }

    /// <summary>The numbers and dates as they are written, by their keys.</summary>
    public static Dictionary<string, string> BareValues(string text) =>
        new Places(Parse(text, "set"))
            .Values.Where(static pair => pair.Value is IntegerValueSyntax or FloatValueSyntax or DateTimeValueSyntax)
            .ToDictionary(
                static pair => pair.Key,
                pair => text[pair.Value.Span.Start.Offset..(pair.Value.Span.End.Offset + 1)],
                KeyText.Identity
            );

    private static bool IsValid(string text) =>
        SyntaxParser.Parse(text, sourceName: null, validate: false) is { HasErrors: false } document
        && TomlConflicts.First(document) is null;

    private static DocumentSyntax Parse(string text, string field)
    {
        var document = SyntaxParser.Parse(text, sourceName: null, validate: false);
        return document.HasErrors ? throw DocumentEditor.CannotEdit("The document is not TOML.", field) : document;
    }

    /// <summary>A number stays a number, and a boolean stays a boolean.</summary>
    private static string Written(ValueSyntax there, string key, string value) =>
        there switch
        {
            ArraySyntax or InlineTableSyntax => throw DocumentEditor.CannotEdit(
                $"'{ConfigNames.Shorten(key)}' is a group of settings, not a value.",
                "set"
            ),
            IntegerValueSyntax or FloatValueSyntax when JsonNumber.IsMatch(value) => value,
            BooleanValueSyntax when value is "true" or "false" => value,
            _ => QuotedText.Of(value),
        };

    /// <summary>Writes a dotted key with its value. If the key has a 0 in it, a new list begins there.</summary>
    private static string Member(string[] rest, string value)
    {
        var parts = ListIn(rest) is > 0 and var list ? list : rest.Length;
        return $"{string.Join('.', rest[..parts].Select(Name))} = {Value(rest[parts..], value)}";
    }

    private static string Value(string[] rest, string value) =>
        rest switch
        {
            [] => QuotedText.Of(value),
            ["0", .. var inner] => $"[{Value(inner, value)}]",
            _ => $"{{ {Member(rest, value)} }}",
        };

    /// <summary>
    /// How many parts of a new key come before the list that it begins. Less than one if it begins no list.
    /// </summary>
    private static int ListIn(string[] rest) => Array.IndexOf(rest, "0", 1);

    private static string Name(string part) => BareKey().IsMatch(part) ? part : QuotedText.Of(part);

    [GeneratedRegex(@"\A[A-Za-z0-9_-]+\z", RegexOptions.CultureInvariant)]
    private static partial Regex BareKey();

    /// <summary>
    /// The positions of the values and tables of a document, by their keys as <see cref="TomlReader"/> gives them.
    /// </summary>
    private sealed class Places
    {
        private readonly Dictionary<string, int> _elements = new(KeyText.Identity);
        private readonly Dictionary<ValueSyntax, int> _added = [];

        /// <summary>A stored draft may repeat a key very often, each time with the name of its table.</summary>
        private readonly HashSet<string> _paths = new(KeyText.Identity);

        /// <summary>It is searched once, because a comment may be long and others wait for this tree.</summary>
        private int? _top;

        public Places(DocumentSyntax document)
        {
            Add(null, null, document.KeyValues);
            foreach (var table in document.Tables)
            {
                var path = PathOf(null, table.Name!);
                if (table is TableArraySyntax)
                {
                    var element = _elements.GetValueOrDefault(path);
                    _elements[path] = element + 1;
                    path = Newest(path);
                }

                Add(path, table, table.Items);
            }
        }

        /// <summary>This includes whole lists and inline tables.</summary>
        public Dictionary<string, ValueSyntax> Values { get; } = new(KeyText.Identity);

        /// <summary>
        /// The top level, which has neither a path nor a syntax node, and then the tables in their order.
        /// </summary>
        public List<(
            string? Path,
            TableSyntaxBase? Syntax,
            List<(string Key, KeyValueSyntax Syntax)> Items
        )> Tables { get; } = [];

        /// <summary>The table that a new key belongs to, and the place after its last line.</summary>
        public (string? Path, int At) TableOf(string key, string text)
        {
            var (path, syntax, items) = Tables
                .Where(table =>
                    table.Path is null || (KeyText.IsAtOrBelow(key, table.Path) && key.Length > table.Path.Length)
                )
                .MaxBy(static table => table.Path?.Length ?? -1);
            if (syntax is not null || items.Count > 0)
            {
                return (
                    path,
                    (
                        items.Count > 0
                            ? items[^1].Syntax.Span.End.Offset
                            : TextChange.LineEnd(text, syntax!.CloseBracket!.Span.Start.Offset) - 1
                    ) + 1
                );
            }

            return (null, _top ??= BeforeTables(text));
        }

        /// <summary>The place before the first table and the comment above it.</summary>
        private int BeforeTables(string text)
        {
            var at =
                Tables.Count > 1
                    ? text.AsSpan(0, Tables[1].Syntax!.Span.Start.Offset).LastIndexOf('\n') + 1
                    : text.Length;
            while (
                Tables.Count > 1
                && at > 0
                && text.AsSpan(0, at - 1).LastIndexOf('\n') + 1 is var line
                && text.AsSpan(line, at - line).TrimStart() is ['#', ..]
            )
            {
                at = line;
            }

            return at;
        }

        /// <summary>Adds a value to a list or an inline table.</summary>
        public TextChange Append(ValueSyntax group, string[] rest, string key, string value)
        {
            var (last, open, count) = group switch
            {
                ArraySyntax array => (
                    (SyntaxNode?)array.Items.LastOrDefault()?.Value,
                    array.OpenBracket,
                    array.Items.ChildrenCount
                ),
                InlineTableSyntax table => (
                    (SyntaxNode?)table.Items.LastOrDefault()?.KeyValue!.Value,
                    table.OpenBrace,
                    table.Items.ChildrenCount
                ),
                _ => throw DocumentEditor.CannotEdit(
                    $"'{ConfigNames.Shorten(key)}' is below a key that has a value.",
                    "set"
                ),
            };
            count += _added.GetValueOrDefault(group);
            _added[group] = _added.GetValueOrDefault(group) + 1;
            if (group is ArraySyntax && rest[0] != count.ToString(CultureInfo.InvariantCulture))
            {
                throw DocumentEditor.CannotEdit(
                    $"'{ConfigNames.Shorten(key)}' is not the next element of its list.",
                    "set"
                );
            }

            var at = (last ?? open!).Span.End.Offset + 1;
            return new(
                at,
                at,
                $"{(count == 0 ? "" : ", ")}{(group is ArraySyntax ? Value(rest[1..], value) : Member(rest, value))}"
            );
        }

        private void Add(string? path, TableSyntaxBase? syntax, IEnumerable<KeyValueSyntax> items)
        {
            var found = items.Select(item => (Key: PathOf(path, item.Key!), Syntax: item)).ToList();
            Tables.Add((path, syntax, found));
            found.ForEach(item => Add(item.Key, item.Syntax.Value!));
        }

        private void Add(string key, ValueSyntax value)
        {
            Values.TryAdd(key, value);
            if (value is ArraySyntax array)
            {
                var number = 0;
                foreach (var item in array.Items)
                {
                    Add(KeyText.Join(key, (number++).ToString(CultureInfo.InvariantCulture)), item.Value!);
                }
            }
            else if (value is InlineTableSyntax table)
            {
                foreach (var item in table.Items)
                {
                    Add(PathOf(key, item.KeyValue!.Key!), item.KeyValue.Value!);
                }
            }
        }

        private string PathOf(string? parent, KeySyntax key)
        {
            var path = KeyText.Join(parent, TomlReader.Name(key.Key!));
            foreach (var part in key.DotKeys)
            {
                path = KeyText.Join(Newest(path), TomlReader.Name(part.Key!));
            }

            return _paths.Add(path) || !_paths.TryGetValue(path, out var known) ? path : known;
        }

        private string Newest(string path) =>
            _elements.TryGetValue(path, out var count)
                ? KeyText.Join(path, (count - 1).ToString(CultureInfo.InvariantCulture))
                : path;
    }
}

using System.Globalization;
using Concord.Documents.Formats;

namespace Concord.Documents.Merging;

/// <summary>A list on one line, for people: <c>[{name: pay, timeout: 5}, {name: cart}]</c>.</summary>
internal static class ListText
{
    /// <summary>Null if the document does not have the list.</summary>
    /// <param name="keys">The keys at and below <paramref name="list"/>, in the order of their document.</param>
    /// <param name="shown">Gives the text of a value.</param>
    public static string? Of(
        string list,
        IEnumerable<string> keys,
        Dictionary<string, Written> settings,
        Func<string, string?> shown
    )
    {
        return keys.Any() ? Node([.. keys], list.Length) : null;

        string Node(List<string> below, int length)
        {
            var own = below.Where(key => key.Length == length).Select(Value).ToList();
            var children = below
                .Where(key => key.Length > length)
                .GroupBy(key => key[(length + 1)..].Split(KeyText.Separator, 2)[0], KeyText.Identity)
                .Select(one => (Name: one.Key, Text: Node([.. one], length + 1 + one.Key.Length)))
                .ToList();
            return children.Count == 0 ? own[0]
                : own.Count == 0 && children.Index().All(static one => one.Item.Name == Number(one.Index))
                    ? $"[{string.Join(", ", children.Select(static one => one.Text))}]"
                : $"{{{string.Join(", ", own.Concat(children.Select(static one => $"{one.Name}: {one.Text}")))}}}";
        }

        string Value(string key) =>
            settings[key] switch
            {
                { Type: ScalarKind.EmptyList } => "[]",
                { Type: ScalarKind.EmptyObject } => "{}",
                { IsNull: true } => "null",
                { Text: var text } when text!.Length == 0 || text.AsSpan().ContainsAny(",[]{}") => $"'{shown(key)}'",
                _ => shown(key)!,
            };

        static string Number(int index) => index.ToString(CultureInfo.InvariantCulture);
    }
}

using System.Text;

namespace Concord.Documents.Formats;

/// <summary>
/// Keys as text: segments joined by <c>:</c>, equal without regard to case, ordered by their UTF-8 bytes.
/// </summary>
public static class KeyText
{
    public const char Separator = ':';

    public static StringComparer Identity => StringComparer.OrdinalIgnoreCase;

    public static IComparer<string> ByteOrder { get; } = Comparer<string>.Create(CompareBytes);

    /// <summary>Elements of a list in the order of their numbers: 9 before 10.</summary>
    public static IComparer<string> PlaceOrder { get; } = Comparer<string>.Create(ComparePlaces);

    /// <param name="parent">Null for the top of a document. A part of a key can be empty, as in .NET: <c>{"": {"a":
    /// 1}}</c> has the key <c>:a</c>, and <c>{"a": {"": 1}}</c> has the key <c>a:</c>.</param>
    public static string Join(string? parent, string name) => parent is null ? name : parent + Separator + name;

    /// <summary>
    /// The <c>:</c> form of a key that somebody may have typed with dots. If the key has a ':', its dots belong to
    /// names and stay.
    /// </summary>
    public static string Normalise(string key) =>
        key.Contains(Separator, StringComparison.Ordinal) ? key : key.Replace('.', Separator);

    /// <summary>The same text for all ways to nest a key: <c>a.b:c</c> and <c>a:b.c</c> are <c>a:b:c</c>.</summary>
    public static string Undotted(string key) => key.Replace('.', Separator);

    public static int Parts(string key) => key.AsSpan().Count(Separator) + 1;

    /// <summary>True if the key is the group itself or lies in it.</summary>
    public static bool IsAtOrBelow(string key, string group) =>
        key.StartsWith(group, StringComparison.OrdinalIgnoreCase)
        && (key.Length == group.Length || key[group.Length] == Separator);

    /// <summary>The key, and all groups that it lies in, from the nearest to the top.</summary>
    public static IEnumerable<string> Upwards(string key)
    {
        yield return key;
        for (var at = key.LastIndexOf(Separator); at > 0; at = key.LastIndexOf(Separator, at - 1))
        {
            yield return key[..at];
        }
    }

    private static int ComparePlaces(string a, string b)
    {
        var (x, y) = (a.Split(Separator), b.Split(Separator));
        for (var i = 0; i < Math.Min(x.Length, y.Length); i++)
        {
            var areNumbers = x[i].All(char.IsAsciiDigit) && y[i].All(char.IsAsciiDigit);
            var order = areNumbers && x[i].Length != y[i].Length ? x[i].Length - y[i].Length : CompareBytes(x[i], y[i]);
            if (order != 0)
            {
                return order;
            }
        }

        return x.Length - y.Length;
    }

    /// <summary>
    /// Compares in the order of the UTF-8 bytes, without encoding the texts. It differs from the order of UTF-16 in one
    /// point: surrogates (U+10000 and up) come after U+E000. Only the first difference matters.
    /// </summary>
    private static int CompareBytes(string a, string b)
    {
        var common = a.AsSpan().CommonPrefixLength(b);
        if (common == a.Length || common == b.Length)
        {
            return a.Length - b.Length;
        }

        var (x, y) = (a[common], b[common]);
        return char.IsSurrogate(x) == char.IsSurrogate(y) ? x - y
            : char.IsSurrogate(x) ? (y >= 0xE000 ? 1 : x - y)
            : (x >= 0xE000 ? -1 : x - y);
    }

    /// <summary>The number of UTF-8 bytes, for limits.</summary>
    public static int Bytes(string text) => Encoding.UTF8.GetByteCount(text);
}

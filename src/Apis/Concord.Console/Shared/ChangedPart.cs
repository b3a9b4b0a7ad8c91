namespace Concord.WebConsole.Shared;

/// <summary>
/// Where a value differs from another one. A page shows this place of a long value, because the beginnings of two
/// different texts are often the same.
/// </summary>
/// <param name="Before">The end of what both have before that place.</param>
/// <param name="Text">What only this value has; empty if the other one has more.</param>
/// <param name="After">The beginning of what both have after it.</param>
/// <param name="More">How many characters of <paramref name="Text"/> are left out.</param>
internal sealed record ChangedPart(string Before, string Text, string After, int More)
{
    /// <summary>People can compare shorter values without help.</summary>
    private const int ShortLength = 40;

    private const int CharactersAround = 80;

    private const int CharactersShown = 400;

    /// <param name="isWhole">Nothing of the difference is left out.</param>
    public static ChangedPart Of(string value, string other, bool isWhole)
    {
        if (value.Length <= ShortLength && other.Length <= ShortLength)
        {
            return new("", value, "", 0);
        }

        var (from, to) = Bounds(value, other);
        var shown = isWhole ? to : Whole(value, Math.Min(to, from + CharactersShown));
        var before = value[Whole(value, Math.Max(0, from - CharactersAround))..from];
        var after = value[to..Whole(value, Math.Min(value.Length, to + CharactersAround))];
        return new(
            before.Length < from ? "…" + before : before,
            value[from..shown],
            after.Length < value.Length - to ? after + "…" : after,
            to - shown
        );
    }

    /// <summary>What lies between the beginning and the end that both values have.</summary>
    public static (int From, int To) Bounds(string value, string other)
    {
        var most = Math.Min(value.Length, other.Length);
        var from = value.AsSpan().CommonPrefixLength(other.AsSpan());
        var end = 0;
        while (end < most - from && value[^(end + 1)] == other[^(end + 1)])
        {
            end++;
        }

        // Two different surrogate pairs may have one half in common.
        from = Whole(value, from);
        var to = value.Length - end;
        to += to < value.Length && char.IsLowSurrogate(value[to]) ? 1 : 0;
        return (from, to);
    }

    /// <summary>The position, or the one before it if it would split a surrogate pair.</summary>
    private static int Whole(string text, int place) =>
        place > 0 && place < text.Length && char.IsLowSurrogate(text[place]) ? place - 1 : place;
}

namespace Concord.Resp;

/// <summary>
/// Redis' patterns for keys and channels: <c>*</c>, <c>?</c>, <c>[abc]</c>, <c>[^a]</c>, <c>[a-z]</c>, and <c>\</c>
/// before a character that stands for itself.
/// </summary>
public static class GlobPattern
{
    /// <summary>
    /// A match costs at most the length of the pattern times the length of the text. After a mismatch, only the last
    /// star is tried again.
    /// </summary>
    public static bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text)
    {
        var (p, t) = (0, 0);
        var (starPattern, starText) = (-1, 0);
        while (t < text.Length)
        {
            if (p < pattern.Length && pattern[p] == (byte)'*')
            {
                (starPattern, starText) = (++p, t);
            }
            else if (p < pattern.Length && MatchesOne(pattern, ref p, text[t]))
            {
                t++;
            }
            else if (starPattern >= 0)
            {
                (p, t) = (starPattern, ++starText);
            }
            else
            {
                return false;
            }
        }

        return !pattern[p..].ContainsAnyExcept((byte)'*');
    }

    /// <summary>Matches one character, and moves past its part of the pattern.</summary>
    private static bool MatchesOne(ReadOnlySpan<byte> pattern, ref int p, byte character)
    {
        switch (pattern[p++])
        {
            case (byte)'?':
                return true;
            case (byte)'[':
                return MatchesClass(pattern, ref p, character);
            case (byte)'\\' when p < pattern.Length:
                return pattern[p++] == character;
            default:
                return pattern[p - 1] == character;
        }
    }

    /// <summary>Starts after the opening bracket. An unclosed bracket ends with the pattern.</summary>
    private static bool MatchesClass(ReadOnlySpan<byte> pattern, ref int p, byte character)
    {
        var isNot = p < pattern.Length && pattern[p] == (byte)'^';
        p += isNot ? 1 : 0;
        var isIn = false;
        while (p < pattern.Length && pattern[p] != (byte)']')
        {
            if (pattern[p] == (byte)'\\' && p + 1 < pattern.Length)
            {
                isIn |= pattern[p + 1] == character;
                p += 2;
            }
            else if (p + 2 < pattern.Length && pattern[p + 1] == (byte)'-')
            {
                var (low, high) = (Math.Min(pattern[p], pattern[p + 2]), Math.Max(pattern[p], pattern[p + 2]));
                isIn |= character >= low && character <= high;
                p += 3;
            }
            else
            {
                isIn |= pattern[p++] == character;
            }
        }

        p = Math.Min(p + 1, pattern.Length);
        return isIn != isNot;
    }
}

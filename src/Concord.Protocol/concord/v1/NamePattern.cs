namespace Concord.Protocol.V1;

/// <summary>A text in which <c>*</c> stands for any number of characters. No other character is special.</summary>
public static class NamePattern
{
    public const string Any = "*";

    public static bool IsPattern(string text) => text.AsSpan().Contains('*');

    /// <summary>If <paramref name="text"/> is a pattern too, true means that all its names match.</summary>
    public static bool Matches(ReadOnlySpan<char> pattern, ReadOnlySpan<char> text)
    {
        var star = pattern.IndexOf('*');
        if (star < 0)
        {
            return text.SequenceEqual(pattern);
        }

        if (!text.StartsWith(pattern[..star]))
        {
            return false;
        }

        text = text[star..];
        pattern = pattern[(star + 1)..];

        // The first occurrence of a part leaves the most text for the others, so there is no backtracking.
        while ((star = pattern.IndexOf('*')) >= 0)
        {
            var found = text.IndexOf(pattern[..star]);
            if (found < 0)
            {
                return false;
            }

            text = text[(found + star)..];
            pattern = pattern[(star + 1)..];
        }

        return text.EndsWith(pattern);
    }
}

using System.Text;
using System.Text.Encodings.Web;

namespace Concord.Protocol.V1;

/// <summary>Removes secrets from a text that may quote them, such as the message of a validator.</summary>
public static class SecretRedaction
{
    /// <summary>A message may cut or escape a value, or quote the password of a connection string. So each run of this
    /// length that it shares with a secret is removed.</summary>
    private const int RunCharacters = 5;

    /// <summary>Clients and servers cut the reason of a rejection at this length.</summary>
    private const int CutCharacters = 2_000;

    public static string Of(string text, IEnumerable<string> secrets)
    {
        var trimmed = secrets.SelectMany(static one => Spellings(one.Trim())).ToList();
        var runs = Runs(text);
        var isHidden = new bool[text.Length];

        // The masks of an earlier pass stay whole, because a hole in one would show letters of a secret.
        for (var at = 0; at < text.Length; at++)
        {
            if (text.AsSpan(at).StartsWith(SecretMask.Hidden, StringComparison.Ordinal))
            {
                Array.Fill(isHidden, true, at, SecretMask.Hidden.Length);
            }
        }

        foreach (var secret in trimmed)
        {
            var length = Math.Min(RunCharacters, secret.Length);
            for (var at = 0; at + length <= secret.Length; at++)
            {
#if NET9_0_OR_GREATER
                if (
                    runs.GetAlternateLookup<ReadOnlySpan<char>>()
                        .Remove(secret.AsSpan(at, length), out _, out var starts)
                )
#else
                if (runs.Remove(secret.Substring(at, length), out var starts))
#endif
                {
                    starts.ForEach(start => Array.Fill(isHidden, true, start, length));
                }
            }
        }

        var output = new StringBuilder();
        var end = trimmed.Count > 0 ? SafeLength(text) : text.Length;
        for (var at = 0; at < end; at++)
        {
            if (!isHidden[at])
            {
                output.Append(text[at]);
            }
            else if (at == 0 || !isHidden[at - 1])
            {
                output.Append(SecretMask.Hidden);
            }
        }

        return output.ToString();
    }

    /// <summary>In a URL or in JSON, a secret with many special characters has no run of its own left.</summary>
    private static IEnumerable<string> Spellings(string secret) =>
        ((string[])[secret, Uri.EscapeDataString(secret), JavaScriptEncoder.Default.Encode(secret)]).Distinct();

    /// <summary>A cut may leave less than a run of a secret at the end, which cannot be recognised.</summary>
    private static int SafeLength(string text)
    {
        if (text.Length != CutCharacters)
        {
            return text.Length;
        }

        var length = text.Length - (RunCharacters - 1);
        return char.IsLowSurrogate(text[length]) ? length - 1 : length;
    }

    /// <summary>Where each run begins. Shorter ones are listed for shorter secrets.</summary>
    private static Dictionary<string, List<int>> Runs(string text) =>
        (
            from start in Enumerable.Range(0, text.Length)
            from length in Enumerable.Range(1, Math.Min(RunCharacters, text.Length - start))
            select (Text: text.Substring(start, length), Start: start)
        )
            .GroupBy(static run => run.Text, static run => run.Start, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(static same => same.Key, static same => same.ToList(), StringComparer.OrdinalIgnoreCase);
}

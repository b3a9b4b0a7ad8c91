using YamlDotNet.Core;

namespace Concord.Documents.Formats;

/// <summary>
/// Reads the YAML files that configure Concord itself. People copy their examples from web pages and chats, which turn
/// spaces into no-break spaces. For YAML these are letters.
/// </summary>
public static class OwnYaml
{
    private const string WideSpaces = "\u00a0\u2007\u202f\u3000";

    /// <summary>Such spaces are ordinary spaces between names and values, and stay as they are inside them.</summary>
    public static Scanner ScannerOf(string text)
    {
        var read = text.Select(static one => WideSpaces.Contains(one, StringComparison.Ordinal) ? ' ' : one).ToArray();
        foreach (var scalar in YamlInput.Scalars(YamlInput.Of(new string(read))))
        {
            var (start, end) = ((int)scalar.Start.Index, (int)scalar.End.Index);
            text.CopyTo(start, read, start, end - start);
        }

        return new(YamlInput.Of(new string(read)), skipComments: true);
    }
}

using System.Text.RegularExpressions;
using Concord.Tests.Rules;

namespace Concord.IntegrationTests.Pages;

/// <summary>
/// A code block of a page, with the notes for the tests in the comments right above it. Readers do not see the notes.
/// </summary>
/// <param name="Line">The number of its first line.</param>
/// <param name="Language">The language after the opening fence; empty if there is none.</param>
internal sealed partial record PageBlock(
    string Page,
    int Line,
    string Language,
    IReadOnlyList<string> Lines,
    IReadOnlyList<PageNote> Notes
)
{
    public string Text => string.Join('\n', Lines);

    /// <summary>The page and the first line, such as "docs/secure/tls.md:12".</summary>
    public string Place => $"{Page}:{Line}";

    /// <summary>Whether it holds commands or a program for a shell or an interpreter.</summary>
    public bool IsRunnable => Language is "sh" or "console" or "python";

    /// <summary>The reason why the tests do not run the block; null if they do.</summary>
    public string? Excuse => Notes.FirstOrDefault(note => note.Kind == PageNote.NotRun)?.Text;

    /// <summary>The blocks of the README, of the pages in docs, and of the pages that packages show.</summary>
    public static IEnumerable<PageBlock> OfAllPages() =>
        Directory
            .EnumerateFiles(Repository.PathOf("docs"), "*.md", SearchOption.AllDirectories)
            .Where(file => Path.GetFileName(Path.GetDirectoryName(file)) != "design")
            .Concat(Directory.EnumerateFiles(Repository.PathOf("src"), "README.md", SearchOption.AllDirectories))
            .Select(file => Path.GetRelativePath(Repository.Root, file))
            .Append("README.md")
            .Order(StringComparer.Ordinal)
            .SelectMany(page => Of(page, Repository.Read(page)));

    public static IReadOnlyList<PageBlock> Of(string page, string text)
    {
        List<PageBlock> blocks = [];
        List<PageNote> notes = [];
        var lines = text.Split('\n');
        for (var i = 0; i < lines.Length; i++)
        {
            if (Comment().Match(lines[i]) is { Success: true } comment)
            {
                notes.Add(PageNote.Parse(comment.Groups["text"].Value, $"{page}:{i + 1}"));
            }
            else if (Fence().Match(lines[i]) is { Success: true } fence)
            {
                var (indent, first) = (fence.Groups["indent"].Length, ++i);
                while (lines[i].Trim() != "```")
                {
                    i++;
                }

                blocks.Add(
                    new(
                        page,
                        first + 1,
                        fence.Groups["language"].Value,
                        [.. lines[first..i].Select(line => line.Length > indent ? line[indent..] : "")],
                        notes
                    )
                );
                notes = [];
            }
            else if (lines[i].Length > 0 && notes.Count > 0)
            {
                throw new FormatException($"{page}:{i + 1}: a comment for the tests must stand right before a block");
            }
        }

        return blocks;
    }

    [GeneratedRegex("^ *<!-- (?<text>.*) -->$")]
    private static partial Regex Comment();

    [GeneratedRegex("^(?<indent> *)```(?<language>[a-z]*)$")]
    private static partial Regex Fence();
}

using System.Text.RegularExpressions;
using Concord.Tests.Rules;

namespace Concord.Tests.Manual;

/// <summary>Links lead to files and headings that exist, and the index leads to every page.</summary>
public sealed partial class LinkTests
{
    [Fact]
    public void Every_link_has_its_target() =>
        Assert.All(
            Directory.EnumerateFiles(Repository.Root, "*.md").Concat(Pages("docs")).Concat(Pages("bench")),
            page => Assert.DoesNotContain(LinksOf(page), link => !Exists(link.Path, link.Anchor))
        );

    [Fact]
    public void The_index_lists_every_page()
    {
        var index = Path.GetFullPath(Repository.PathOf("docs/README.md"));
        var listed = LinksOf(index).Select(link => link.Path).Append(index);

        Assert.Empty(Pages("docs").Except(Pages("docs/design")).Except(listed));
    }

    [Theory]
    [InlineData("docs/design")]
    [InlineData("bench/results")]
    public void The_index_of_a_folder_lists_its_pages(string folder)
    {
        var index = Path.GetFullPath(Repository.PathOf($"{folder}/README.md"));

        Assert.Empty(Pages(folder).Except(LinksOf(index).Select(link => link.Path).Append(index)));
    }

    private static IEnumerable<string> Pages(string folder) =>
        Directory.EnumerateFiles(Path.GetFullPath(Repository.PathOf(folder)), "*.md", SearchOption.AllDirectories);

    private static IEnumerable<(string Path, string Anchor)> LinksOf(string page) =>
        from link in Link().Matches(File.ReadAllText(page))
        let path = link.Groups["path"].Value
        select (path == "" ? page : Path.GetFullPath(path, Path.GetDirectoryName(page)!), link.Groups["anchor"].Value);

    private static bool Exists(string path, string anchor) =>
        Path.Exists(path) && (anchor.Length == 0 || AnchorsOf(path).Contains(anchor, StringComparer.OrdinalIgnoreCase));

    private static IEnumerable<string> AnchorsOf(string page) =>
        File.ReadLines(page)
            .Where(line => line.StartsWith('#'))
            .Select(line => Punctuation().Replace(line, "").Trim().Replace(' ', '-'));

    [GeneratedRegex(@"\]\((?<path>[^\s:#)]*)(#(?<anchor>[^\s)]+))?\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();
}

using System.Text.RegularExpressions;

namespace Concord.Tests.Rules;

/// <summary>Compares ARCHITECTURE.md with the real folders and projects.</summary>
public sealed partial class ArchitectureTests
{
    private static readonly string Text = Repository.Read("ARCHITECTURE.md");

    [Fact]
    public void The_table_names_every_project_of_the_product_in_its_group()
    {
        var source = Repository.PathOf("src");
        var actual = Directory
            .EnumerateFiles(source, "*.csproj", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(source, Path.GetDirectoryName(file)!).Replace('\\', '/'));

        Assert.Equal(actual.Order(), TableRow().Matches(Text).Select(static row => row.Groups["path"].Value).Order());
    }

    [Fact]
    public void Every_path_it_names_exists()
    {
        var missing = PathInBackticks()
            .Matches(Text)
            .Select(match => match.Groups["path"].Value)
            .Where(path => !File.Exists(Repository.PathOf(path)) && !Directory.Exists(Repository.PathOf(path)))
            .ToList();

        Assert.True(missing.Count == 0, "ARCHITECTURE.md names what is not there: " + string.Join(", ", missing));
    }

    [Fact]
    public void Every_type_it_names_exists()
    {
        var declared = Repository
            .SourceFiles("src")
            .Concat(Repository.SourceFiles("tests"))
            .SelectMany(file =>
                Declaration().Matches(File.ReadAllText(file)).Select(match => match.Groups["name"].Value)
            )
            .ToHashSet();
        var missing = TypeInBackticks()
            .Matches(Text)
            .Select(match => match.Groups["name"].Value)
            .Where(name => !declared.Contains(name))
            .Distinct()
            .ToList();

        Assert.True(
            missing.Count == 0,
            "ARCHITECTURE.md names types that are not there: " + string.Join(", ", missing)
        );
    }

    // | `Core/Concord.Node` | what it is |
    [GeneratedRegex(@"^\| `(?<path>(?:\w+/)?Concord\.[\w.]+)` \|", RegexOptions.Multiline)]
    private static partial Regex TableRow();

    [GeneratedRegex(@"`(?<path>(?:src|tests|docs|bench|samples|eng)/[\w./-]*)`")]
    private static partial Regex PathInBackticks();

    // Types are written `Like_this` in backticks with a capital and no dot, slash or space: `RaftCore`.
    [GeneratedRegex(@"`(?<name>[A-Z][a-z]+(?:[A-Z][A-Za-z]*)+)`")]
    private static partial Regex TypeInBackticks();

    [GeneratedRegex(@"\b(?:class|struct|record|interface|enum)\s+(?:struct\s+|class\s+)?(?<name>[A-Z]\w+)")]
    private static partial Regex Declaration();
}

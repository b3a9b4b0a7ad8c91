using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Concord.Tests.Rules;

/// <summary>Directory.Build.props declares the version. If a test fails, run <c>eng/version.sh copy</c>.</summary>
public sealed class VersionTests
{
    private static readonly string Declared = XDocument
        .Load(Repository.PathOf("Directory.Build.props"))
        .Descendants("Version")
        .Single()
        .Value;

    [Theory]
    [InlineData("clients/python/pyproject.toml", "^version = \"(.*)\"")]
    [InlineData("clients/node/package.json", "^  \"version\": \"(.*)\"")]
    [InlineData("clients/java/pom.xml", "^  <version>(.*)</version>")]
    [InlineData("docs/connect/java.md", @"concord-client:(\d+\.\d+\.\d+)")]
    [InlineData("deploy/helm/concord/Chart.yaml", "^(?:version|appVersion): (.*)")]
    [InlineData("deploy/kubernetes/cluster.yaml", "image: concord-server:(.*)")]
    [InlineData("deploy/kubernetes/single.yaml", "image: concord-server:(.*)")]
    [InlineData("docs/start/install.md", @"concord(?:-server[:-]|_)(\d+\.\d+\.\d+)")]
    public void A_copy_has_the_declared_version(string file, string pattern) =>
        Assert.Equal([Declared], Found(file, pattern).Distinct());

    [Fact]
    public void The_changelog_and_the_table_of_versions_begin_with_it()
    {
        Assert.Equal(Declared, Found("CHANGELOG.md", "^## (.*)").First());
        Assert.Equal(
            new Version(Declared).ToString(2),
            Found("docs/reference/versions.md", @"^\| (\d+\.\d+) ").First()
        );
    }

    private static IEnumerable<string> Found(string file, string pattern) =>
        Regex
            .Matches(Repository.Read(file), pattern, RegexOptions.Multiline)
            .Select(static match => match.Groups[1].Value.Trim());
}

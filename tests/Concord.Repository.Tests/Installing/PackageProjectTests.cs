using System.Xml.Linq;
using Concord.Tests.Rules;

namespace Concord.Tests.Installing;

/// <summary>What the project files say about the packages. An integration test makes and installs them.</summary>
public sealed class PackageProjectTests
{
    public static TheoryData<string> Packages() =>
        [.. Repository.Projects.Keys.Where(IsPackage).Order(StringComparer.Ordinal)];

    [Fact]
    public void Only_what_people_install_is_a_package() =>
        Assert.Equal(
            [
                "Concord.Aspire.Hosting",
                "Concord.Cli",
                "Concord.Client",
                "Concord.Extensions",
                "Concord.Extensions.AspNetCore",
                "Concord.Protocol",
                "Concord.Server",
                "Concord.Shared",
            ],
            Packages().Select(row => row.Data)
        );

    [Theory]
    [MemberData(nameof(Packages))]
    public void A_package_says_what_it_is_for(string project)
    {
        Assert.InRange(Property(project, "Description")?.Length ?? 0, 40, 200);
        Assert.Contains("concord", Property(project, "PackageTags")!.Split(';'));
        Assert.StartsWith("# ", Repository.Read($"src/{project}/README.md"), StringComparison.Ordinal);
    }

    /// <summary>The generator writes several classes in a random order, so two builds would differ.</summary>
    [Theory]
    [MemberData(nameof(Packages))]
    public void A_library_has_its_log_messages_in_one_file(string project)
    {
        if (Property(project, "PackAsTool") != "true")
        {
            var files = Directory
                .EnumerateFiles(Repository.PathOf($"src/{project}"), "*.cs", SearchOption.AllDirectories)
                .Where(file => File.ReadAllText(file).Contains("[LoggerMessage(", StringComparison.Ordinal));
            Assert.Empty(files.Order(StringComparer.Ordinal).Skip(1));
        }
    }

    /// <summary>
    /// A tool contains all its dependencies. A library that refers to an unpacked project would name a package that
    /// does not exist.
    /// </summary>
    [Theory]
    [MemberData(nameof(Packages))]
    public void A_library_needs_packages_only(string project)
    {
        if (Property(project, "PackAsTool") != "true")
        {
            Assert.All(Repository.ReferencesOf(project), needed => Assert.True(IsPackage(needed), needed));
        }
    }

    private static bool IsPackage(string project) => Property(project, "IsPackable") == "true";

    private static string? Property(string project, string name) =>
        XDocument.Load(Repository.Projects[project]).Descendants(name).FirstOrDefault()?.Value;
}

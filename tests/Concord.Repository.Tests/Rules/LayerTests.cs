using System.Xml.Linq;

namespace Concord.Tests.Rules;

/// <summary>Features serve any protocol, and a protocol can be read or removed without the others.</summary>
public sealed class LayerTests
{
    [Fact]
    public void No_feature_depends_on_ASP_NET()
    {
        Assert.All(ProjectsIn("Features"), feature => Assert.DoesNotContain(WithReferences(feature), UsesAspNet));
        Assert.All(ProjectsIn("Apis"), api => Assert.Contains(WithReferences(api), UsesAspNet));
    }

    [Fact]
    public void APIs_share_only_the_project_with_the_gates()
    {
        var protocols = ProjectsIn("Apis").Where(static api => Path.GetFileName(api) != "Concord.Api.csproj").ToList();

        Assert.All(protocols, api => Assert.Equal([api], WithReferences(api).Intersect(protocols)));
    }

    private static string[] ProjectsIn(string group)
    {
        var projects = Directory.GetFiles(
            Path.Combine(Repository.Root, "src", group),
            "*.csproj",
            SearchOption.AllDirectories
        );
        Assert.NotEmpty(projects);
        return projects;
    }

    private static bool UsesAspNet(string project) =>
        XDocument
            .Load(project)
            .Descendants()
            .Any(static element =>
                element.Name == "UsesAspNet"
                || element.Attribute("Sdk")?.Value == "Microsoft.NET.Sdk.Web"
                || element.Attribute("Include")?.Value.Contains("AspNetCore", StringComparison.Ordinal) == true
            );

    private static List<string> WithReferences(string project)
    {
        List<string> all = [project];
        for (var i = 0; i < all.Count; i++)
        {
            var folder = Path.GetDirectoryName(all[i])!;
            var references = XDocument
                .Load(all[i])
                .Descendants("ProjectReference")
                .Select(reference => Path.GetFullPath(reference.Attribute("Include")!.Value, folder));
            all = [.. all.Union(references)];
        }

        return all;
    }
}

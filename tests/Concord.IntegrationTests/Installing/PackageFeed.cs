using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Concord.IntegrationTests.Installing;

/// <summary>A folder of Concord's packages, and the settings with which NuGet takes them from there.</summary>
internal sealed partial class PackageFeed(string folder)
{
    public IEnumerable<string> Names =>
        Directory.GetFiles(folder, "*.nupkg").Select(file => Path.GetFileName(file)).Order(StringComparer.Ordinal);

    public string VersionOf(string package) =>
        Names
            .Select(name => Numbered().Match(name))
            .Single(match => match.Groups["name"].Value == package)
            .Groups["version"]
            .Value;

    /// <summary>
    /// Takes Concord's packages only from this folder, because the machine may have others with the same version. All
    /// other packages come from the machine.
    /// </summary>
    public string Settings =>
        new XElement(
            "configuration",
            new XElement(
                "packageSources",
                new XElement("clear"),
                Source("feed", folder),
                Source("machine", EmptyHome.MachinePackages)
            ),
            new XElement("packageSourceMapping", Mapping("feed", "Concord*"), Mapping("machine", "*"))
        ).ToString();

    private static XElement Source(string key, string value) =>
        new("add", new XAttribute("key", key), new XAttribute("value", value));

    private static XElement Mapping(string key, string pattern) =>
        new("packageSource", new XAttribute("key", key), new XElement("package", new XAttribute("pattern", pattern)));

    [GeneratedRegex(@"^(?<name>[\w.-]+?)\.(?<version>\d+\.\d+\.\d+.*)\.nupkg$")]
    private static partial Regex Numbered();
}

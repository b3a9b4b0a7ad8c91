using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Migration.Sources;

/// <summary>A solution or a project. Each folder with appsettings files is an application.</summary>
internal static partial class DotNetReader
{
    public static void Read(Export export, MigrationOptions options, SourceSet set)
    {
        var projects = export
            .Files.Where(static file => !file.Folders.Any(static folder => folder is "bin" or "obj"))
            .GroupBy(static file => file.Folder)
            .Where(static folder => folder.Any(static file => AppSettings().IsMatch(file.Name)))
            .ToList();
        var byName = projects.ToLookup(NameOf, Names.Comparer);
        foreach (var project in projects)
        {
            var name =
                projects.Count == 1 ? options.OnlyApplication ?? NameOf(project)
                : byName[NameOf(project)].Count() > 1 && project.Key.Length > 0 ? project.Key
                : NameOf(project);
            var layers =
                from file in project
                where AppSettings().IsMatch(file.Name)
                from document in Contents.Read(file.Path, file.Text(set), ConfigFormat.Json, isJava: false)
                select new Layer(name, EnvironmentOf(file.Name), document);
            new ProfileViews(set, options).Add(name, layers);
        }

        // A .NET host names itself after its assembly.
        string NameOf(IEnumerable<ExportFile> folder) =>
            AsAsked(
                folder.FirstOrDefault(static file => file.Extension is "csproj" or "fsproj" or "vbproj")?.Stem
                    ?? folder.First().Folders.LastOrDefault()
                    ?? export.Name
            );
    }

    /// <summary>AddConcord() turns the dots in the names of its host into dashes.</summary>
    private static string AsAsked(string name) => name.Replace('.', '-');

    private static string? EnvironmentOf(string file) =>
        AppSettings().Match(file).Groups[1] is { Success: true } environment ? AsAsked(environment.Value) : null;

    [GeneratedRegex(@"\Aappsettings(?:\.(.+))?\.json\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex AppSettings();
}

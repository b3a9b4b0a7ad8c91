using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Serving;

namespace Concord.Migration.Sources;

/// <summary>A repository of Spring Cloud Config, with the precedence of Spring Boot 2.4 and later.</summary>
public static partial class SpringReader
{
    /// <summary>Lowest first.</summary>
    private static readonly string[] Extensions = SpringSources.Extensions;

    /// <summary>
    /// Files that services fetch as they are, such as logback.xml. Others count if a setting names them.
    /// </summary>
    private static readonly string[] PlainExtensions = ["xml", "json", "conf", "cfg", "ini", "toml", "txt"];

    /// <summary>
    /// Reads the files of one application and the shared ones. Here APP-X is a profile, unless it is evidently another
    /// application.
    /// </summary>
    /// <exception cref="MigrationException">A file is malformed.</exception>
    public static SourceSet ReadApplication(IReadOnlyList<ExportFile> files, string application)
    {
        var (set, options) = (new SourceSet(), new MigrationOptions { Applications = [application] });
        var read = Parse(set, files);
        var names = new ProfileNames(new(), options, [.. read.SelectMany(static file => file)]);
        var layers = new List<Layer>();
        foreach (var file in read)
        {
            var owner = names.Split(file.First()).Application;
            if (Names.Comparer.Equals(owner, application) || Names.Comparer.Equals(owner, ConfigNames.DefaultName))
            {
                layers.AddRange(file.Select(names.Split));
            }
            else if (
                !(names.IsApplication(owner) && files.Any(one => one.Stem == owner))
                && file.All(static one => one.IsUnconditional)
            )
            {
                var profile = file.Key.Stem[(application.Length + 1)..];
                set.Note(
                    file.Key.Path,
                    $"It becomes the profile '{profile}'. If it is a service, use 'concord migrate'."
                );
                layers.AddRange(file.Select(one => one with { Application = application, Profile = profile }));
            }
            else
            {
                set.LeaveOut(file.Key.Path, $"it belongs to the application {owner}");
            }
        }

        new ProfileViews(set, options) { ProfileWinsOverOwner = true }.AddWithShared(layers);
        return set;
    }

    /// <exception cref="MigrationException">The file is malformed.</exception>
    public static void Validate(ExportFile file) => Parse(new(), [file]);

    internal static void Read(Export export, MigrationOptions options, SourceSet set)
    {
        var read = Parse(
            set,
            export.Files.Where(static file => Extensions.Contains(file.Extension) && !OfTools().IsMatch(file.Path))
        );
        var names = new ProfileNames(set, options, [.. read.SelectMany(static file => file)]);
        var folders = read.GroupBy(static file => file.Key.Folder).ToList();
        var layers = new List<Layer>();
        foreach (var folder in folders)
        {
            // Search paths such as {application} and {profile} give the folders their meaning.
            var path = folder.First().Key.Folders;
            var isTop = folders.TrueForAll(other =>
                $"{other.Key}/".StartsWith($"{folder.Key}/", StringComparison.Ordinal)
            );
            var owner = path.LastOrDefault(one => !names.IsProfile(one) && !NeutralFolder().IsMatch(one));
            var profile = isTop ? null : path.LastOrDefault(names.IsProfile);
            var own = folder.SelectMany(static file => file).Select(names.Split).ToList();
            var isOfOwner =
                owner is not null
                && (!isTop || (folders.Count == 1 && path[^1] == "resources"))
                && own.TrueForAll(one => one.Application == ConfigNames.DefaultName || one.Application == owner);
            layers.AddRange(
                own.OrderBy(static one => one.Application != ConfigNames.DefaultName)
                    .Select(one =>
                        one with
                        {
                            Application = isOfOwner ? owner! : one.Application,
                            Profile = one.Profile ?? profile,
                        }
                    )
                    .Select(one => one.Named(set, FileOf(set, one)))
            );
        }

        NoteSearchOrder(set, layers);
        if (folders.Count > 0)
        {
            layers.AddRange(PlainFiles(export, folders.MinBy(static folder => folder.Key.Length)!.Key, set));
        }

        new ProfileViews(set, options) { ProfileWinsOverOwner = true }.AddWithShared(layers);
    }

    /// <summary>The name that the file would have at the top of the repository.</summary>
    private static SourceFile FileOf(SourceSet set, Layer layer)
    {
        var (text, origin) = (layer.Document.Original!, layer.Document.Origin);
        var extension =
            text.Format == ConfigFormat.Properties ? "properties"
            : origin.Contains(".yaml", StringComparison.OrdinalIgnoreCase) ? "yaml"
            : "yml";
        return new(
            $"{set.Base}/{layer.Application}{(layer.Profile is null ? "" : $"-{layer.Profile}")}.{extension}",
            text.Format
        );
    }

    /// <param name="top">The highest folder with settings. Clients name these files relative to it.</param>
    private static List<Layer> PlainFiles(Export export, string top, SourceSet set)
    {
        var layers = new List<Layer>();
        var values = string.Join(
            '\n',
            set.Sections.SelectMany(static one => one.Source.Settings, static (_, one) => one.Text)
        );
        foreach (
            var file in export.Files.Where(file =>
                (
                    PlainExtensions.Contains(file.Extension)
                    || (
                        !Extensions.Contains(file.Extension)
                        && values.Contains($"/{file.Name}", StringComparison.Ordinal)
                    )
                ) && !OfTools().IsMatch(file.Path)
            )
        )
        {
            var path =
                top.Length > 0 && file.Path.StartsWith($"{top}/", StringComparison.Ordinal)
                    ? file.Path[(top.Length + 1)..]
                    : file.Path;
            try
            {
                var text = SourceDocument.OfText(
                    file.Path,
                    ConfigDocument.From(ConfigFormat.Text, file.Text(set)).Content
                );
                var layer = new Layer(ConfigNames.DefaultName, null, text) { Name = Names.Configuration(path) };
                layers.Add(layer.Named(set, new($"{set.Base}/{path}", ConfigFormat.Text)));
            }
            catch (Exception e) when (e is MigrationException or ConfigException)
            {
                set.LeaveOut(file.Path, e.Message);
            }
        }

        return layers;
    }

    private static ILookup<ExportFile, Layer> Parse(SourceSet set, IEnumerable<ExportFile> files) =>
        files
            .OrderBy(static file => (file.Folders.Length, Array.IndexOf(Extensions, file.Extension)))
            .SelectMany(
                file =>
                    SpringLayers.Of(
                        set,
                        file.Stem,
                        null,
                        Contents.Read(file.Path, file.Text(set), Contents.FormatOf(file.Extension)!.Value, isJava: true)
                    ),
                static (file, layer) => (file, layer)
            )
            .ToLookup(static one => one.file, static one => one.layer);

    private static void NoteSearchOrder(SourceSet set, List<Layer> layers)
    {
        foreach (
            var same in layers.GroupBy(static one => (one.Application, one.Profile), static one => one.Document.Origin)
        )
        {
            if (same.DistinctBy(static origin => Path.GetDirectoryName(origin)).ToList() is [var lower, .., var upper])
            {
                set.Note(upper, $"It overrides {lower}. If the server searched only one folder, --exclude the other.");
            }
        }
    }

    [GeneratedRegex(
        @"(?:\A|/)(?:\.|(?:docker-)?compose[.-]|bootstrap[.-]|gradle[.-]|target/|build/resources/|src/test/"
            + @"|node_modules/|pom\.xml|package(?:-lock)?\.json)"
    )]
    private static partial Regex OfTools();

    [GeneratedRegex(@"\A(?:src|main|resources|shared|common|global|application|config(?:s|urations?|-repo\w*)?)\z")]
    private static partial Regex NeutralFolder();
}

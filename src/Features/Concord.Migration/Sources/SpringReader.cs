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
        var read = Parse(set, files, followsImports: false);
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
    public static void Validate(ExportFile file) => Parse(new(), [file], followsImports: false);

    internal static void Read(Export export, MigrationOptions options, SourceSet set)
    {
        var read = Parse(
            set,
            export.Files.Where(file => Extensions.Contains(file.Extension) && !IsOfTools(file, set)),
            followsImports: true
        );
        var imported = Imported(read, set);

        var below = read.Where(file => file.Key.Folder.Length > 0 && imported.Contains(file.Key.Path)).ToList();
        var importable = read.Where(file => imported.Contains(file.Key.Path))
            .Select(static file => file.Key.Stem)
            .Where(static stem =>
                !stem.StartsWith(ConfigNames.DefaultName, StringComparison.Ordinal)
                && !Names.IsUsualEnvironment(stem.Split('-')[^1])
            );
        var names = new ProfileNames(
            set,
            options with
            {
                Applications = [.. options.Applications, .. importable],
            },
            [.. read.SelectMany(static file => file)]
        );
        var apart = ImportedFromFolders(read, [.. below.Select(static file => file.Key)], names).ToList();
        var searched = read.ExceptBy(apart.Select(static one => one.File), static file => file.Key.Path).ToList();
        var folders = new SpringFolders(set, options, names);
        var found = folders.Search(searched);
        var files = found.ConvertAll(one => FileOf(set, one));
        var shown = files.Where((_, i) => imported.Contains(found[i].File)).ToHashSet();
        List<Layer> layers =
        [
            .. found.Zip(files, (one, file) => one.Named(set, file with { IsPublic = shown.Contains(file) })),
            .. apart.Select(one =>
                one.Named(set, new($"{set.Base}/{one.File}", one.Document.Original!.Format) { IsPublic = true })
            ),
        ];
        foreach (
            var layer in apart.Where(static one =>
                one.Document.Settings.Any(static s => s.Key == "spring:application:name")
            )
        )
        {
            set.Doubt(layer.File, "It is imported, and served only so. If a service asks for it, copy it to the top.");
        }

        if (searched.Count > 0)
        {
            var top =
                options.SearchPaths.Count > 0 ? "" : searched.MinBy(static file => file.Key.Folder.Length)!.Key.Folder;
            layers.AddRange(PlainFiles(export, top, folders, set));
        }

        if (export.Branch is not (null or "main" or "master") && Names.Environment(export.Branch) != set.Base)
        {
            set.Doubt(
                export.Branch,
                "Clients that send this branch as their label get nothing. If they do, give it as --environment."
            );
        }

        new ProfileViews(set, options) { ProfileWinsOverOwner = true }.AddWithShared(layers);
    }

    /// <summary>The files that others import. A Config Server ignores those that are missing.</summary>
    private static HashSet<string> Imported(ILookup<ExportFile, Layer> read, SourceSet set)
    {
        var layers = read.SelectMany(static file => file).ToList();
        foreach (var layer in layers.Where(static one => one.ImportedFiles.Count() < one.Imports.Count))
        {
            set.Doubt(
                layer.Document.Origin,
                "Its 'spring.config.import' names something else than a file of the repository. Copy what it imports."
            );
        }

        foreach (var layer in layers.Where(static one => one.IsInactive))
        {
            set.Doubt(
                layer.Document.Origin,
                "A server on its 'on-cloud-platform' serves it. Give it a profile instead."
            );
        }

        return [.. layers.SelectMany(static one => one.ImportedFiles)];
    }

    /// <summary>Imported files in folders are named by their path, because several may be called db.yml.</summary>
    private static IEnumerable<Layer> ImportedFromFolders(
        ILookup<ExportFile, Layer> read,
        List<ExportFile> imported,
        ProfileNames names
    ) =>
        from main in imported
        from file in read
        let profile = file.Key.Stem.Length > main.Stem.Length ? file.Key.Stem[(main.Stem.Length + 1)..] : null
        where
            profile is null
                ? file.Key == main
                : file.Key.Path == SpringPaths.Variant(main.Path, profile)
                    && names.IsProfile(profile)
                    && !imported.Contains(file.Key)
        from layer in file
        select layer with
        {
            Application = string.Join('.', [.. main.Folders, main.Stem]),
            Profile = profile,
        };

    /// <summary>A service may be called compose-api, so such a name alone does not decide.</summary>
    private static bool IsOfTools(ExportFile file, SourceSet set)
    {
        var words = file.Stem.Split('-', '.');
        var isOfTools =
            OfTools().IsMatch(file.Path)
            || words switch
            {
                ["compose", ..] or ["docker", "compose", ..] => ComposeFile().IsMatch(file.Text(set)),
                ["bootstrap", ..] when file.Folders is [.., "resources"] => true,
                ["bootstrap", .. var rest] when rest.All(Names.IsUsualEnvironment) => file.Folders
                    is [.., not "bootstrap"]
                    || file.Text(set).Contains("spring", StringComparison.Ordinal),
                _ => false,
            };
        if (isOfTools)
        {
            set.LeaveOut(file.Path, "It is not a settings file of this system.");
        }

        return isOfTools;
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
    private static List<Layer> PlainFiles(Export export, string top, SpringFolders folders, SourceSet set)
    {
        var layers = new List<Layer>();
        var values = string.Join(
            '\n',
            set.Sections.SelectMany(static one => one.Source.Settings, static (_, one) => one.Text)
        );
        var words = values.Split(['\n', ' ', ',', ';', ':', '=']).ToHashSet();
        var taken = export.Files.Select(static file => file.Path).ToHashSet();
        foreach (
            var file in export.Files.Where(file =>
                (
                    PlainExtensions.Contains(file.Extension)
                    || (
                        !Extensions.Contains(file.Extension)
                        && (words.Contains(file.Name) || values.Contains($"/{file.Name}", StringComparison.Ordinal))
                    )
                ) && !OfTools().IsMatch(file.Path)
            )
        )
        {
            var path =
                top.Length > 0 && file.Path.StartsWith($"{top}/", StringComparison.Ordinal)
                    ? file.Path[(top.Length + 1)..]
                : folders.IsCommon(file.Folder) && taken.Add(file.Name) ? file.Name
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
                set.Doubt(file.Path, $"It is left out, so clients that fetch it get nothing. {e.Message}");
            }
        }

        return layers;
    }

    private static ILookup<ExportFile, Layer> Parse(
        SourceSet set,
        IEnumerable<ExportFile> files,
        bool followsImports
    ) =>
        files
            .OrderBy(static file => (file.Folders.Length, Array.IndexOf(Extensions, file.Extension)))
            .SelectMany(
                file =>
                    SpringLayers.Of(
                        set,
                        file.Stem,
                        null,
                        Contents.Read(
                            file.Path,
                            file.Text(set),
                            Contents.FormatOf(file.Extension)!.Value,
                            isJava: true
                        ),
                        followsImports
                    ),
                static (file, layer) => (file, layer)
            )
            .ToLookup(static one => one.file, static one => one.layer with { File = one.file.Path });

    [GeneratedRegex(
        @"(?:\A|/)(?:\.|gradle(?:-wrapper)?\.properties|target/|build/resources/|src/test/"
            + @"|node_modules/|pom\.xml|package(?:-lock)?\.json)"
    )]
    internal static partial Regex OfTools();

    [GeneratedRegex(
        @"^(?:services|version):(?s:.*)^\s+(?:image|build|ports|volumes|environment):",
        RegexOptions.Multiline | RegexOptions.NonBacktracking
    )]
    private static partial Regex ComposeFile();
}

using System.CommandLine;
using System.Text;
using System.Text.Unicode;
using Concord.Cli.AccessFiles;
using Concord.Cli.Config;
using Concord.Cli.Errors;
using Concord.Client.Configs;
using Concord.Documents.Model;
using Concord.Shared.Text;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Files;

/// <summary>A directory with the files APP/ENV/NAME.EXT and APP/schema.json, and with access files.</summary>
internal sealed class ConfigDirectory
{
    public const string SchemaFile = Configuration.Bulk.ApplicationFiles.SchemaFile;

    private const string Layout = "Write APP/ENV/NAME.EXT, such as orders/prod/application.yaml, or APP/schema.json.";

    private readonly Dictionary<ConfigurationPath, SourceText> _sources = [];

    /// <exception cref="CommandException">A file cannot be used. Skipping it could prune its configuration.</exception>
    public ConfigDirectory(string root, bool withSettings = true, bool withAccess = true)
    {
        Root = root;
        if (!Directory.Exists(root))
        {
            throw new CommandException(
                ExitCode.Usage,
                $"'{root}' is not a directory.",
                "Create one: concord config export --all --to DIR"
            );
        }

        try
        {
            Access = withAccess && AccessReader.FilesIn(root) is [_, ..] files ? AccessReader.Read(files) : null;
            Manifest = withSettings ? Manifest.Read(root) : new();
            var manifest = Manifest.Applications;
            var folders = Entries(root).Where(one => withSettings && Directory.Exists(one));
            var found = folders.Select(folder => Read(folder, manifest)).ToList();

            // An exported application whose folder is gone has no configurations any more.
            Applications =
            [
                .. found,
                .. manifest
                    .ExceptBy(found.Select(static one => one.Name), static one => one.Key)
                    .Select(static one => Bundle(one.Key, one.Value)),
            ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Usage, $"'{root}' cannot be read: {e.Message}");
        }

        if (Applications.CountBy(static one => one.Name).FirstOrDefault(static one => one.Value > 1).Key is { } twice)
        {
            throw new CommandException(ExitCode.Usage, $"'{root}' has two folders for '{twice}'.", "Merge them.");
        }

        if (!withSettings && Access is null)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"'{root}' has no {AccessReader.FileName}.",
                "Create it: concord config export --all --access --to DIR"
            );
        }

        if (Count == 0 && (Access is null || Applications.Count > 0))
        {
            throw new CommandException(ExitCode.Usage, $"'{root}' has no configuration files.", Layout);
        }
    }

    public IReadOnlyList<V1.ApplicationBundle> Applications { get; }

    /// <summary>Null without access files.</summary>
    public AccessSet? Access { get; }

    public Manifest Manifest { get; }

    public string Root { get; }

    public int Count => _sources.Count;

    public static Argument<string> Argument() =>
        new("DIR") { Description = "A directory with the files APP/ENV/NAME.EXT" };

    public SourceText? SourceOf(ConfigurationPath? path) => path is null ? null : _sources.GetValueOrDefault(path);

    /// <summary>Skips hidden files and Markdown. A link in a pull request could show any file of the runner.</summary>
    public static IEnumerable<string> Entries(string folder) =>
        new DirectoryInfo(folder)
            .EnumerateFileSystemInfos()
            .Where(static one =>
                DocumentFiles.IsEnv(one.Name) || !(one.Name.StartsWith('.') || one is FileInfo { Extension: ".md" })
            )
            .Select(one =>
                one.Attributes.HasFlag(FileAttributes.ReparsePoint) && one.LinkTarget is not null
                    ? throw new CommandException(
                        ExitCode.Usage,
                        $"'{Path.Join(folder, one.Name)}' is a symbolic link.",
                        "Share settings through defaults or imports."
                    )
                    : Path.Join(folder, one.Name)
            )
            .Order(StringComparer.Ordinal);

    private static V1.ApplicationBundle Bundle(string name, ManifestEntry entry) =>
        new()
        {
            Name = name,
            Stamp = entry.Exported ?? "",
            Known = { entry.Known ?? [] },
        };

    private V1.ApplicationBundle Read(string folder, SortedDictionary<string, ManifestEntry> manifest)
    {
        var name = Path.GetFileName(folder).ToLowerInvariant();
        var entry = manifest.GetValueOrDefault(name) ?? new();
        var application = Bundle(name, entry);
        var schema = Path.Join(folder, SchemaFile);
        foreach (var environment in Entries(folder).Where(one => one != schema))
        {
            foreach (var file in Directory.Exists(environment) ? Entries(environment) : throw Misplaced(environment))
            {
                var format = DocumentFormats.FromExtension(Path.GetExtension(file));
                var path =
                    format == DocumentFormat.Unspecified
                        ? throw Misplaced(file)
                        : PathOf(name, Path.GetFileName(environment), file);
                var text = ReadText(file, format);
                if (!_sources.TryAdd(path, new(file, text)))
                {
                    throw new CommandException(
                        ExitCode.Usage,
                        $"'{_sources[path].Name}' and '{file}' are both {path}.",
                        "Keep one of them."
                    );
                }

                var references = entry.References?.GetValueOrDefault($"{path.Environment}/{path.LocalName}");
                var document = new ConfigurationDocument(format, text)
                {
                    KeepsReferences = references is null ? null : references == "keep",
                };
                application.Documents.Add(
                    new V1.BundledDocument { Id = path.ToMessage(), Document = document.ToMessage() }
                );
            }
        }

        if (File.Exists(schema))
        {
            application.Schema = ReadText(schema, DocumentFormat.Json);
        }

        return application;
    }

    private static ConfigurationPath PathOf(string application, string environment, string file)
    {
        try
        {
            return ConfigurationPath.TryParse(
                $"{application}/{environment}/{Path.GetFileNameWithoutExtension(file)}",
                out var path,
                out _
            )
                ? ConfigurationPath.Parse(ConfigPath.From(application, environment, path.Name, path.Labels, "").Text)
                : throw Misplaced(file);
        }
        catch (ConfigException e)
        {
            throw new CommandException(ExitCode.Usage, $"'{file}': {e.Error.Message}", e.Error.Remedy);
        }
    }

    /// <summary>An export writes UTF-8, whatever encoding an XML document declares.</summary>
    public static string ReadText(string file, DocumentFormat format)
    {
        try
        {
            var bytes =
                new FileInfo(file).Length <= DocumentBytes.EncodedMax ? File.ReadAllBytes(file) : throw TooLarge();
            var text = DocumentBytes.Decode(bytes, Utf8.IsValid(bytes) ? "text" : DocumentFormats.NameOf(format));
            return Encoding.UTF8.GetByteCount(text) <= DocumentBytes.TextMax ? text : throw TooLarge();
        }
        catch (DocumentEncodingException e)
        {
            throw new CommandException(ExitCode.Usage, $"'{file}' {e.Message}", $"{e.Place}Save it as UTF-8.");
        }

        CommandException TooLarge() =>
            new(
                ExitCode.Usage,
                $"'{file}' has more than {DocumentBytes.TextMax} bytes.",
                "Divide it into several configurations."
            );
    }

    private static CommandException Misplaced(string file) =>
        new(ExitCode.Usage, $"'{file}' is neither a configuration nor a schema.", Layout);
}

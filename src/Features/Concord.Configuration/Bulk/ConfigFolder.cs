using System.Text;
using System.Text.Unicode;
using Concord.Configuration.Model;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Shared.Text;

namespace Concord.Configuration.Bulk;

/// <summary>Reads the files APP/ENV/NAME.EXT and APP/schema.json of a directory.</summary>
public sealed class ConfigFolder
{
    public const string Layout = "Write APP/ENV/NAME.EXT, such as orders/prod/application.yaml, or APP/schema.json.";

    private readonly Dictionary<ConfigPath, string> _files = [];

    /// <exception cref="ConfigException">A file cannot be used. Skipping it could prune its configuration.</exception>
    public ConfigFolder(string root)
    {
        try
        {
            Manifest = Manifest.Read(root);
            var found = Entries(root).Where(Directory.Exists).Select(Read).ToList();

            // An exported application whose folder is gone has no configurations any more.
            var gone = Manifest.Applications.Keys.Except(found.Select(static one => one.Name));
            Applications = [.. found, .. gone.Select(name => Application(name, [], schema: null))];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Invalid($"'{root}' cannot be read: {e.Message}", "");
        }

        if (Applications.CountBy(static one => one.Name).FirstOrDefault(static one => one.Value > 1).Key is { } twice)
        {
            throw Invalid($"'{root}' has two folders for '{twice}'.", "Merge them.");
        }
    }

    public IReadOnlyList<ApplicationFiles> Applications { get; }

    public Manifest Manifest { get; }

    /// <summary>The name of each configuration's file.</summary>
    public IReadOnlyDictionary<ConfigPath, string> Files => _files;

    /// <summary>Skips hidden files and Markdown. A link in a pull request could show any file of the runner.</summary>
    public static IEnumerable<string> Entries(string folder) =>
        new DirectoryInfo(folder)
            .EnumerateFileSystemInfos()
            .Where(static one =>
                DocumentExtensions.IsEnv(one.Name)
                || !(one.Name.StartsWith('.') || one is FileInfo { Extension: ".md" })
            )
            .Select(one =>
                one.Attributes.HasFlag(FileAttributes.ReparsePoint) && one.LinkTarget is not null
                    ? throw Invalid(
                        $"'{Path.Join(folder, one.Name)}' is a symbolic link.",
                        "Share settings through defaults or imports."
                    )
                    : Path.Join(folder, one.Name)
            )
            .Order(StringComparer.Ordinal);

    /// <summary>An export writes UTF-8, whatever encoding an XML document declares.</summary>
    public static string ReadText(string file, ConfigFormat format)
    {
        try
        {
            var bytes =
                new FileInfo(file).Length <= DocumentBytes.EncodedMax ? File.ReadAllBytes(file) : throw TooLarge();
            var text = DocumentBytes.Decode(bytes, Utf8.IsValid(bytes) ? "text" : format.Word());
            return Encoding.UTF8.GetByteCount(text) <= DocumentBytes.TextMax ? text : throw TooLarge();
        }
        catch (DocumentEncodingException e)
        {
            throw Invalid($"'{file}' {e.Message}", $"{e.Place}Save it as UTF-8.");
        }

        ConfigException TooLarge() =>
            Invalid($"'{file}' has more than {DocumentBytes.TextMax} bytes.", "Divide it into several configurations.");
    }

    private static ConfigException Invalid(string message, string remedy) => Refusal.Invalid(message, "", remedy);

    private static ConfigException Misplaced(string file) =>
        Invalid($"'{file}' is neither a configuration nor a schema.", Layout);

    private static ConfigPath PathOf(string application, string environment, string file)
    {
        var parts = Path.GetFileNameWithoutExtension(file).Split('@', 2);
        if (parts.Contains("") || parts is [_, var labels] && !labels.Contains('=', StringComparison.Ordinal))
        {
            throw Misplaced(file);
        }

        try
        {
            var selector = Labels.Parse(parts.ElementAtOrDefault(1) ?? "", "");
            return ConfigPath.From(application, environment, parts[0], selector.Items, "");
        }
        catch (ConfigException e)
        {
            throw Invalid($"'{file}': {e.Error.Message}", e.Error.Remedy);
        }
    }

    private ApplicationFiles Application(string name, List<ConfigFile> files, string? schema)
    {
        var entry = Manifest.Applications.GetValueOrDefault(name) ?? new();
        return new(name, files, schema, entry.Exported ?? "") { Known = entry.Known ?? [] };
    }

    private ApplicationFiles Read(string folder)
    {
        var name = Path.GetFileName(folder).ToLowerInvariant();
        var references = Manifest.Applications.GetValueOrDefault(name)?.References ?? [];
        var schema = Path.Join(folder, ApplicationFiles.SchemaFile);
        List<ConfigFile> files = [];
        foreach (var environment in Entries(folder).Where(one => one != schema))
        {
            foreach (var file in Directory.Exists(environment) ? Entries(environment) : throw Misplaced(environment))
            {
                var format = DocumentExtensions.FormatOf(Path.GetExtension(file)) is [_, ..] word
                    ? ConfigFormats.Parse(word, "")
                    : throw Misplaced(file);
                var path = PathOf(name, Path.GetFileName(environment), file);
                if (!_files.TryAdd(path, file))
                {
                    throw Invalid($"'{_files[path]}' and '{file}' are both {path}.", "Keep one of them.");
                }

                var keeps = references.GetValueOrDefault(path.Text[(name.Length + 1)..]);
                var document = new ConfigDocument(format, ReadText(file, format))
                {
                    KeepsReferences = keeps is null ? null : keeps == "keep",
                };
                files.Add(new(path, document));
            }
        }

        return Application(name, files, File.Exists(schema) ? ReadText(schema, ConfigFormat.Json) : null);
    }
}

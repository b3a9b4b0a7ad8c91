using Concord.Client.Configs;
using Concord.Configuration.Bulk;
using Concord.Documents.Model;

namespace Concord.Cli.Files;

/// <summary>Finds the files of a <see cref="ConfigDirectory"/> for the names that a server gives.</summary>
internal sealed class DirectoryLayout(string root)
{
    /// <summary>The folders of each folder by their names in lower case, because names ignore case.</summary>
    private readonly Dictionary<string, ILookup<string, string>> _folders = [];

    /// <summary>The names come from a server, so they must not lead out of the directory.</summary>
    public static CommandException Unsafe(string name) =>
        new(ExitCode.Failure, $"'{name}' cannot be the name of a file.");

    /// <summary>Records what <c>${…}</c> means in a document, because its file cannot say that.</summary>
    public static ManifestEntry WithReferences(
        ManifestEntry entry,
        ConfigurationPath path,
        ConfigurationDocument document
    )
    {
        if (document.KeepsReferences is not true && !document.Content.Contains("${", StringComparison.Ordinal))
        {
            return entry;
        }

        var references = entry.References ?? [];
        references[$"{path.Environment}/{path.LocalName}"] = document.KeepsReferences is true ? "keep" : "fill";
        return entry with { References = references };
    }

    public string SchemaOf(string application) => Path.Join(Folder(root, application), ApplicationFiles.SchemaFile);

    /// <summary>The present file if it has the format, and otherwise a new one.</summary>
    public string FileFor(ConfigurationPath path, DocumentFormat format) =>
        FilesOf(path).Find(one => DocumentFormats.FromExtension(Path.GetExtension(one)) == format)
        ?? Path.Join(FolderOf(path), path.LocalName + DocumentFormats.ExtensionOf(format));

    /// <summary>The present files of a configuration, in any format.</summary>
    public List<string> FilesOf(ConfigurationPath path) =>
        path.LocalName.AsSpan().ContainsAny(Path.GetInvalidFileNameChars()) ? throw Unsafe(path.ToString())
        : FolderOf(path) is var folder && Directory.Exists(folder)
            ?
            [
                .. Directory
                    .EnumerateFiles(folder)
                    .Where(file =>
                        Path.GetFileNameWithoutExtension(file) == path.LocalName
                        && DocumentFormats.FromExtension(Path.GetExtension(file)) != DocumentFormat.Unspecified
                    ),
            ]
        : [];

    private string FolderOf(ConfigurationPath path) => Folder(Folder(root, path.Application), path.Environment);

    private string Folder(string parent, string name)
    {
        if (!_folders.TryGetValue(parent, out var folders))
        {
            _folders[parent] = folders = (
                Directory.Exists(parent) ? Directory.EnumerateDirectories(parent) : []
            ).ToLookup(static one => Path.GetFileName(one).ToLowerInvariant());
        }

        return ConfigNames.IsName(name) ? folders[name].FirstOrDefault(Path.Join(parent, name)) : throw Unsafe(name);
    }
}

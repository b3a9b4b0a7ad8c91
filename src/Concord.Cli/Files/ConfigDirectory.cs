using System.CommandLine;
using Concord.Cli.AccessFiles;
using Concord.Cli.Errors;
using Concord.Client.Configs;
using Concord.Configuration.Bulk;
using Concord.Configuration.Delivery;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Files;

/// <summary>A <see cref="ConfigFolder"/> as requests carry it, and its access files.</summary>
internal sealed class ConfigDirectory
{
    private readonly Dictionary<ConfigurationPath, SourceText> _sources = [];

    /// <exception cref="CommandException">The directory cannot be used.</exception>
    /// <exception cref="Documents.Model.ConfigException">One of its files cannot be used.</exception>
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
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Usage, $"'{root}' cannot be read: {e.Message}");
        }

        var folder = withSettings ? new ConfigFolder(root) : null;
        (Manifest, Files) = (folder?.Manifest ?? new(), folder?.Applications ?? []);
        Applications = [.. Files.Select(Bundle)];
        foreach (var (path, document) in Files.SelectMany(static one => one.Files))
        {
            _sources[ConfigurationPath.Parse(path.Text)] = new(folder!.Files[path], document.Content);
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
            throw new CommandException(ExitCode.Usage, $"'{root}' has no configuration files.", ConfigFolder.Layout);
        }
    }

    public IReadOnlyList<ApplicationFiles> Files { get; }

    public IReadOnlyList<V1.ApplicationBundle> Applications { get; }

    /// <summary>Null without access files.</summary>
    public AccessSet? Access { get; }

    public Manifest Manifest { get; }

    public string Root { get; }

    public int Count => _sources.Count;

    public static Argument<string> Argument() =>
        new("DIR") { Description = "A directory with the files APP/ENV/NAME.EXT" };

    public SourceText? SourceOf(ConfigurationPath? path) => path is null ? null : _sources.GetValueOrDefault(path);

    private static V1.ApplicationBundle Bundle(ApplicationFiles application)
    {
        var bundle = new V1.ApplicationBundle
        {
            Name = application.Name,
            Stamp = application.Stamp,
            Known = { application.Known.ToDictionary() },
            Documents =
            {
                application.Files.Select(static one => new V1.BundledDocument
                {
                    Id = Messages.Id(one.Path),
                    Document = Messages.Document(one.Document),
                }),
            },
        };
        if (application.Schema is { } schema)
        {
            bundle.Schema = schema;
        }

        return bundle;
    }
}

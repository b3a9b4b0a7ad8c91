using Concord.Cli.AccessFiles;
using Concord.Cli.Output;
using Concord.Client.Configs;
using Concord.Documents.Model;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Files;

internal sealed record ExportedDirectory(List<string> Files, List<string> Removed);

/// <summary>Writes or refreshes a <see cref="ConfigDirectory"/>. Files that the server never had stay.</summary>
internal sealed class DirectoryExport(string root)
{
    private readonly ExportedDirectory _done = new([], []);

    /// <param name="application">Null exports all.</param>
    public static async Task<ExitCode> RunAsync(
        Invocation call,
        string? application,
        string root,
        bool withAccess,
        CancellationToken stop
    )
    {
        var export = await call.PatientClient.Bulk.ExportConfigsAsync(
            new() { Applications = { application is null ? [] : [application] } },
            cancellationToken: stop
        );
        if (export.Applications.Count == 0 && !withAccess)
        {
            throw new CommandException(
                ExitCode.NotFound,
                $"Nothing is published{(application is null ? " that you may read" : $" in {application}")}.",
                "List the applications: concord config list"
            );
        }

        var (access, stamps) = withAccess ? await AccessExport.ReadAsync(call, root, stop) : default;
        var done = new DirectoryExport(root).Write(export, access, stamps);
        if (call.WantsJson)
        {
            call.WriteJson(done, OutputJson.Pretty.ExportedDirectory);
        }
        else
        {
            done.Removed.ForEach(file => call.Screen.Line($"Removed {Visible.Of(file)}."));
            call.Screen.Line($"Exported {done.Files.Count} {(done.Files.Count == 1 ? "file" : "files")} to {root}.");
        }

        return ExitCode.Ok;
    }

    private ExportedDirectory Write(
        V1.ExportConfigsResponse export,
        string? access,
        SortedDictionary<string, string>? stamps
    )
    {
        try
        {
            Directory.CreateDirectory(root);
            var manifest = Manifest.Read(root);
            foreach (
                var application in export.Applications.Where(one =>
                    one.Documents.Count > 0 || manifest.Applications.ContainsKey(one.Name)
                )
            )
            {
                manifest.Applications[application.Name] = Write(application);
            }

            export.Deleted.SelectMany(id => FilesOf(id.ToRecord())).ToList().ForEach(Remove);
            if (access is not null)
            {
                Save(Path.Join(root, AccessReader.FileName), access);
                manifest = manifest with { Access = stamps?.Count > 0 ? stamps : null };
            }

            // It comes last, because its stamps say that the files have everything up to them.
            manifest.Write(root);
            return _done;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Failure, $"'{root}' cannot be written: {e.Message}");
        }
    }

    private ManifestEntry Write(V1.ApplicationBundle application)
    {
        var references = new Dictionary<string, string>();
        foreach (var bundled in application.Documents)
        {
            var (path, document) = (bundled.Id.ToRecord(), bundled.Document.ToRecord());
            var present = FilesOf(path);
            var file = present.Find(one => DocumentFormats.FromExtension(Path.GetExtension(one)) == document.Format)
                ?? Path.Join(
                    Folder(path.Application, path.Environment),
                    path.LocalName + DocumentFormats.ExtensionOf(document.Format)
                );
            Save(file, document.Content);
            present.FindAll(one => one != file).ForEach(Remove);
            if (document.KeepsReferences is true || document.Content.Contains("${", StringComparison.Ordinal))
            {
                references[$"{path.Environment}/{path.LocalName}"] = document.KeepsReferences is true ? "keep" : "fill";
            }
        }

        if (application.HasSchema)
        {
            Save(Path.Join(Folder(application.Name), ConfigDirectory.SchemaFile), application.Schema);
        }

        return new(application.Stamp, references.Count > 0 ? references : null);
    }

    private List<string> FilesOf(ConfigurationPath path) =>
        path.LocalName.AsSpan().ContainsAny(Path.GetInvalidFileNameChars()) ? throw Unsafe(path.ToString())
        : Folder(path.Application, path.Environment) is var folder && Directory.Exists(folder)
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

    private string Folder(params string[] names) =>
        names.All(ConfigNames.IsName) ? Path.Join([root, .. names]) : throw Unsafe(string.Join('/', names));

    /// <summary>The names come from a server, so they must not lead out of the directory.</summary>
    private static CommandException Unsafe(string name) =>
        new(ExitCode.Failure, $"'{name}' cannot be the name of a file.");

    private void Save(string file, string content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, content);
        _done.Files.Add(file);
    }

    private void Remove(string file)
    {
        File.Delete(file);
        _done.Removed.Add(file);
    }
}

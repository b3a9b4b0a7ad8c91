using Concord.Cli.AccessFiles;
using Concord.Cli.Output;
using Concord.Client.Configs;
using Concord.Configuration.Bulk;
using Concord.Documents.Model;
using Bulk = Concord.Configuration.Bulk;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Files;

/// <param name="SkippedFlags">The documents of flags that got no file.</param>
internal sealed record ExportedDirectory(List<string> Files, List<string> Removed, List<string> SkippedFlags);

/// <summary>Writes or refreshes a <see cref="ConfigDirectory"/>. Files that the server never had stay.</summary>
internal sealed class DirectoryExport(string root, bool withFlags)
{
    private readonly ExportedDirectory _done = new([], [], []);
    private readonly DirectoryLayout _layout = new(root);

    /// <param name="application">Null exports all.</param>
    public static async Task<ExitCode> RunAsync(
        Invocation call,
        string? application,
        string root,
        bool withAccess,
        bool withFlags,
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
        var done = new DirectoryExport(root, withFlags).Write(export, access, stamps);
        if (call.WantsJson)
        {
            call.WriteJson(done, OutputJson.Pretty.ExportedDirectory);
        }
        else
        {
            done.Removed.ForEach(file => call.Screen.Line($"Removed {Visible.Of(file)}."));
            call.Screen.Line($"Exported {done.Files.Count} {(done.Files.Count == 1 ? "file" : "files")} to {root}.");
            if (done.SkippedFlags.Count > 0)
            {
                call.Screen.Line("Feature flags stay with 'concord flag'. To manage them in the files, add --flags.");
            }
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
            var selection = new Bulk.FileSelection([], [], manifest.Ignore ?? []);
            var deleted = export
                .Deleted.Select(static id => id.ToRecord())
                .ToLookup(path => selection.Ignores(PathOf(path)));
            foreach (var application in export.Applications)
            {
                var count = _done.Files.Count;
                var entry = Write(application, selection, deleted[true]);
                if (_done.Files.Count > count || manifest.Applications.ContainsKey(application.Name))
                {
                    manifest.Applications[application.Name] = entry;
                }
            }

            deleted[false].SelectMany(_layout.FilesOf).ToList().ForEach(Remove);
            if (access is not null)
            {
                Save(Path.Join(root, AccessReader.FileName), access);
                manifest = manifest with { Access = stamps?.Count > 0 ? stamps : null };
            }

            // It comes last, because its stamps say that the files have everything up to them.
            File.WriteAllText(Path.Join(root, Manifest.FileName), manifest.ToText());
            return _done;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Failure, $"'{root}' cannot be written: {e.Message}");
        }
    }

    private static ConfigPath PathOf(ConfigurationPath path) =>
        ConfigPath.Find(path.ToString()) ?? throw DirectoryLayout.Unsafe(path.ToString());

    /// <param name="ignoredDeletions">Those of all applications. Their files stay.</param>
    private ManifestEntry Write(
        V1.ApplicationBundle application,
        Bulk.FileSelection selection,
        IEnumerable<ConfigurationPath> ignoredDeletions
    )
    {
        var entry = new ManifestEntry(application.Stamp);

        // The stamp covers the whole application, so a later file would overwrite what is skipped without drift.
        var known = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var path in ignoredDeletions)
        {
            if (path.Application == application.Name && _layout.FilesOf(path).Count > 0)
            {
                Skip(path);
            }
        }

        foreach (var bundled in application.Documents)
        {
            var (path, document) = (bundled.Id.ToRecord(), bundled.Document.ToRecord());
            var present = _layout.FilesOf(path);
            if (selection.Ignores(PathOf(path)))
            {
                Skip(path);
                continue;
            }

            // With a file, every 'concord flag on' would be drift.
            if (Bulk.Unmanaged.IsFlags(PathOf(path)) && !withFlags && present.Count == 0)
            {
                _done.SkippedFlags.Add(path.ToString());
                Skip(path);
                continue;
            }

            var file = _layout.FileFor(path, document.Format);
            Save(file, document.Content);
            present.FindAll(one => one != file).ForEach(Remove);
            entry = DirectoryLayout.WithReferences(entry, path, document);
        }

        if (application.HasSchema && selection.IgnoresSchema(application.Name))
        {
            known[ApplicationFiles.SchemaFile] = ApplicationFiles.Skipped;
        }
        else if (application.HasSchema && application.Documents.Count > 0)
        {
            Save(_layout.SchemaOf(application.Name), application.Schema);
            application.Known.ToList().ForEach(one => known[one.Key] = one.Value);
        }

        return entry with
        {
            Known = known.Count > 0 ? known : null,
        };

        void Skip(ConfigurationPath path) => known[$"{path.Environment}/{path.LocalName}"] = ApplicationFiles.Skipped;
    }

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

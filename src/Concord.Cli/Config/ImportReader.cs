using Concord.Client.Configs;
using Concord.Documents.Formats;
using Concord.Migration.Input;
using Concord.Migration.Planning;
using Concord.Migration.Sources;

namespace Concord.Cli.Config;

/// <summary>Reads files and ConfigMaps. <see cref="ServiceFiles"/> plans those of each configuration.</summary>
internal static class ImportReader
{
    public static async Task<List<ImportPart>> ReadAsync(ImportJob job, CancellationToken stop)
    {
        var files = await ImportFiles.FindAsync(job, stop);
        var inputs = new List<Input>();
        foreach (var file in files)
        {
            await job.TryAsync(file.File, async () =>
            {
                var reading = job.Reading with { Format = file.Format, IsOneOfSeveral = files.Count > 1 };
                var document = await DocumentFiles.ReadAsync(job.Call, file.File, reading, stop);
                inputs.AddRange(await InputsOfAsync(job, file, document, stop));
            });
        }

        RefuseTwice(job, inputs);
        var plain = files.FindAll(file => !file.Target.IsExported && inputs.Exists(one => one.Origin == file.File));
        await SpringCloudFolder.RefuseWithoutOptionAsync(job, plain, stop);
        var parts = new List<ImportPart>();
        foreach (var same in inputs.GroupBy(static one => one.Target.Path.LocalName, StringComparer.OrdinalIgnoreCase))
        {
            await AddPartsAsync(job, [.. same], parts, stop);
        }

        return parts;
    }

    private static async Task<List<Input>> InputsOfAsync(
        ImportJob job,
        ImportFile file,
        ConfigurationDocument document,
        CancellationToken stop
    )
    {
        if (file.Target.IsExported || ManifestFile.Read(file.File, document.ToModel()) is not { } manifests)
        {
            return [new(file.File, file.Target, document)];
        }

        if (file.Target.Path.Labels.Count > 0)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"{file.File} has a ConfigMap, whose entries cannot take the labels in the name of the file.",
                "Add the labels to the names of the entries, remove them from the file's name, and import again."
            );
        }

        // The name of the file can say an environment, as in application-prod.yml.
        var (path, profile) = (file.Target.Path, file.Target.Profile);
        var inputs = new List<Input>();
        foreach (var map in manifests.ConfigMaps)
        {
            var isFile = map.Entries.ToLookup(IsFile);
            foreach (var entry in isFile[true])
            {
                var (origin, scope) = ($"{map.Origin}, {entry.Name}", new Scope(path.Application, path.Environment));
                var target = await ImportTarget
                    .Of(entry.Name, scope)
                    .Within(scope, origin)
                    .OrExistingAsync(job.Call, stop);
                var content = document with { Format = DocumentFiles.FormatByName(entry.Name), Content = entry.Value };
                inputs.Add(new(origin, target with { Profile = target.Profile ?? profile }, content));
            }

            if (isFile.Contains(false))
            {
                var service = new ConfigurationPath(path.Application, path.Environment);
                inputs.Add(
                    new(map.Origin, new(service, service, profile), null, map with { Entries = [.. isFile[false]] })
                );
            }
        }

        job.Skipped.AddRange(
            manifests.Others.Select(static one => new SkippedFile(
                one,
                $"it is not a ConfigMap. {ManifestFile.UseMigrate}"
            ))
        );
        return inputs;

        static bool IsFile(ConfigMapEntry entry) =>
            DocumentFiles.FormatByName(entry.Name) is not DocumentFormat.Unspecified and var format
            && (format == DocumentFormat.Text || !entry.IsOneWord);
    }

    private static async Task AddPartsAsync(
        ImportJob job,
        List<Input> inputs,
        List<ImportPart> parts,
        CancellationToken stop
    )
    {
        var path = inputs[0].Target.Path;
        var files = new ServiceFiles(path.Application, path.Name, job.Scope.Environment!)
        {
            IsComplete = job.IsForAllEnvironments && Directory.Exists(job.Source),
        };
        foreach (var (origin, target, document, variables) in inputs)
        {
            await job.TryAsync(origin, () =>
            {
                if (document is null)
                {
                    files.AddVariables(target.Profile, variables!);
                }
                else if (target.IsExported || IsForServer(document))
                {
                    parts.Add(new(origin, target.Path, document));
                }
                else
                {
                    files.AddFile(origin, target.Profile, document.ToModel());
                }

                return Task.CompletedTask;
            });
        }

        await job.TryAsync(string.Join(" and ", inputs.Select(static one => one.Origin)), async () =>
        {
            var defaults = files.NeedsDefaults
                ? await ReplacedDocument.PresentAsync(
                    job.Call,
                    In(ConfigurationPath.DefaultEnvironment),
                    stop,
                    files.NoteUnknownDefaults
                )
                : null;
            parts.AddRange(job.PartsOf(files.Plan(defaults?.ToModel()), planned => In(planned.Environment)));
        });

        ConfigurationPath In(string environment) => new(path.Application, environment, path.Name, path.Labels);
    }

    /// <summary>
    /// True for a single document that Concord cannot read as settings. The server knows the lists of imports, and
    /// names the line and column of a fault.
    /// </summary>
    private static bool IsForServer(ConfigurationDocument document)
    {
        var texts = Contents.Split(document.Content, document.ToModel().Format);
        return texts is [var only]
            && SpringKeys.TryParse(document.ToModel() with { Content = only, KeepsReferences = true }) is null;
    }

    /// <summary>Variables join the file of their configuration, unless an export has that whole.</summary>
    private static void RefuseTwice(ImportJob job, List<Input> inputs)
    {
        var twice = inputs
            .GroupBy(static one => one.Target.Identity)
            .FirstOrDefault(static same =>
                same.Count(one => one.Document is not null || same.Any(static other => other.Target.IsExported)) > 1
            );
        if (twice is not null)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"{string.Join(" and ", twice.Select(static one => one.Origin))} "
                    + $"would both become {twice.First().Target.Path}.",
                twice.Any(static one => one.Target.Profile is not null) && !job.IsForAllEnvironments
                    ? $"Import to {job.Scope.Application}/default: then each file goes to its environment."
                    : "Put them together into one file, keep one of them, or give them different names."
            );
        }
    }

    /// <summary>A file, an entry of a ConfigMap, or the variables of a ConfigMap.</summary>
    private sealed record Input(
        string Origin,
        ImportTarget Target,
        ConfigurationDocument? Document,
        ConfigMap? Variables = null
    );
}

using System.Text.RegularExpressions;
using Concord.Client.Configs;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Planning;
using Concord.Migration.Sources;

namespace Concord.Cli.Config;

/// <summary>
/// A folder of Spring Cloud Config holds what all applications share (application.yml, application-prod.yml) beside the
/// files of each application (orders.yml, orders-prod.yml). The shared files become an application of their own, which
/// the others import.
/// </summary>
internal static partial class SpringCloudFolder
{
    /// <summary>Migrates one application of the folder.</summary>
    public static async Task<List<ImportPart>> ReadAsync(ImportJob job, bool force, CancellationToken stop)
    {
        var (call, application) = (job.Call, job.Scope.Application!);
        var files = new List<ExportFile>();
        foreach (var path in Find(job))
        {
            await job.TryAsync(path, () =>
            {
                var file = Export.OfFile(path) with { Encoding = job.Reading.Encoding };
                SpringReader.Validate(file);
                files.Add(file);
                return Task.CompletedTask;
            });
        }

        var source = SpringReader.ReadApplication(files, application);
        var isDifference = source.LeftOut.ToLookup(static one => one.IsDifference);
        job.Skipped.AddRange(isDifference[false].Select(static one => new SkippedFile(one.Source, one.Text)));

        // The lists of imports, and the environments without a file, keep what they have in Concord.
        var lists = source
            .Views.Where(static view => view.Imports.Count > 0)
            .Select(static view => view.Path with { Name = ConfigNames.ImportsName });
        var (state, present) = (new TargetState(), new Dictionary<ConfigPath, ConfigDocument>());
        foreach (
            var path in source
                .Views.Where(static view => view.Own.Count == 0)
                .Select(static view => view.Path)
                .Concat(lists)
        )
        {
            if (await ReplacedDocument.PresentAsync(call, PathOf(path), stop) is { } document)
            {
                state.Put(path, present[path] = document.ToModel());
            }
        }

        var plan = Planner.Plan(source, state);
        var replacing = plan.Documents.FirstOrDefault(one =>
            !one.Path.IsImports && present.TryGetValue(one.Path, out var old) && old.Content != one.Document.Content
        );
        if (replacing is not null && !force)
        {
            throw new CommandException(
                ExitCode.Conflict,
                $"{PathOf(replacing.Path)} has no file, but must repeat shared values that win in Spring. "
                    + "It has other content.",
                "Write its settings into a file for that profile, or replace it with --force."
            );
        }

        var keys = source
            .Views.SelectMany(static view => view.Own)
            .SelectMany(static one => one.Settings)
            .Select(static one => one.Key)
            .ToHashSet(KeyText.Identity);

        // An environment without a file may have further keys. They hide no value of the files.
        return job.PartsOf(
            plan with
            {
                Documents = [.. plan.Documents.Select(one => one with { Document = Stored(one) })],
                Differences =
                [
                    .. plan.Differences.Where(one =>
                        one.Before is not null || present.Keys.All(path => path.Text != one.Path)
                    ),
                ],
                Notes = [.. plan.Notes, .. isDifference[true]],
            },
            PathOf
        );

        ConfigDocument Stored(PlannedDocument planned)
        {
            var (path, document, _) = planned;
            if (
                path.IsImports
                && present.TryGetValue(path, out var list)
                && Imports.Parse(list, path.Application).SequenceEqual(Imports.Parse(document, path.Application))
            )
            {
                return list;
            }

            // Concord can fill in a key, but only Spring knows variables and defaults.
            var needsSpring = Placeholder()
                .Matches(document.Content)
                .Any(one => !keys.Contains(KeyText.Normalise(one.Groups[1].Value)));
            return document with { KeepsReferences = needsSpring ? true : null };
        }

        // The user has chosen the name, so a reserved one stays.
        ConfigurationPath PathOf(ConfigPath path) =>
            new(
                path.Application == Names.Application(application) ? application : path.Application,
                path.Environment,
                path.Name
            );
    }

    private static List<string> Find(ImportJob job)
    {
        var (directory, scope, skipped) = (job.Source, job.Scope, job.Skipped);
        if (
            !Directory.Exists(directory)
            || job.Reading.Format != DocumentFormat.Unspecified
            || !job.IsForAllEnvironments
        )
        {
            throw new CommandException(
                ExitCode.Usage,
                "--spring-cloud imports a directory to the defaults, without --format. "
                    + "Each profile then goes to its environment.",
                Command("DIR", scope)
            );
        }

        var found = new List<string>();
        skipped.AddRange(ImportFiles.SkippedFolders(directory, scope));
        foreach (var file in Directory.GetFiles(directory).Order(StringComparer.Ordinal))
        {
            if (
                (
                    ImportTarget.ProfileOf(file, scope.Application!)
                    ?? ImportTarget.ProfileOf(file, ConfigurationPath.DefaultName)
                )
                is not null
            )
            {
                found.Add(file);
            }
            else if (!Path.GetFileName(file).StartsWith('.'))
            {
                skipped.Add(new(file, $"Spring Cloud Config does not read it for {scope.Application}"));
            }
        }

        return found.Count > 0
            ? found
            : throw new CommandException(
                ExitCode.Usage,
                $"'{directory}' has neither application.yml nor {scope.Application}.yml, with or without a profile.",
                "Check the directory and the name of the application. Subdirectories are not searched."
            );
    }

    /// <summary>
    /// Without --spring-cloud, orders-prod.yml becomes a configuration with this name in all environments. That is
    /// right if services ask for that name, so the name alone does not decide.
    /// </summary>
    /// <exception cref="CommandException">The folder has profiles, and a new file named after the service.</exception>
    public static async Task RefuseWithoutOptionAsync(ImportJob job, List<ImportFile> files, CancellationToken stop)
    {
        var (source, application) = (job.Source, job.Scope.Application!);
        string[] owners = [ConfigurationPath.DefaultName, application];
        if (!Directory.Exists(source) || !files.Exists(one => owners.Any(owner => IsOfUsualProfile(one.File, owner))))
        {
            return;
        }

        foreach (var (file, target, _) in files.Where(one => ImportTarget.ProfileOf(one.File, application) is not null))
        {
            if (
                target.Path.Name != ConfigurationPath.DefaultName
                && !await ReplacedDocument.ExistsAsync(job.Call, target.Path, stop)
            )
            {
                throw new CommandException(
                    ExitCode.Usage,
                    $"'{source}' looks like a folder of Spring Cloud Config: "
                        + $"{Path.GetFileName(file)} is named after the application.",
                    $"If it is one: {Command(source, job.Scope)}, "
                        + $"or for all its applications: concord migrate --from spring {source}. "
                        + "If each file is a configuration with its own name, import the files one by one."
                );
            }
        }
    }

    /// <summary>
    /// True for a file such as orders-prod.yml. A name such as orders-db.yml may be that of a configuration, and an
    /// export writes .yaml, never .yml.
    /// </summary>
    private static bool IsOfUsualProfile(string file, string name) =>
        Path.GetExtension(file).Equals(".yml", StringComparison.OrdinalIgnoreCase)
        && ImportTarget.ProfileOf(file, name) is { } profile
        && ImportTarget.EnvironmentOf(profile) is "dev" or "test" or "staging" or "prod";

    private static string Command(string directory, Scope scope) =>
        $"concord config import {directory} {scope.Application}/default --spring-cloud";

    [GeneratedRegex(@"(?<!\$)\$\{([^{}]*)\}")]
    private static partial Regex Placeholder();
}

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
    /// <param name="tryFile">Runs a step for one file, and reports its failure. The other files are imported.</param>
    public static async Task<(List<ImportPart> Parts, IReadOnlyList<SkippedFile> Skipped)> ReadAsync(
        Invocation call,
        string directory,
        DocumentReadOptions reading,
        Scope scope,
        bool force,
        Func<string, Func<Task>, Task> tryFile,
        CancellationToken stop
    )
    {
        var skipped = new List<SkippedFile>();
        var files = new List<ExportFile>();
        foreach (var path in Find(directory, reading, scope, skipped))
        {
            await tryFile(path, () =>
            {
                var file = Export.OfFile(path) with { Encoding = reading.Encoding };
                SpringReader.Validate(file);
                files.Add(file);
                return Task.CompletedTask;
            });
        }

        var source = SpringReader.ReadApplication(files, scope.Application!);
        var plan = Planner.Plan(source, new());
        var notes = plan
            .Notes.Concat(plan.Differences.Select(static one => new Remark(one.Path, $"'{one.Key}': {one.Reason}")))
            .ToLookup(static one => one.Source, static one => one.Text);
        var keys = source
            .Views.SelectMany(static view => view.Own)
            .SelectMany(static one => one.Settings)
            .Select(static one => one.Key)
            .ToHashSet(KeyText.Identity);
        var parts = new List<ImportPart>();
        foreach (var (planned, document, sources) in plan.Documents)
        {
            var path = PathOf(planned);

            // Concord can fill in a key, but only Spring knows variables and defaults.
            var needsSpring = Placeholder()
                .Matches(document.Content)
                .Any(one => !keys.Contains(KeyText.Normalise(one.Groups[1].Value)));
            var stored = document.ToClient() with
            {
                KeepsReferences = reading.KeepsReferences ?? (needsSpring ? true : null),
            };
            var file = sources.Count > 0 ? string.Join(" and ", sources) : directory;
            var part = new ImportPart(file, file, new(path, path, false), stored).WithNotes(
                sources.Append(planned.Text).SelectMany(name => notes[name])
            );
            parts.Add(planned.IsImports ? await WithPresentImportsAsync(call, part, stop) : part);
        }

        foreach (var path in source.Views.Where(static view => view.Own.Count == 0).Select(view => PathOf(view.Path)))
        {
            var copy = parts.Find(part => part.Target.Path.Equals(path))?.Document;
            if (await ReplacedDocument.PresentAsync(call, path, stop) is not { } present)
            {
                continue;
            }

            if (copy is null)
            {
                parts[0] = parts[0].WithNotes([$"{path} has no file, and its settings override the imported ones."]);
            }
            else if (!force && copy.Content != present.Content)
            {
                throw new CommandException(
                    ExitCode.Conflict,
                    $"{path} has no file, but must repeat shared values that win in Spring. It has other content.",
                    "Write its settings into a file for that profile, or replace it with --force."
                );
            }
        }

        return (parts, [.. skipped, .. source.LeftOut.Select(static one => new SkippedFile(one.Source, one.Text))]);

        // The user has chosen the name, so a reserved one stays.
        ConfigurationPath PathOf(ConfigPath path) =>
            new(
                path.Application == Names.Application(scope.Application!) ? scope.Application! : path.Application,
                path.Environment,
                path.Name
            );
    }

    private static async Task<ImportPart> WithPresentImportsAsync(
        Invocation call,
        ImportPart part,
        CancellationToken stop
    )
    {
        var path = part.Target.Path;
        var present = await ReplacedDocument.PresentAsync(call, path, stop)
            ?? await ReplacedDocument.PresentAsync(
                call,
                new(path.Application, ConfigurationPath.DefaultEnvironment, path.Name),
                stop
            );
        return present is null || present.Content == part.Document.Content
            ? part
            : (part with { Document = present }).WithNotes([$"{path} keeps its list. It must have '{Names.Shared}'."]);
    }

    private static List<string> Find(
        string directory,
        DocumentReadOptions reading,
        Scope scope,
        List<SkippedFile> skipped
    )
    {
        if (
            !Directory.Exists(directory)
            || reading.Format != DocumentFormat.Unspecified
            || ImportTarget.EnvironmentOf(scope.Environment!) != "default"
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
    /// <returns>The parts, with a note for each that may be such a file.</returns>
    /// <exception cref="CommandException">The source has shared files and profiles, as such a folder has.</exception>
    public static async Task<List<ImportPart>> RecogniseAsync(
        Invocation call,
        string source,
        Scope scope,
        List<ImportPart> parts,
        CancellationToken stop
    )
    {
        var isSpringCloud =
            parts.Exists(static part => IsNamedAfter(part, ConfigurationPath.DefaultName))
            && parts.Exists(part =>
                IsOfUsualProfile(part, ConfigurationPath.DefaultName) || IsOfUsualProfile(part, scope.Application!)
            );
        var noted = new List<ImportPart>();
        foreach (var part in parts)
        {
            if (
                part.Target.Path.Name == ConfigurationPath.DefaultName
                || !IsNamedAfter(part, scope.Application!)
                || await ReplacedDocument.ExistsAsync(call, part.Target.Path, stop)
            )
            {
                noted.Add(part);
                continue;
            }

            if (isSpringCloud)
            {
                throw new CommandException(
                    ExitCode.Usage,
                    $"'{source}' looks like a folder of Spring Cloud Config: "
                        + $"{Path.GetFileName(part.Source)} is named after the application.",
                    $"If it is one: {Command(source, scope)}, "
                        + $"or for all its applications: concord migrate --from spring {source}. "
                        + "If each file is a configuration with its own name, "
                        + "import the files one by one."
                );
            }

            noted.Add(
                part.WithNotes([
                    $"It becomes the configuration '{part.Target.Path.Name}', which services must ask for by name. "
                        + "For a folder of Spring Cloud Config: "
                        + Command(Directory.Exists(source) ? source : "DIR", scope),
                ])
            );
        }

        return noted;
    }

    /// <summary>A ConfigMap is often named after its application too, but its parts have other names.</summary>
    private static bool IsNamedAfter(ImportPart part, string name) =>
        !part.IsOfConfigMap && !part.Target.IsExported && ImportTarget.ProfileOf(part.Source, name) is not null;

    /// <summary>
    /// True for a file such as orders-prod.yml. A name such as orders-db.yml may be that of a configuration, and an
    /// export writes .yaml, never .yml.
    /// </summary>
    private static bool IsOfUsualProfile(ImportPart part, string name) =>
        !part.IsOfConfigMap
        && Path.GetExtension(part.Source).Equals(".yml", StringComparison.OrdinalIgnoreCase)
        && ImportTarget.ProfileOf(part.Source, name) is { } profile
        && ImportTarget.EnvironmentOf(profile) is "dev" or "test" or "staging" or "prod";

    private static string Command(string directory, Scope scope) =>
        $"concord config import {directory} {scope.Application}/default --spring-cloud";

    [GeneratedRegex(@"(?<!\$)\$\{([^{}]*)\}")]
    private static partial Regex Placeholder();
}

using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>
/// A folder of Spring Cloud Config holds what all applications share (application.yml, application-prod.yml) beside the
/// files of each application (orders.yml, orders-prod.yml). The shared files become an application of their own, which
/// the others import.
/// </summary>
internal static class SpringCloudFolder
{
    public const string Shared = "shared";

    public static ImportFiles Find(string directory, DocumentFormat format, Scope scope)
    {
        if (
            !Directory.Exists(directory)
            || format != DocumentFormat.Unspecified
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

        var (found, skipped) = (new List<ImportFile>(), ImportFiles.SkippedFolders(directory, scope));
        foreach (var file in Directory.GetFiles(directory).Order(StringComparer.Ordinal))
        {
            var (application, profile) = ImportTarget.ProfileOf(file, scope.Application!) is { } own
                ? (scope.Application!, own)
                : (Shared, ImportTarget.ProfileOf(file, ConfigurationPath.DefaultName));
            if (profile is not null)
            {
                var path = ImportTarget.PathOf(
                    file,
                    application,
                    ImportTarget.EnvironmentOf(profile),
                    ConfigurationPath.DefaultName
                );
                found.Add(new(file, new(path, path, profile.Length > 0), DocumentFiles.FormatByName(file)));
            }
            else if (!Path.GetFileName(file).StartsWith('.'))
            {
                skipped.Add(new(file, $"Spring Cloud Config does not read it for {scope.Application}"));
            }
        }

        ImportFiles.RefuseTwice(found, scope);
        return found.Count > 0
            ? new(found, skipped)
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
                    $"If it is one: {Command(source, scope)}. If each file is a configuration with its own name, "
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

    /// <summary>Compares the application's documents with the shared ones, and adds the list of imports.</summary>
    /// <exception cref="CommandException">Services could get another value than from Spring.</exception>
    public static async Task<List<ImportPart>> LinkAsync(
        Invocation call,
        string source,
        Scope scope,
        List<ImportPart> parts,
        CancellationToken stop
    )
    {
        var own = parts.FindAll(part => scope.Application == part.Target.Path.Application);
        var shared = parts.FindAll(part => scope.Application != part.Target.Path.Application);
        if (shared.Count == 0)
        {
            return parts;
        }

        RefuseOtherOrder(own, shared, scope);
        List<ImportPart> linked =
        [
            .. shared,
            .. own.Select(part => part.WithNotes(OtherSpellings(part, shared)).WithNotes(LostOfShared(part, shared))),
        ];
        var imports = new ConfigurationPath(scope.Application!, ConfigurationPath.DefaultEnvironment, "imports");
        if (await ReplacedDocument.ExistsAsync(call, imports, stop))
        {
            linked[0] = linked[0].WithNotes([$"{imports} exists and is not changed. It must list '{Shared}'."]);
        }
        else
        {
            linked.Add(new(source, source, new(imports, imports, false), new(DocumentFormat.Yaml, $"- {Shared}\n")));
        }

        return linked;
    }

    /// <summary>
    /// In Concord, orders.yml wins over application-prod.yml. In Spring Cloud Config, the winner depends on the version
    /// and on how the documents are divided into files. So only the user knows which value services have today.
    /// </summary>
    private static void RefuseOtherOrder(List<ImportPart> own, List<ImportPart> shared, Scope scope)
    {
        var defaults = SpringDocument.Values(own.Where(static part => part.Target.IsForAllEnvironments));
        var unclear = new List<string>();
        foreach (var part in shared.Where(static part => !part.Target.IsForAllEnvironments))
        {
            var environment = part.Target.Path.Environment;

            // application-prod.yml can win over all of orders.yml, also over its document for prod.
            var losesAlways = ImportTarget.ProfileOf(part.Source, ConfigurationPath.DefaultName) is "";
            var winsInBoth = own.Where(one => one.Target.Path.Environment == environment)
                .ToLookup(one => losesAlways || ImportTarget.ProfileOf(one.Source, scope.Application!) is not "");
            var (decided, open) = (SpringDocument.Values(winsInBoth[true]), SpringDocument.Values(winsInBoth[false]));
            var keys = SpringDocument
                .Values([part])
                .Where(key => !decided.Contains(key.Key))
                .Where(key => SpringDocument.Differs(key, open.Contains(key.Key) ? open : defaults))
                .Select(static key => $"'{key.First().ListOrKey}'")
                .ToList();
            if (keys.Count > 0)
            {
                unclear.Add($"in {environment}, {string.Join(", ", keys)} of {part.File}");
            }
        }

        if (unclear.Count > 0)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"The main file of {scope.Application} and a shared profile have different values: "
                    + $"{string.Join("; ", unclear)}. Spring may take the shared value, and Concord would not.",
                $"Write the values that {scope.Application} needs into {scope.Application}-PROFILE.yml, "
                    + "which wins in both systems. If the main file has a document for that profile, "
                    + "move it there too. Then import again."
            );
        }
    }

    /// <summary>The server compares spellings only among the layers of one application.</summary>
    private static IEnumerable<string> OtherSpellings(ImportPart part, List<ImportPart> shared)
    {
        var own = FileSettings.Of(part.Document).ToLookup(static one => one.SpringKey, static one => one.Key);
        return Below(part, shared)
            .SelectMany(lower =>
                FileSettings
                    .Of(lower.Document)
                    .Where(one =>
                        own.Contains(one.SpringKey)
                        && !own[one.SpringKey].Contains(one.Key, StringComparer.OrdinalIgnoreCase)
                    )
                    .Select(one => SpringDocument.OtherSpelling(own[one.SpringKey].First(), one.Key, lower))
            );
    }

    /// <summary>
    /// Spring keeps logging.level.org beside logging.level.org.hibernate. Here the higher layer replaces the other. The
    /// server cannot warn of this, because the list of imports is not published yet.
    /// </summary>
    private static IEnumerable<string> LostOfShared(ImportPart part, List<ImportPart> shared)
    {
        var (values, groups) = KeysOf(part);
        foreach (var lower in Below(part, shared))
        {
            var (lowerValues, lowerGroups) = KeysOf(lower);
            var lost = values
                .Where(key => !groups.Contains(key) && lowerGroups.Contains(key) && !lowerValues.Contains(key))
                .Concat(
                    groups.Where(key =>
                        !values.Contains(key) && lowerValues.Contains(key) && !lowerGroups.Contains(key)
                    )
                );
            foreach (var key in lost)
            {
                yield return $"Services will lose what {lower.File} has at '{key}', because one file has a single "
                    + "value there and the other has a group. To keep it, write it here too.";
            }
        }

        static (HashSet<string> Values, HashSet<string> Groups) KeysOf(ImportPart one)
        {
            var values = FileSettings
                .Of(one.Document)
                .Select(static setting => setting.ListOrKey)
                .ToHashSet(StringComparer.OrdinalIgnoreCase);
            var groups = values.SelectMany(static key =>
                Enumerable.Range(0, key.Length).Where(at => key[at] == ':').Select(at => key[..at])
            );
            return (values, groups.ToHashSet(values.Comparer));
        }
    }

    /// <summary>The shared parts that some service gets together with this one.</summary>
    private static IEnumerable<ImportPart> Below(ImportPart part, List<ImportPart> shared) =>
        shared.Where(lower =>
            lower.Target.IsForAllEnvironments
            || part.Target.IsForAllEnvironments
            || lower.Target.Path.Environment == part.Target.Path.Environment
        );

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
}

using System.Text.RegularExpressions;
using Concord.Client.Configs;
using Concord.Documents.Formats;
using Concord.Shared.Text;

namespace Concord.Cli.Config;

/// <summary>A file and the configuration that it becomes.</summary>
internal readonly record struct ImportFile(string File, ImportTarget Target, DocumentFormat Format);

/// <summary>A file that is not imported, and why.</summary>
internal readonly record struct SkippedFile(string File, string Reason);

/// <summary>Finds the files to import, in order of their names.</summary>
internal static partial class ImportFiles
{
    public static async Task<List<ImportFile>> FindAsync(ImportJob job, CancellationToken stop)
    {
        var (call, source, scope, (format, _, _)) = job;
        if (File.Exists(source))
        {
            var known = format != DocumentFormat.Unspecified ? format : DocumentFiles.FormatByName(source);
            var target = await ImportTarget.FindAsync(call, source, scope, stop);
            return [new(source, target.Within(scope, source), known)];
        }

        if (!Directory.Exists(source))
        {
            throw new CommandException(ExitCode.Usage, $"'{source}' is neither a file nor a directory.");
        }

        if (format != DocumentFormat.Unspecified)
        {
            throw new CommandException(
                ExitCode.Usage,
                "--format is for a single file.",
                "In a directory, the extension of each file decides its format."
            );
        }

        return await FindInAsync(job, stop);
    }

    /// <summary>
    /// Finds the files of a directory, without its subdirectories. Names with a dot at the start belong to editors and
    /// version control.
    /// </summary>
    private static async Task<List<ImportFile>> FindInAsync(ImportJob job, CancellationToken stop)
    {
        var (call, directory, scope, _) = job;
        var (found, skipped) = (new List<ImportFile>(), job.Skipped);
        skipped.AddRange(SkippedFolders(directory, scope));
        var isProject =
            Directory.EnumerateFiles(directory, "*.??proj").Any()
            || File.Exists(Path.Join(directory, "appsettings.json"));
        if (ExportIn(directory) is { } advice)
        {
            job.RefuseUnlessConfirmed([$"{directory}: {advice}"]);
        }

        foreach (var file in Directory.GetFiles(directory).Order(StringComparer.Ordinal))
        {
            if (DocumentExtensions.IsEnv(file))
            {
                skipped.Add(
                    new(
                        file,
                        $"it often contains settings for one machine only. "
                            + $"To import it: concord config import {file} {scope.Application}/{scope.Environment}"
                    )
                );
                continue;
            }

            if (Path.GetFileName(file).StartsWith('.'))
            {
                continue;
            }

            var format = DocumentFormats.FromExtension(Path.GetExtension(file));
            if (format == DocumentFormat.Unspecified)
            {
                skipped.Add(new(file, "its format is not clear from its extension"));
                continue;
            }

            var target = await ImportTarget.FindAsync(call, file, scope, stop);
            if (
                isProject
                && !target.IsExported
                && await IsToolFileAsync(file, stop)
                && !await ReplacedDocument.ExistsAsync(call, target.Path, stop)
            )
            {
                skipped.Add(new(file, "it belongs to a build tool; to import it anyway, name the file alone"));
                continue;
            }

            if (!target.IsInScope(scope))
            {
                skipped.Add(
                    new(
                        file,
                        $"it is for the environment {target.Path.Environment}; "
                            + $"import to {scope.Application}/default to take the files of all environments. "
                            + $"To keep its name: concord config put {target.Literal} --file {file}"
                    )
                );
            }
            else
            {
                found.Add(new(file, target, format));
            }
        }

        return found.Count > 0
            ? found
            : throw new CommandException(
                ExitCode.Usage,
                $"'{directory}' holds no file to import.",
                skipped.FirstOrDefault(static file => DocumentExtensions.IsEnv(file.File)) is { File: not null } env
                    ? $"{env.File} is left out: {env.Reason}"
                    : "Files with these extensions are imported: "
                        + string.Join(
                            ", ",
                            DocumentFormats.Names.Select(name =>
                                DocumentFormats.ExtensionOf(DocumentFormats.FromName(name))
                            )
                        )
                        + "."
            );
    }

    /// <summary>The subdirectories in which Spring looks for the settings of an application too.</summary>
    public static List<SkippedFile> SkippedFolders(string directory, Scope scope) =>
        [
            .. Directory
                .GetDirectories(directory)
                .Where(folder =>
                    Path.GetFileName(folder) is var name
                    && (name == "config" || name.Equals(scope.Application, StringComparison.OrdinalIgnoreCase))
                )
                .Order(StringComparer.Ordinal)
                .Select(static folder => new SkippedFile(folder, "subdirectories are not searched")),
        ];

    private static string? ExportIn(string directory) =>
        File.Exists(Path.Join(directory, ".metadata.yml"))
        || Directory.Exists(Path.Join(directory, "DEFAULT_GROUP"))
        || new DirectoryInfo(directory).Name == "DEFAULT_GROUP"
            ? ForeignExports.Advice("an export of Nacos", "nacos")
        : Directory.EnumerateFiles(directory).Any(static file => ApolloFile().IsMatch(Path.GetFileName(file)))
            ? ForeignExports.Advice("an export of Apollo", "apollo")
        : null;

    [GeneratedRegex(@"\A[^@+]+\+[^@+]+\+|\.metadata\z")]
    private static partial Regex ApolloFile();

    [GeneratedRegex(
        @"\A(?:(?:package(?:-lock)?|packages\.lock|(?:bundle|compiler|js|ts)config[\w.]*|libman|bower|stylecop"
            + @"|launchsettings|xunit\.runner|.*\.deps|.*runtimeconfig.*)\.json|(?:nuget|packages)\.config"
            + @"|(?:docker-compose.*|azure-pipelines|pnpm-lock)\.ya?ml)\z",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex ToolFile();

    [GeneratedRegex(@"\A\s*\{\s*""(?:sdk|msbuild-sdks)""\s*:|json\.schemastore\.org/global")]
    private static partial Regex SdkSettings();

    /// <summary>"global" is also a usual name for settings, so its content decides.</summary>
    private static async Task<bool> IsToolFileAsync(string file, CancellationToken stop) =>
        Path.GetFileName(file) is var name && name.Equals("global.json", StringComparison.OrdinalIgnoreCase)
            ? SdkSettings().IsMatch(await File.ReadAllTextAsync(file, stop))
            : ToolFile().IsMatch(name);
}

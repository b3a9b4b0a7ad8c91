using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>A file and the configuration that it becomes.</summary>
internal readonly record struct ImportFile(string File, ImportTarget Target, DocumentFormat Format);

/// <summary>A file that is not imported, and why.</summary>
internal readonly record struct SkippedFile(string File, string Reason);

/// <summary>The files to import, in order of their names, and those that are left out.</summary>
internal sealed record ImportFiles(IReadOnlyList<ImportFile> Found, IReadOnlyList<SkippedFile> Skipped)
{
    public static ImportFiles Find(string source, DocumentFormat format, Scope scope)
    {
        if (File.Exists(source))
        {
            var known = format != DocumentFormat.Unspecified ? format : DocumentFiles.FormatByName(source);
            var target = ImportTarget.Of(source, scope);
            return target.IsInScope(scope)
                ? new([new(source, target, known)], [])
                : throw new CommandException(
                    ExitCode.Usage,
                    $"'{source}' is for the environment {target.Path.Environment}, not {scope.Environment}.",
                    $"Import it to {scope.Application}/default: it goes to the environment in its file name. Or put it "
                        + $"where you want it: concord config put {scope.Application}/{scope.Environment} --file FILE"
                );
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

        return FindIn(source, scope);
    }

    /// <summary>
    /// Finds the files of a directory, without its subdirectories. Names with a dot at the start belong to editors and
    /// version control.
    /// </summary>
    private static ImportFiles FindIn(string directory, Scope scope)
    {
        var found = new List<ImportFile>();
        var skipped = new List<SkippedFile>();
        foreach (var file in Directory.GetFiles(directory).Order(StringComparer.Ordinal))
        {
            if (DocumentFiles.IsEnv(file))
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
            }
            else if (ImportTarget.Of(file, scope) is var target && !target.IsInScope(scope))
            {
                skipped.Add(
                    new(
                        file,
                        $"it is for the environment {target.Path.Environment}; "
                            + $"import to {scope.Application}/default to take the files of all environments"
                    )
                );
            }
            else
            {
                found.Add(new(file, target, format));
            }
        }

        RefuseSpringCloud(directory, scope, found);
        var twice = found.GroupBy(file => file.Target.Identity).FirstOrDefault(group => group.Count() > 1);
        if (twice is not null)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"{string.Join(" and ", twice.Select(file => file.File))} "
                    + $"would both become {twice.First().Target.Path}.",
                twice.Any(file => file.Target.IsOfEnvironment)
                    ? $"Import to {scope.Application}/default: then each file goes to the environment in its file name."
                    : "Keep one of them, or give them different names."
            );
        }

        return found.Count > 0
            ? new(found, skipped)
            : throw new CommandException(
                ExitCode.Usage,
                $"'{directory}' holds no file to import.",
                skipped.FirstOrDefault(static file => DocumentFiles.IsEnv(file.File)) is { File: not null } env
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

    /// <summary>
    /// A folder of Spring Cloud Config holds a shared file for all applications (application.yml) and files for each
    /// application (orders.yml, orders-prod.yml). An import is for one application, so the error names the commands
    /// that import such a folder.
    /// </summary>
    private static void RefuseSpringCloud(string directory, Scope scope, List<ImportFile> found)
    {
        var own = found.Where(file => ImportTarget.ProfileOf(file.File, scope.Application!) is not null).ToList();
        var shared = found.Where(file => ImportTarget.ProfileOf(file.File, "application") is not null).ToList();
        if (own.Count == 0 || shared.Count == 0 || own[0].Target.Path.Name == "application")
        {
            return;
        }

        var puts = shared
            .Select(file => Put("shared", file, "application"))
            .Concat(own.Select(file => Put(scope.Application!, file, scope.Application!)));
        throw new CommandException(
            ExitCode.Usage,
            $"'{directory}' is laid out as a folder of Spring Cloud Config: {Path.GetFileName(shared[0].File)} "
                + $"is for all applications, {Path.GetFileName(own[0].File)} for {scope.Application}.",
            $"Put the shared settings into a separate application, which the others import: "
                + $"{string.Join(" && ", puts)} && echo '- shared' | concord config "
                + $"put {scope.Application}/default/imports --file - --format yaml"
        );

        static string Put(string application, ImportFile file, string name) =>
            $"concord config put {application}/{ImportTarget.EnvironmentOf(ImportTarget.ProfileOf(file.File, name)!)} "
            + $"--file {file.File}";
    }
}

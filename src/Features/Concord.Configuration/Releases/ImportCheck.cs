using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// Checks a list of imports that is to be published. The imports of an imported application do not count, so importing
/// such an application is probably a mistake. Entries that were there before are not checked again: people must be able
/// to correct a list step by step.
/// </summary>
internal static class ImportCheck
{
    public static void Check(
        ConfigState before,
        ConfigState after,
        DocumentChange change,
        PublisherVisibility visibility
    )
    {
        var path = change.Path;
        var imports = Imports.Parse(change.After!, path.Application);
        var known = before.Head(path) is { Removed: false } head ? before.Imports(head) : [];
        foreach (var import in imports.Except(known))
        {
            var heads = Heads(after, path, import.Application);
            var named = heads.Where(head => head.Path.Name == import.Name);
            visibility.Rights.RequireImport(path, import, named);
            if (!named.Any())
            {
                throw Unknown(after, path, import, heads, visibility);
            }

            if (heads.Any(static head => head.Path.IsImports))
            {
                throw new ConfigException(
                    new ConfigError(
                        ConfigErrorCode.InvalidRequest,
                        $"{path} imports '{import}', which has its own imports; nested imports are not supported.",
                        "document.content",
                        $"Move the shared settings of '{import.Application}' into an application without imports. "
                            + $"Then import that one, and also what '{import.Application}' imports."
                    )
                    {
                        Path = path,
                    }
                );
            }
        }

        if (known.Count == 0 && imports.Count > 0)
        {
            CheckImporting(after, path, visibility);
        }
    }

    /// <summary>
    /// Checks the opposite case: applications that already import this one would not get its new imports.
    /// </summary>
    private static void CheckImporting(ConfigState after, ConfigPath path, PublisherVisibility visibility)
    {
        var importing = after
            .Importing(path.Application)
            .FirstOrDefault(head =>
                path.Environment == ConfigNames.DefaultEnvironment
                || head.Path.Environment == ConfigNames.DefaultEnvironment
                || head.Path.Environment == after.Spelled(head.Path.Application, path.Environment)
            );
        if (importing is not null)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.InvalidRequest,
                    $"'{path.Application}' is imported"
                        + $"{(visibility.MaySee(importing.Path) ? $" by {importing.Path}" : "")}, "
                        + $"so it cannot import others: nested imports are not supported.",
                    "document.content",
                    "Add these imports to the applications that need them. "
                        + "Or move the shared settings into an application without imports, and import that one."
                )
                {
                    Path = path,
                }
            );
        }
    }

    /// <summary>
    /// The configurations of an application that can be in views with these imports. They are not kept, because those
    /// of all environments together could fill the memory.
    /// </summary>
    private static IEnumerable<PublishedHead> Heads(ConfigState after, ConfigPath path, string application)
    {
        var environments =
            path.Environment == ConfigNames.DefaultEnvironment
                ? after.Environments(application)
                : [after.Spelled(application, path.Environment), ConfigNames.DefaultEnvironment];
        return environments
            .SelectMany(environment => after.Heads(application, environment))
            .Where(static head => !head.Removed);
    }

    private static ConfigException Unknown(
        ConfigState after,
        ConfigPath path,
        Import import,
        IEnumerable<PublishedHead> heads,
        PublisherVisibility visibility
    )
    {
        var names = heads
            .Select(static head => head.Path)
            .Where(path => visibility.MaySee(path))
            .Select(static path => path.Name);
        var nearest = names.Any()
            ? NearestName.Of(import.Name, names, after.Checkpoint)
            : NearestName.Of(import.Application, after.VisibleApplications(), after.Checkpoint);
        return new(
            new ConfigError(
                ConfigErrorCode.UnknownImport,
                $"{path} imports '{import}', but no configuration '{import.Name}' of '{import.Application}' "
                    + $"is published.{(nearest is null ? "" : $" Did you mean '{nearest}'?")}",
                "document.content",
                "Publish the shared configuration first, or in the same release."
            )
            {
                Path = path,
            }
        );
    }
}

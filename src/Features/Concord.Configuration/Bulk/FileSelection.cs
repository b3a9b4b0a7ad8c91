using Concord.Configuration.Model;
using Concord.Documents.Model;

namespace Concord.Configuration.Bulk;

/// <summary>Which documents a directory manages, and which of them one call is about.</summary>
public sealed class FileSelection
{
    private readonly List<PathPattern> _applications;
    private readonly List<(string Name, PathPattern Pattern)> _environments;
    private readonly List<PathPattern> _ignored;

    /// <param name="applications">Empty means all.</param>
    /// <param name="environments">Empty means all.</param>
    /// <param name="ignored">Patterns of what the directory does not manage.</param>
    /// <exception cref="ConfigException">A name or a pattern is not valid.</exception>
    public FileSelection(
        IEnumerable<string> applications,
        IEnumerable<string> environments,
        IEnumerable<string> ignored
    )
    {
        _applications = [.. applications.Select(static one => PathPattern.Parse(Single(one, "app"), "app"))];
        _environments =
        [
            .. environments.Select(static one => (one, PathPattern.Parse($"*/{Single(one, "env")}", "env"))),
        ];
        _ignored = [.. ignored.Select(static one => PathPattern.Parse(one, "ignore"))];
    }

    public static FileSelection All { get; } = new([], [], []);

    public bool Ignores(ConfigPath path) => _ignored.Exists(one => one.Covers(path));

    public bool IgnoresSchema(string application) => _ignored.Exists(one => one.CoversSchema(application));

    internal bool Selects(string application) =>
        _applications.Count == 0 || _applications.Exists(one => one.CoversSchema(application));

    internal bool Selects(ConfigPath path) =>
        Selects(path.Application)
        && (_environments.Count == 0 || _environments.Exists(one => one.Pattern.Covers(path)));

    /// <summary>
    /// A schema applies to all environments, so it is selected with any of its application's documents.
    /// </summary>
    internal bool SelectsSchema(string application, IEnumerable<ConfigPath> documents) =>
        Selects(application) && !IgnoresSchema(application) && (_environments.Count == 0 || documents.Any(Selects));

    /// <summary>A misspelt name would report success for something that was not done.</summary>
    /// <param name="documents">Those of the directory, and the published ones of its applications.</param>
    internal void RequireMatches(
        IReadOnlyList<ApplicationFiles> applications,
        IReadOnlyCollection<ConfigPath> documents
    )
    {
        if (_applications.Find(one => !applications.Any(files => one.CoversSchema(files.Name))) is { } application)
        {
            throw Refusal.Invalid($"The directory has no application '{application}'.", "app", "Check the name.");
        }

        foreach (var (name, pattern) in _environments)
        {
            if (!documents.Any(path => Selects(path.Application) && pattern.Covers(path)))
            {
                throw Refusal.Invalid(
                    $"No selected application has the environment '{name}'.",
                    "env",
                    "Check the name."
                );
            }
        }
    }

    private static string Single(string name, string field) =>
        ConfigNames.IsName(name.ToLowerInvariant().Replace('*', 'x'))
            ? name
            : throw Refusal.Invalid(
                $"'{ConfigNames.Shorten(name)}' is not a name.",
                field,
                "Give one name with each --app and each --env."
            );
}

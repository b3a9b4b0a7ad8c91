using System.Globalization;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Resolution;

/// <summary>
/// Identifies a view: an application in an environment, the names of the configurations to read, the labels of the
/// reader, and a release if it is not the newest.
/// </summary>
public sealed class ViewKey : IEquatable<ViewKey>
{
    public ViewKey(
        string application,
        string environment,
        IReadOnlyList<string> names,
        Labels labels,
        long release = 0,
        long staged = 0
    )
    {
        Application = application;
        Environment = environment;
        Names = names;
        Labels = labels;
        Release = release;
        Staged = staged;
        Text =
            $"{application}/{environment}/{string.Join('+', names)}@{labels.Text}"
            + $"{(release == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"#{release}"))}"
            + (staged == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"~{staged}"));
    }

    public string Application { get; }

    public string Environment { get; }

    public Scope Scope => new(Application, Environment);

    /// <summary>Lowest first.</summary>
    public IReadOnlyList<string> Names { get; }

    public Labels Labels { get; }

    /// <summary>
    /// The view shows the state after this release and ignores later ones. 0 follows the newest release.
    /// </summary>
    public long Release { get; }

    /// <summary>
    /// The release that is being rolled out, if this is the view of its canaries. No request can set it.
    /// </summary>
    public long Staged { get; }

    public string Text { get; }

    /// <summary>
    /// Makes a key from the parts in a request, and checks them. Without a name it is <see
    /// cref="ConfigNames.DefaultName"/>.
    /// </summary>
    /// <exception cref="ConfigException">A part is not valid.</exception>
    public static ViewKey From(
        string application,
        string environment,
        IReadOnlyList<string> names,
        IEnumerable<KeyValuePair<string, string>> labels,
        string field,
        long release = 0
    )
    {
        if (release < 0)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.InvalidRequest,
                    $"{release} is not a release.",
                    field + ".release",
                    "Give the number of a release (see the history), or 0 for the newest."
                )
            );
        }

        if (names.Count > ConfigLimits.NamesPerView)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.TooLarge,
                    $"{names.Count} names; a view stacks at most {ConfigLimits.NamesPerView}.",
                    field + ".names",
                    "Put settings that belong together into one configuration."
                )
            );
        }

        var folded =
            names.Count == 0
                ? [ConfigNames.DefaultName]
                : names.Select(name => ConfigNames.Name(name, field + ".names")).ToArray();
        foreach (var name in folded)
        {
            if (name == ConfigNames.ImportsName || folded.Count(other => other == name) > 1)
            {
                throw new ConfigException(
                    new ConfigError(
                        ConfigErrorCode.InvalidRequest,
                        name == ConfigNames.ImportsName
                            ? "'imports' lists configurations; it has no settings."
                            : $"'{name}' is named twice.",
                        field + ".names",
                        "Name each configuration with settings once."
                    )
                );
            }
        }

        return new(
            ConfigNames.Application(application, field + ".application"),
            ConfigNames.Environment(environment, field + ".environment"),
            folded,
            Labels.From(labels, field + ".labels"),
            release
        );
    }

    /// <summary>
    /// All configurations that an application has for an environment, except imports. The default one is the lowest.
    /// There may be none.
    /// </summary>
    public static ViewKey OfAll(ConfigState state, string application, string environment) =>
        new(
            application,
            environment,
            state
                .Heads(application, ConfigNames.DefaultEnvironment)
                .Concat(state.Heads(application, state.Spelled(application, environment)))
                .Where(static head => !head.Removed && !head.Path.IsImports)
                .Select(static head => head.Path.Name)
                .Distinct()
                .OrderBy(static name => name == ConfigNames.DefaultName ? 0 : 1)
                .ThenBy(static name => name, StringComparer.Ordinal)
                .ToList(),
            Labels.Empty
        );

    /// <summary>The state that the view is read from.</summary>
    internal ConfigState StateIn(ConfigState state) =>
        Staged != 0 ? state.ForCanaries(Staged)
        : Release != 0 ? state.After(Release)
        : state;

    public ViewKey With(Labels labels) =>
        labels.Equals(Labels) ? this : new(Application, Environment, Names, labels, Release, Staged);

    internal ViewKey WithoutRelease() => new(Application, Environment, Names, Labels);

    internal ViewKey WithStaged(long staged) =>
        staged == Staged ? this : new(Application, Environment, Names, Labels, Release, staged);

    public bool Equals(ViewKey? other) => other is not null && Text == other.Text;

    public override bool Equals(object? obj) => Equals(obj as ViewKey);

    public override int GetHashCode() => Text.GetHashCode(StringComparison.Ordinal);

    public override string ToString() => Text;
}

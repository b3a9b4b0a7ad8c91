using Concord.Documents.Model;

namespace Concord.Configuration.Model;

/// <summary>
/// Which configurations of an application in an environment a publish, a rollback or a diff is about.
/// </summary>
/// <param name="Name">Null is every configuration there, with its overlays.</param>
/// <param name="Selector">
/// Used together with a name. It selects that overlay, or the plain configuration if it is empty.
/// </param>
/// <param name="ExpectedRelease">
/// The newest release of the environment that the caller knows. Null means no check.
/// </param>
public sealed record ReleaseTarget(
    string Application,
    string Environment,
    string? Name,
    Labels Selector,
    long? ExpectedRelease
)
{
    /// <summary>The environment may also be at an older release than the expected one, if that exists.</summary>
    public bool OrOlder { get; init; }

    /// <summary>The drafted keys to publish, with groups and wildcards. Empty means all.</summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    /// <summary>The configuration that it names. Null for a whole environment.</summary>
    public ConfigPath? Path => Name is null ? null : new(Application, Environment, Name, Selector);

    /// <summary>
    /// Makes a target from the parts in a request, and checks them. Labels without a name mean the overlay of the
    /// default configuration.
    /// </summary>
    /// <exception cref="ConfigException">A part is not valid.</exception>
    public static ReleaseTarget From(
        string application,
        string environment,
        string name,
        IEnumerable<KeyValuePair<string, string>> selector,
        long? expectedRelease
    )
    {
        var labels = Labels.From(selector, "targets.selector");
        return new(
            ConfigNames.Application(application, "targets.application"),
            ConfigNames.Environment(environment, "targets.environment"),
            name.Length == 0 && labels.IsEmpty ? null : ConfigNames.Name(name, "targets.name"),
            labels,
            expectedRelease
        );
    }

    public bool Includes(ConfigPath path) =>
        path.Application == Application
        && path.Environment == Environment
        && (Name is null || (path.Name == Name && path.Selector.Equals(Selector)));

    public override string ToString() => Path?.Text ?? $"{Application}/{Environment}";
}

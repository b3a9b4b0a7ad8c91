using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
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

    public override string ToString() =>
        Name is null ? $"{Application}/{Environment}" : new ConfigPath(Application, Environment, Name, Selector).Text;

    /// <summary>Checks the expected releases of all targets, before anything else.</summary>
    public static void Check(IReadOnlyList<ReleaseTarget> targets, ConfigState state)
    {
        if (targets.Count is 0 or > ConfigLimits.TargetsPerRelease)
        {
            throw new ConfigException(
                targets.Count == 0
                    ? new ConfigError(
                        ConfigErrorCode.InvalidRequest,
                        "There is no target.",
                        "targets",
                        "Name at least one application and environment."
                    )
                    : new ConfigError(
                        ConfigErrorCode.TooLarge,
                        $"{targets.Count} targets; at most {ConfigLimits.TargetsPerRelease} are allowed.",
                        "targets",
                        "Publish in several releases."
                    )
            );
        }

        foreach (var target in targets)
        {
            Known.RequireEnvironment(state, target.Application, target.Environment, "targets");
            var actual = state.LastRelease(target.Application, target.Environment);
            if (target.ExpectedRelease is { } expected && expected != actual)
            {
                throw new ConfigException(
                    new ConfigError(
                        ConfigErrorCode.Conflict,
                        actual == 0
                            ? $"{target.Application}/{target.Environment} was never published, "
                                + $"but release {expected} was expected."
                            : $"{target.Application}/{target.Environment} is at release "
                                + $"{actual}{state.ByWhom(actual)}, but release {expected} was expected.",
                        "targets.expected_release",
                        (expected, actual) switch
                        {
                            (_, 0) => "Expect 0 for the first release.",
                            // For a diff, 0 is the newest release, so it would show no change.
                            (0, _) => $"Review the releases (history), then publish with expected release {actual}.",
                            _ => $"Review the changes (diff from {expected} to {actual}), "
                                + $"then publish with expected release {actual}.",
                        }
                    )
                    {
                        ExpectedRelease = expected,
                        ActualRelease = actual,
                    }
                );
            }
        }
    }
}

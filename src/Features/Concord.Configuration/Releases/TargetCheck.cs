using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

internal static class TargetCheck
{
    /// <summary>Each target must exist, and be at the release that the client expects.</summary>
    public static void Require(IReadOnlyList<ReleaseTarget> targets, ConfigState state)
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
            Existence.RequireEnvironment(state, target.Application, target.Environment, "targets");
            var actual = state.LastRelease(target.Application, target.Environment);
            if (
                target.ExpectedRelease is { } expected
                && (expected < actual || expected > (target.OrOlder ? state.LastRelease().Number : actual))
            )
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

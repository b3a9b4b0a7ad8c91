using Concord.Documents.Model;

namespace Concord.Configuration.Retention;

/// <summary>Which versions of each configuration stay. A version stays if either condition keeps it.</summary>
/// <param name="Versions">So many of the newest stay, counting the live one.</param>
/// <param name="Age">Versions stay that were live within this time.</param>
public sealed record RetentionRule(int Versions, TimeSpan Age)
{
    /// <summary>A hundred years.</summary>
    private const long SecondsMax = 36_525L * 24 * 3600;

    /// <summary>Checks the values of a request, in which 0 means "not given".</summary>
    public static RetentionRule From(int keep, long olderThanSeconds)
    {
        const string Remedy = "Give a positive number of versions to keep, an age of at most 100 years, or both.";
        return (keep, olderThanSeconds) switch
        {
            (0, 0) => throw Invalid("The request does not say what to keep.", "keep"),
            (< 0, _) => throw Invalid($"{keep} is not a number of versions.", "keep"),
            (_, < 0 or > SecondsMax) => throw Invalid(
                $"{olderThanSeconds} seconds is not an age.",
                "older_than_seconds"
            ),
            _ => new(Math.Max(1, keep), TimeSpan.FromSeconds(olderThanSeconds)),
        };

        static ConfigException Invalid(string message, string field) =>
            new(new ConfigError(ConfigErrorCode.InvalidRequest, message, field, Remedy));
    }
}

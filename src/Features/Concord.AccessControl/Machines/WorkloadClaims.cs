using System.Text.Json;
using System.Text.RegularExpressions;
using Concord.Mvcc.Auth;
using Concord.Protocol;

namespace Concord.AccessControl.Machines;

/// <summary>
/// The claims of a trust rule that name the application and the environment of a workload, such as
/// <c>sub=system:serviceaccount:{env}:{app}</c>. A value can be read in only one way, so no workload can choose a name
/// that is taken for another one's.
/// </summary>
internal static class WorkloadClaims
{
    private const string Application = WorkloadName.ApplicationPlaceholder;
    private const string Environment = WorkloadName.EnvironmentPlaceholder;

    public static bool HasPlaceholder(string pattern) => Count(pattern, Application) + Count(pattern, Environment) > 0;

    /// <summary>The pattern in which * stands for each placeholder.</summary>
    public static string AsWildcards(string pattern) =>
        pattern.Replace(Application, "*", StringComparison.Ordinal).Replace(Environment, "*", StringComparison.Ordinal);

    /// <summary>Why these patterns cannot map a workload. Null if they can.</summary>
    public static string? ProblemOf(IReadOnlyList<string> patterns) =>
        patterns.Sum(static one => Count(one, Application)) != 1
        || patterns.Sum(static one => Count(one, Environment)) > 1
            ? $"The claims must have {Application} once, and {Environment} at most once."
        : patterns.Any(static one => one.Contains('*', StringComparison.Ordinal))
            ? "A claim with a placeholder cannot have a *."
        : patterns.Any(static one =>
            AsWildcards(one).Split('*') is [_, var between, _] && between.All(WorkloadName.IsNameCharacter)
        )
            ? $"{Application} and {Environment} must be separated by a character that no name has, such as : or /."
        : null;

    /// <summary>Null if a claim does not match, or gives no valid name.</summary>
    /// <param name="patterns">The claims with placeholders, which have no <see cref="ProblemOf">problem</see>.</param>
    public static WorkloadName? Map(string rule, IEnumerable<KeyValuePair<string, string>> patterns, JsonElement claims)
    {
        Dictionary<string, string> names = [];
        return patterns.All(one => ClaimPath.Values(claims, one.Key) is [var only] && TryRead(one.Value, only, names))
            ? new(rule, names[Application], names.GetValueOrDefault(Environment))
            : null;
    }

    private static bool TryRead(string pattern, string value, Dictionary<string, string> names)
    {
        var expression = Regex
            .Escape(pattern)
            .Replace(Regex.Escape(Application), "(?<app>[A-Za-z0-9._-]+)", StringComparison.Ordinal)
            .Replace(Regex.Escape(Environment), "(?<env>[A-Za-z0-9._-]+)", StringComparison.Ordinal);
        var match = Regex.Match(value, $@"\A{expression}\z", RegexOptions.NonBacktracking);
        foreach (var group in match.Groups.Values.Skip(1))
        {
            names[$"{{{group.Name}}}"] = group.Value.ToLowerInvariant();
        }

        // The defaults reach production, so Kubernetes' namespace "default" must not stand for them.
        return match.Success
            && names.Values.All(WorkloadName.IsName)
            && names.GetValueOrDefault(Environment) != Protocol.V1.ConfigurationGrant.Defaults;
    }

    private static int Count(string pattern, string placeholder) => pattern.AsSpan().Count(placeholder);
}

using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Model;

/// <summary>Applications and environments by name, such as <c>shop-*/prod</c>.</summary>
public readonly record struct ScopePattern(string Application, string Environment)
{
    /// <exception cref="ConfigException">It is not a pattern.</exception>
    public static ScopePattern Parse(string text, string field) =>
        text.ToLowerInvariant().Split('/') is [var application, var environment]
        && IsPart(application)
        && IsPart(environment)
            ? new(application, environment)
            : throw Refusal.Invalid(
                $"'{ConfigNames.Shorten(text)}' does not name applications and environments.",
                field,
                "Write APP/ENV. A * stands for any characters, as in */prod."
            );

    /// <summary>True if a change in the scope can reach a match. Defaults reach every environment.</summary>
    public bool IsReachedFrom(Scope scope) =>
        NamePattern.Matches(Application, scope.Application)
        && (scope.Environment == ConfigNames.DefaultEnvironment || MatchesEnvironment(scope.Environment));

    public bool MatchesEnvironment(string environment) =>
        NamePattern.Matches(Environment, environment)
        || (EnvironmentNames.Twin(environment) is { } twin && NamePattern.Matches(Environment, twin));

    public override string ToString() => $"{Application}/{Environment}";

    private static bool IsPart(string part) =>
        part.Length <= ConfigLimits.ApplicationCharacters && ConfigNames.IsName(part.Replace('*', 'x'));
}

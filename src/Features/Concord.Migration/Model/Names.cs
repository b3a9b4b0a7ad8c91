using System.Text.RegularExpressions;
using Concord.Documents.Model;

namespace Concord.Migration.Model;

/// <summary>Turns the names of other systems into valid names. Every run gives the same result.</summary>
public static partial class Names
{
    public const string Shared = ForeignNames.Shared;

    /// <summary>The environment for Spring's profile 'default', which applies only if no other one is active.</summary>
    public const string NoProfile = "no-profile";

    internal const string Flags = "flags";

    internal static StringComparer Comparer => StringComparer.OrdinalIgnoreCase;

    public static string Application(string name) => ForeignNames.Application(Valid(name));

    public static string Environment(string name) =>
        Valid(name) switch
        {
            "development" => "dev",
            "production" => "prod",
            var other => other,
        };

    /// <summary>The environment of a profile whose usual one belongs to another, as dev does for development.</summary>
    internal static string Apart(string profile) =>
        Comparer.Equals(Valid(profile), profile)
            ? Valid($"{profile}-profile")
            : ForeignNames.WithHash($"{profile.ToLowerInvariant()}-profile");

    /// <summary>The names that must be kept apart. The one that is spelled as its environment keeps that.</summary>
    internal static IEnumerable<string> Colliding(IEnumerable<string> names, Func<string, string> environmentOf) =>
        names
            .Distinct(Comparer)
            .GroupBy(environmentOf)
            .SelectMany(static same => same.OrderBy(one => !Comparer.Equals(one, same.Key)).Skip(1));

    internal static string Configuration(string name) => ForeignNames.Configuration(Valid(name));

    /// <summary>Replaces a taken name. It depends only on the old name, so every run gives the same.</summary>
    internal static string Apart(string taken, string old) => ForeignNames.WithHash(taken, old);

    internal static bool IsUsualEnvironment(string name) => UsualEnvironment().IsMatch(name);

    internal static string Valid(string name) => ForeignNames.Fit(name) is { Length: > 0 } valid ? valid : "unnamed";

    [GeneratedRegex(
        @"\A(?:dev(?:elop(?:ment)?)?|local|test(?:ing)?|qa|sit|uat|fat|stag(?:e|ing)|stg|pre(?:prod)?|prd"
            + @"|pro(?:d(?:uction)?)?|sandbox|docker|k8s|kubernetes)\d*\z",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex UsualEnvironment();
}

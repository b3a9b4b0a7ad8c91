using System.IO.Hashing;
using System.Text;
using System.Text.RegularExpressions;
using Concord.Documents.Model;
using Concord.Routing;

namespace Concord.Migration.Model;

/// <summary>Turns the names of other systems into valid names. Every run gives the same result.</summary>
public static partial class Names
{
    /// <summary>The application for the settings that all services read.</summary>
    public const string Shared = "shared";

    /// <summary>The environment for Spring's profile 'default', which applies only if no other one is active.</summary>
    public const string NoProfile = "no-profile";

    internal const string Flags = "flags";

    private const int HashCharacters = 9;

    internal static StringComparer Comparer => StringComparer.OrdinalIgnoreCase;

    public static string Application(string name) =>
        Valid(name) is var valid && TrafficDocuments.IsJudged(valid) ? valid + "-app" : valid;

    public static string Environment(string name) =>
        Valid(name) switch
        {
            "development" => "dev",
            "production" => "prod",
            var other => other,
        };

    internal static string Configuration(string name) =>
        Valid(name) is var valid && valid is ConfigNames.ImportsName or Flags ? valid + "-settings" : valid;

    internal static bool IsUsualEnvironment(string name) => UsualEnvironment().IsMatch(name);

    /// <summary>A hash keeps names apart that lose letters, such as Chinese or very long ones.</summary>
    internal static string Valid(string name)
    {
        var valid = string.Concat(name.ToLowerInvariant().Select(static c => ConfigNames.IsNameCharacter(c) ? c : '-'))
            .TrimStart('-', '.', '_');
        if (Ascii.IsValid(name) && valid.Length is > 0 and <= ConfigLimits.ApplicationCharacters)
        {
            return valid;
        }

        var start = valid[..Math.Min(valid.Length, ConfigLimits.ApplicationCharacters - HashCharacters)];
        return $"{start.TrimEnd('-')}-{Crc32.HashToUInt32(Encoding.UTF8.GetBytes(name)):x8}".TrimStart('-');
    }

    [GeneratedRegex(
        @"\A(?:dev(?:elop(?:ment)?)?|local|test(?:ing)?|qa|sit|uat|fat|stag(?:e|ing)|stg|pre(?:prod)?|prd"
            + @"|pro(?:d(?:uction)?)?|sandbox|docker|k8s|kubernetes)\d*\z",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex UsualEnvironment();
}

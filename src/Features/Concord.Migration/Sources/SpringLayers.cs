using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Migration.Model;

namespace Concord.Migration.Sources;

/// <summary>Interprets the keys that tell Spring when a document applies. Services do not get them.</summary>
internal static partial class SpringLayers
{
    public static IEnumerable<Layer> Of(
        SourceSet set,
        string application,
        string? profile,
        IEnumerable<SourceDocument> documents,
        bool followsImports = false
    )
    {
        foreach (var document in documents)
        {
            var byRole = document.Settings.ToLookup(static one =>
                ControlKey().Match(SpringKeys.Relaxed(one.ListOrKey)).Groups["role"].Value
            );
            var needsPlatform = byRole.Contains("oncloudplatform");
            if (needsPlatform)
            {
                set.LeaveOut(
                    document.Origin,
                    "It depends on 'on-cloud-platform'. Give it a profile to migrate it.",
                    isDifference: true
                );
            }

            var imports = byRole["import"]
                .SelectMany(Elements)
                .Where(static one => !one.Contains("configserver:", StringComparison.Ordinal))
                .ToList();
            if (imports.Count > 0 && !followsImports)
            {
                set.NoteDifference(
                    document.Origin,
                    "Concord does not follow 'spring.config.import'. Copy what it imports."
                );
            }

            var condition = byRole["onprofile"].Concat(byRole["profiles"]).ToList();
            var expression = SpringKeys.Condition(condition.Select(static one => one.Text));
            var settings = document.Settings.Except(condition).Select(WithCaveat);
            var layer = new Layer(application, profile, document with { Settings = [.. settings] })
            {
                IsInactive = needsPlatform,
                Imports = followsImports ? imports : [],
                Condition = expression.Length == 0 ? null : new(document.Origin, expression),
                Activates =
                [
                    .. byRole["include"].SelectMany(Elements, static (_, name) => ("", name)),
                    .. byRole["group"].SelectMany(Elements, static (one, name) => (one.Parts[3].Name, name)),
                ],
            };
            foreach (var part in QuarkusProfiles.Split(set, layer))
            {
                yield return part;
            }
        }
    }

    private static string[] Elements(Setting setting) =>
        setting.Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static Setting WithCaveat(Setting setting) =>
        setting.Text.StartsWith("{cipher}", StringComparison.Ordinal)
            ? setting with
            {
                Caveat = "Concord does not decrypt {cipher} values. Put the clear value as a secret.",
            }
            : setting;

    /// <summary><c>spring.profiles</c> is the condition of Spring Boot before 2.4.</summary>
    [GeneratedRegex(
        @"\Aspring:(?:config:activate:(?<role>onprofile|oncloudplatform)|config:(?<role>import)|(?<role>profiles)"
            + @"|profiles:(?<role>include)|profiles:(?<role>group):[^:]+)\z"
    )]
    private static partial Regex ControlKey();
}

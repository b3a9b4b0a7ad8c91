using System.Text.RegularExpressions;
using Concord.Client.Configs;
using Concord.Migration.Input;

namespace Concord.Cli.Config;

/// <summary>
/// Some keys tell Spring when a document applies, or which other documents apply with it. Concord has only the
/// environment for this. So an import accepts a list of profiles, and refuses all other conditions.
/// </summary>
internal static partial class SpringDocument
{
    private const string UseMigrate = "Or use 'concord migrate --from spring PATH', which follows Spring's rules.";
    private const string PutItYourself =
        "Put the document into the environments that it is for: concord config put APP/ENV --file FILE. " + UseMigrate;

    /// <summary>The profiles that a document is limited to. One empty name means that it is for all.</summary>
    /// <exception cref="CommandException">Environments cannot express when the document applies.</exception>
    public static string[] ProfilesOf(string label, ImportTarget target, ConfigurationDocument document)
    {
        if (document.Format is not (DocumentFormat.Yaml or DocumentFormat.Properties))
        {
            return [""];
        }

        var settings = FileSettings.Of(document).Where(static one => one.Value.Length > 0).ToList();
        var profiles = settings
            .Where(static one => OnProfile().IsMatch(one.SpringKey))
            .SelectMany(static one => one.Value.Split(',', StringSplitOptions.TrimEntries))
            .Where(static profile => profile.Length > 0)
            .Distinct()
            .ToArray();
        if (
            document.Format == DocumentFormat.Properties
            && profiles.Length > 0
            && JavaProperties.Split(document.Content).Count > 1
        )
        {
            // Spring begins a new document at a line #---, where the server reads a comment.
            throw new CommandException(
                ExitCode.Usage,
                $"{label} holds documents for several Spring profiles.",
                "Divide it at the lines #--- into application.properties and application-PROFILE.properties, "
                    + "and import again. "
                    + UseMigrate
            );
        }

        RefuseOtherConditions(label, settings);
        if (target.IsOfDefaultProfile || profiles.Contains("default", StringComparer.OrdinalIgnoreCase))
        {
            throw new CommandException(
                ExitCode.Usage,
                $"{label} is for the profile 'default', which Spring uses only if no other profile is active. "
                    + "Concord's defaults apply to all environments.",
                "Rename the profile to the environment that it is for, such as dev, and import again. "
                    + "If the settings are for all environments, move them to the document without a profile. "
                    + UseMigrate
            );
        }

        return profiles.Length == 0 ? [""]
            : profiles.All(ProfileName().IsMatch) ? profiles
            : throw new CommandException(
                ExitCode.Usage,
                $"{label} is for the profiles '{string.Join(", ", profiles)}', which do not name environments.",
                PutItYourself
            );
    }

    /// <summary>Names the settings that Spring acts on, and that Concord passes on as texts.</summary>
    public static IEnumerable<string> Notes(IReadOnlyList<FileSetting> settings)
    {
        var encrypted = settings.Where(static one => one.Value.StartsWith("{cipher}", StringComparison.Ordinal));
        if (encrypted.Any())
        {
            yield return $"Concord does not decrypt {{cipher}} values. Services get the encrypted text of "
                + $"{string.Join(", ", encrypted.Select(static one => $"'{one.Key}'"))}. Put the decrypted values.";
        }

        if (settings.Any(static one => one.SpringKey.Split('[')[0] == "spring.config.import"))
        {
            yield return "Concord does not follow 'spring.config.import'. "
                + "Copy the settings that services need from there into this document.";
        }

        var activating = settings
            .Where(static one => one.Value.Length > 0 && MoreProfiles().IsMatch(one.SpringKey))
            .Select(static one => $"'{one.ListOrKey}'")
            .Distinct()
            .ToList();
        if (activating.Count > 0)
        {
            yield return $"Concord does not activate the further profiles in {string.Join(", ", activating)}. "
                + "A service has one environment here, so it will not get their settings. "
                + "Copy their settings into the profiles that need them before you publish.";
        }
    }

    /// <summary>
    /// For Spring, maxSize in a profile replaces max-size of the defaults. Here they are two keys. The server names
    /// keys that differ only in their dots.
    /// </summary>
    public static IEnumerable<string> RelaxedSpellings(ImportPart part, IEnumerable<ImportPart> all)
    {
        if (!part.Target.IsOfEnvironment || part.Target.IsForAllEnvironments || !IsOfSpring(part))
        {
            return [];
        }

        var path = part.Target.Path;
        var own = FileSettings.Of(part.Document).ToLookup(static one => one.SpringKey, static one => one.Key);
        return all.Where(lower => lower.Target.IsForAllEnvironments && IsOfSpring(lower))
            .Where(lower => (lower.Target.Path.Application, lower.Target.Path.Name) == (path.Application, path.Name))
            .SelectMany(lower =>
                FileSettings
                    .Of(lower.Document)
                    .Where(one => own.Contains(one.SpringKey) && !own[one.SpringKey].Any(key => IsAlike(key, one.Key)))
                    .DistinctBy(static one => one.ListOrKey)
                    .Select(one => OtherSpelling(own[one.SpringKey].First(), one.Key, lower))
            );

        static bool IsOfSpring(ImportPart one) =>
            one.Document.Format is DocumentFormat.Yaml or DocumentFormat.Properties;

        // A list replaces the lower one as a whole, so the spellings inside its elements do not matter.
        static bool IsAlike(string a, string b) =>
            a.Split('[')[0]
                .Replace('.', ':')
                .Equals(b.Split('[')[0].Replace('.', ':'), StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>
    /// Spring takes the later document of a file, even if the earlier one is for a profile. Here an environment always
    /// wins over the defaults.
    /// </summary>
    /// <param name="later">The parts that follow <paramref name="part"/> in its file.</param>
    public static IEnumerable<string> LaterDefaults(ImportPart part, IEnumerable<ImportPart> later)
    {
        // The entries of a ConfigMap are separate files, so their order means nothing.
        if (part.IsOfConfigMap || part.Target.IsForAllEnvironments)
        {
            return [];
        }

        var defaults = Values(
            later.Where(static one => one is { IsOfConfigMap: false, Target.IsForAllEnvironments: true })
        );
        return Values([part])
            .Where(key => Differs(key, defaults))
            .Select(static key =>
                $"Services will get '{key.First().ListOrKey}' of this document. Spring Boot 2.4 and later take the "
                + "other value, because the document without a profile comes later in the file. "
                + "To keep that value, remove the key here."
            );
    }

    /// <summary>The settings by Spring's keys. A list is replaced as a whole, so it counts as one key.</summary>
    private static ILookup<string, FileSetting> Values(IEnumerable<ImportPart> parts) =>
        parts
            .SelectMany(static part => FileSettings.Of(part.Document))
            .ToLookup(static one => new FileSetting(one.ListOrKey, "").SpringKey.TrimEnd('.'));

    /// <summary>True if the other settings have the key too, with another value.</summary>
    private static bool Differs(IGrouping<string, FileSetting> key, ILookup<string, FileSetting> others)
    {
        return others.Contains(key.Key) && !key.Select(Comparable).SequenceEqual(others[key.Key].Select(Comparable));

        static (string, string) Comparable(FileSetting setting) => (setting.SpringKey, setting.Value);
    }

    private static string OtherSpelling(string key, string lowerKey, ImportPart lower) =>
        $"'{key}' does not replace '{lowerKey}' of {lower.File}, as it does in Spring. "
        + "Services will get both keys. Write the key in the same way in both files.";

    private static void RefuseOtherConditions(string label, List<FileSetting> settings)
    {
        foreach (var setting in settings)
        {
            var key = setting.SpringKey;
            if (key.StartsWith("spring.config.activate.", StringComparison.Ordinal) && !OnProfile().IsMatch(key))
            {
                throw new CommandException(
                    ExitCode.Usage,
                    $"{label} applies only under the condition '{setting.Key}', which does not name an environment.",
                    PutItYourself
                );
            }
        }
    }

    /// <summary>The short form is that of Spring Boot before 2.4.</summary>
    [GeneratedRegex(
        @"\Aspring\.(?:config\.activate\.onprofile|profiles)(?:\[\d+\]|\.\d+)?\z",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex OnProfile();

    [GeneratedRegex(@"\Aspring\.profiles\.(?:include|group)\b", RegexOptions.CultureInvariant)]
    private static partial Regex MoreProfiles();

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9._-]*\z", RegexOptions.CultureInvariant)]
    private static partial Regex ProfileName();
}

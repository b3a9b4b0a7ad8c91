using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Model;

namespace Concord.Migration.Planning;

/// <summary>The operator's corrections to the keys that look like credentials.</summary>
/// <param name="secret">Keys or groups, with <c>*</c> for any text.</param>
/// <param name="plain">The same for keys that only look like credentials. A secret key wins.</param>
public sealed partial class SecretChoice(IReadOnlyList<string> secret, IReadOnlyList<string> plain)
{
    /// <summary>Marks the named keys in each document.</summary>
    /// <exception cref="MigrationException">A secret key is misspelt, so it would stay in clear.</exception>
    public MigrationPlan Apply(MigrationPlan plan)
    {
        var named = (
            from planned in plan.Documents
            from setting in secret.Count > 0 ? SettingsOf(planned) : []
            from pattern in secret
            where
                Includes([pattern], setting.Key)
                || (planned.Document.Format == ConfigFormat.Text && Mentions(setting.Value.Text, pattern))
            select (planned.Path, setting.Key, Pattern: pattern)
        ).ToList();
        if (secret.Except(named.Select(static one => one.Pattern)).FirstOrDefault() is { } unknown)
        {
            throw new MigrationException($"The export has no value with the key '{unknown}'.", "Check --secret-key.");
        }

        var keys = named.ToLookup(static one => one.Path, static one => one.Key);
        var documents = plan.Documents.Select(Marked).ToList();
        return plan with
        {
            Documents = documents,
            Differences = [.. plan.Differences, .. documents.SelectMany(Numbers)],
        };

        PlannedDocument Marked(PlannedDocument planned)
        {
            List<string> secrets = [.. planned.Secrets.Union(keys[planned.Path], KeyText.Identity)];
            return planned with
            {
                Secrets = secrets,
                Credentials =
                [
                    .. planned.Credentials.Except(secrets, KeyText.Identity).Where(key => !Includes(plain, key)),
                ],
            };
        }
    }

    /// <summary>Finds the differences about a secret of the plan. The old server may have another value.</summary>
    /// <param name="storedSecrets">The keys that are secrets in Concord already.</param>
    public Func<Difference, bool> ConcernsSecret(
        MigrationPlan plan,
        Func<ConfigPath, IEnumerable<string>> storedSecrets
    )
    {
        var marked = (
            from planned in plan.Documents
            let own = planned.Secrets.Concat(planned.Credentials).Concat(storedSecrets(planned.Path)).ToList()
            where own.Count > 0
            from setting in SettingsOf(planned).IntersectBy(own, static one => one.Key, KeyText.Identity)
            select setting
        ).ToList();
        var keys = marked
            .Select(static one => one.Key)
            .Concat(plan.Documents.SelectMany(planned => storedSecrets(planned.Path)))
            .Select(Spelled)
            .ToHashSet(KeyText.Identity);
        return difference =>
            keys.Contains(Spelled(difference.Key))
            || Includes(secret, difference.Key)
            || IsIn(difference.Before)
            || IsIn(difference.After);

        bool IsIn(string? value) =>
            value is not null
            && marked.Exists(one =>
                one.Value.Text == value
                || (
                    one.Value.Text.Contains('\n', StringComparison.Ordinal)
                    && one.Value.Text.Contains(value, StringComparison.Ordinal)
                )
            );
    }

    private static IEnumerable<FlatSetting> SettingsOf(PlannedDocument planned) =>
        planned.Path.IsImports || planned.Path.Application == NameList.Application
            ? []
            : FlatSettings.Of(planned.Document.Parse(planned.Path.Name)).Where(static one => one.Value.Text.Length > 0);

    /// <summary>A secret is a string, so a typed client would fail on a wrong guess such as max_token: 4096.</summary>
    private static IEnumerable<Difference> Numbers(PlannedDocument planned) =>
        planned.Credentials.Where(static key => !Password().IsMatch(key)).ToList() is [_, ..] doubtful
            ? SettingsOf(planned)
                .Where(one => one.Value.Kind == ScalarKind.Number && doubtful.Contains(one.Key, KeyText.Identity))
                .Select(one => new Difference(
                    planned.Path.Text,
                    one.Key,
                    null,
                    null,
                    "This number looks like a password, and would become a string. "
                        + "Decide with --plain-key or --secret-key."
                ))
            : [];

    /// <summary>The keys within a text are unknown, so it is enough that the text has each part of the key.</summary>
    private static bool Mentions(string text, string pattern) =>
        Spelled(pattern)
            .Split([':', '*', '?', ' '])
            .Where(static piece => piece.Any(char.IsAsciiLetter))
            .All(piece => text.Contains(piece, StringComparison.OrdinalIgnoreCase));

    [GeneratedRegex(@"(?:passw(?:or)?d|pwd)\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Password();

    private static bool Includes(IReadOnlyList<string> patterns, string key) =>
        patterns.Any(pattern => FileSystemName.MatchesSimpleExpression($"{Spelled(pattern)}:*", $"{Spelled(key)}:"));

    /// <summary>The old systems separate the parts of a key in different ways.</summary>
    private static string Spelled(string key) =>
        string.Join(':', key.Split(['.', ':', '/', '[', ']'], StringSplitOptions.RemoveEmptyEntries));
}

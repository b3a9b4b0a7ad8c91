using System.IO.Enumeration;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Migration.Model;

namespace Concord.Migration.Planning;

/// <summary>The operator's corrections to the keys that look like credentials.</summary>
/// <param name="secret">Keys or groups, with <c>*</c> for any text.</param>
/// <param name="plain">The same for keys that only look like credentials. A secret key wins.</param>
public sealed class SecretChoice(IReadOnlyList<string> secret, IReadOnlyList<string> plain)
{
    /// <summary>Marks the named keys in each document.</summary>
    /// <exception cref="MigrationException">A secret key is misspelt, so it would stay in clear.</exception>
    public MigrationPlan Apply(MigrationPlan plan)
    {
        var named = plan
            .Documents.SelectMany(
                planned => secret.Count > 0 ? SettingsOf(planned) : [],
                static (planned, one) => (planned.Path, Setting: one)
            )
            .Where(one => Includes(secret, one.Setting.Key))
            .ToList();
        if (secret.FirstOrDefault(key => !named.Exists(one => Includes([key], one.Setting.Key))) is { } unknown)
        {
            throw new MigrationException($"The export has no value with the key '{unknown}'.", "Check --secret-key.");
        }

        var keys = named.ToLookup(static one => one.Path, static one => one.Setting.Key);
        var values = named.ToLookup(static one => one.Path.Application, static one => one.Setting.Value.Text);
        return plan with { Documents = [.. plan.Documents.Select(Marked)] };

        PlannedDocument Marked(PlannedDocument planned)
        {
            // A file whose keys Concord cannot read is kept as a text, beside a copy of its values.
            var (path, document) = (planned.Path, planned.Document);
            var hasOne =
                document.Format == ConfigFormat.Text
                && values[path.Application].Any(value => document.Content.Contains(value, StringComparison.Ordinal));
            List<string> secrets = [.. planned.Secrets.Union(hasOne ? [path.Name] : keys[path], KeyText.Identity)];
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
    public Func<Difference, bool> ConcernsSecret(MigrationPlan plan)
    {
        var marked = plan
            .Documents.Where(static one => one.Secrets.Count + one.Credentials.Count > 0)
            .SelectMany(static planned =>
                SettingsOf(planned)
                    .IntersectBy(planned.Secrets.Concat(planned.Credentials), static one => one.Key, KeyText.Identity)
            )
            .ToList();
        var keys = marked.Select(static one => Spelled(one.Key)).ToHashSet(KeyText.Identity);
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

    private static bool Includes(IReadOnlyList<string> patterns, string key) =>
        patterns.Any(pattern => FileSystemName.MatchesSimpleExpression($"{Spelled(pattern)}:*", $"{Spelled(key)}:"));

    /// <summary>The old systems separate the parts of a key in different ways.</summary>
    private static string Spelled(string key) =>
        string.Join(':', key.Split(['.', ':', '/', '[', ']'], StringSplitOptions.RemoveEmptyEntries));
}

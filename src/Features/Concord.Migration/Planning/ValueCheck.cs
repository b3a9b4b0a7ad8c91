using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Migration.Model;

namespace Concord.Migration.Planning;

/// <summary>Compares a service's old values with those that Concord reads from the final documents.</summary>
internal static partial class ValueCheck
{
    public const string Hidden = "(secret)";

    public static bool IsSensitive(Setting setting) =>
        setting is { HasText: true, Caveat: null }
        && (
            setting.IsSecret
            || Credentials.LooksLikeOne(setting.Key, PlaceholderWithDefault().Replace(setting.Text, "$1"))
        );

    public static string? Shown(Setting? setting) =>
        setting is not null && IsSensitive(setting) ? Hidden : setting?.Text;

    public static bool IsIn(Setting setting, Dictionary<string, Setting> actual) =>
        actual.GetValueOrDefault(setting.Key)?.Text == setting.Text;

    public static IEnumerable<Difference> Differences(SourceView view, List<Setting> expected, TargetState state)
    {
        var (path, actual) = (view.Path.Text, state.Effective(view.Path));
        var byKey = expected.ToLookup(static one => one.Key, KeyText.Identity);
        var hasSecrets = view.Stack.Any(static document => document.Settings.Any(static one => one.IsSecret));
        foreach (var setting in expected)
        {
            if (setting.Caveat is { } caveat && view.Own.Any(own => own.Settings.Any(one => IsSame(one, setting))))
            {
                yield return new(path, setting.Key, null, setting.Text, caveat);
            }
            else if (!IsIn(setting, actual))
            {
                var reason =
                    byKey[setting.Key].Count() > 1
                        ? "Keys that differ only in case are one key in Concord."
                        : "Another layer in Concord decides this key.";
                yield return new(
                    path,
                    setting.Key,
                    Shown(setting),
                    Shown(actual.GetValueOrDefault(setting.Key)),
                    reason
                )
                {
                    OnlyOwnClients = true,
                };
            }
        }

        var forOthers = state.ImportedForOthers(view.Path);
        foreach (
            var (key, added) in actual.Where(one =>
                one.Value.HasText && !byKey.Contains(one.Key) && !forOthers.ContainsKey(one.Key)
            )
        )
        {
            yield return new(path, key, null, Shown(added), "The service inherits this key in Concord.")
            {
                OnlyOwnClients = true,
            };
        }

        string? Shown(Setting? one) => one is not null && hasSecrets ? Hidden : ValueCheck.Shown(one);
    }

    /// <summary>A variable takes the letter case of the key that it overrides.</summary>
    private static bool IsSame(Setting one, Setting other) =>
        one.Text == other.Text && KeyText.Identity.Equals(one.Key, other.Key);

    [GeneratedRegex(@"\$\{[\w.-]+:([^{}]+)\}")]
    private static partial Regex PlaceholderWithDefault();
}

using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Resolution;

/// <summary>
/// The part of a view that is asked for. A view may have thousands of settings, and for each the history must be read.
/// </summary>
/// <param name="Contains">Words that must all be in the key or the value. Case is ignored.</param>
/// <param name="Limit">The maximum number of settings. 0 means all.</param>
public readonly record struct SettingsPage(string Contains, int Skip, int Limit)
{
    public static SettingsPage All => new("", 0, 0);

    /// <exception cref="ConfigException">A number is negative, or there are too many words. Each word is searched in
    /// every setting.</exception>
    public static SettingsPage From(string contains, int skip, int limit)
    {
        if (skip < 0 || limit < 0)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.InvalidRequest,
                    $"{Math.Min(skip, limit)} is not a number of keys.",
                    skip < 0 ? "skip" : "limit",
                    "Give 0 or more."
                )
            );
        }

        return
            contains.Length <= ConfigLimits.KeyCharacters
            && contains.Count(static one => one == ' ') < ConfigLimits.SearchWords
            ? new(contains, skip, limit)
            : throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.TooLarge,
                    "The text to search is too long.",
                    "contains",
                    $"Give at most {ConfigLimits.SearchWords} words with {ConfigLimits.KeyCharacters} characters."
                )
            );
    }

    public bool Includes(ResolvedSetting setting, Action checkpoint)
    {
        foreach (var word in Contains.AsSpan().Split(' '))
        {
            // A long word that nearly matches everywhere takes seconds in a large view.
            checkpoint();
            if (
                !KeySearch.Matches(setting.Key, Contains.AsSpan()[word])
                && !setting.Value.AsSpan().Contains(Contains.AsSpan()[word], StringComparison.OrdinalIgnoreCase)
            )
            {
                return false;
            }
        }

        return true;
    }

    public List<ResolvedSetting> Of(List<ResolvedSetting> found) =>
        Limit == 0 && Skip == 0 ? found : found.Skip(Skip).Take(Limit == 0 ? int.MaxValue : Limit).ToList();
}

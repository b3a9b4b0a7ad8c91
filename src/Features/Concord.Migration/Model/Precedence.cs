using Concord.Documents.Formats;

namespace Concord.Migration.Model;

/// <summary>
/// Computes a service's settings by the rules of the old system. It shares no code with Concord's merge of layers,
/// because the two results are compared.
/// </summary>
internal static class Precedence
{
    /// <param name="stack">Lowest first.</param>
    public static List<Setting> Resolve(IEnumerable<SourceDocument> stack)
    {
        List<Setting> settings = [];
        foreach (var document in stack)
        {
            var upper = document.Settings.ToLookup(one => UnitOf(one, document.Rule), KeyText.Identity);
            var kept = settings.Where(one => !upper.Contains(UnitOf(one, document.Rule)));
            settings = [.. document.Rule == OverrideRule.Spring ? Respelled(kept, upper) : kept, .. document.Settings];
        }

        // A group whose settings are all commented out is null. It hides nothing in these systems.
        var groups = settings.SelectMany(static one => one.Groups()).ToHashSet(KeyText.Identity);
        return settings.FindAll(one => one.HasText || !groups.Contains(one.Key));
    }

    /// <summary>The same text for all spellings that Spring binds to one property.</summary>
    public static string Relaxed(string key) =>
        key.Replace("-", "", StringComparison.Ordinal).Replace("_", "", StringComparison.Ordinal).ToLowerInvariant();

    private static string UnitOf(Setting setting, OverrideRule rule) =>
        rule switch
        {
            OverrideRule.Spring => setting.ListOrKey,
            OverrideRule.ByGroup => setting.Parts[0].Name,
            _ => setting.Key,
        };

    /// <summary>Code can ask for either spelling of a key, so both stay, with the value that wins.</summary>
    private static IEnumerable<Setting> Respelled(IEnumerable<Setting> lower, ILookup<string, Setting> upper)
    {
        var winners = upper.ToLookup(static unit => Relaxed(unit.Key));
        return lower
            .GroupBy(static one => one.ListOrKey)
            .SelectMany(unit => winners[Relaxed(unit.Key)].FirstOrDefault()?.Select(one => As(unit, one)) ?? unit);

        static Setting As(IGrouping<string, Setting> unit, Setting winner)
        {
            var count = KeyText.Parts(unit.Key);
            return winner with { Parts = [.. unit.First().Parts.Take(count), .. winner.Parts.Skip(count)] };
        }
    }
}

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
        var isSpring = false;
        foreach (var document in stack)
        {
            var upper = document.Settings.ToLookup(one => UnitOf(one, document.Rule), KeyText.Identity);
            var kept = settings.Where(one => !upper.Contains(UnitOf(one, document.Rule)));
            kept = document.Rule switch
            {
                OverrideRule.Spring => Respelled(kept, upper),
                OverrideRule.Variables when isSpring => Overridden(kept, document.Settings),
                _ => kept,
            };
            var own =
                document.Rule == OverrideRule.Variables ? SpelledAs(settings, document.Settings) : document.Settings;
            settings = [.. kept, .. own];
            isSpring |= document.Rule == OverrideRule.Spring;
        }

        // A group whose settings are all commented out is null. It hides nothing in these systems.
        var groups = settings.SelectMany(static one => one.Groups()).ToHashSet(KeyText.Identity);
        return settings.FindAll(one => one.HasText || !groups.Contains(one.Key));
    }

    private static string UnitOf(Setting setting, OverrideRule rule) =>
        rule switch
        {
            OverrideRule.Spring => setting.ListOrKey,
            OverrideRule.ByGroup => setting.Parts[0].Name,
            _ => setting.Key,
        };

    /// <summary>Variables are written in capitals. Typed clients must still find the names of the files.</summary>
    private static IEnumerable<Setting> SpelledAs(List<Setting> lower, IEnumerable<Setting> variables)
    {
        var tree = new ConfigNode("");
        lower.ForEach(one => _ = one.Parts.Aggregate(tree, static (node, part) => node.Child(part.Name)));
        return variables.Select(one => one with { Parts = [.. one.Parts.Select((_, at) => Spelled(one.Parts, at))] });

        KeyPart Spelled(IReadOnlyList<KeyPart> parts, int at) =>
            parts[at] with
            {
                Name = tree.At(parts.Take(at + 1).Select(static part => part.Name))?.Name ?? parts[at].Name,
            };
    }

    /// <summary>For Spring, the variable <c>SPRING_DATASOURCE_URL</c> is the key spring.datasource.url.</summary>
    private static IEnumerable<Setting> Overridden(IEnumerable<Setting> lower, IEnumerable<Setting> variables)
    {
        var byName = variables.ToLookup(NameOf);
        return lower.Select(one =>
            byName[NameOf(one)].LastOrDefault() is { } variable ? variable with { Parts = one.Parts } : one
        );

        static string NameOf(Setting setting) =>
            string.Concat(setting.Key.Where(char.IsLetterOrDigit)).ToUpperInvariant();
    }

    /// <summary>Code can ask for either spelling of a key, so both stay, with the value that wins.</summary>
    private static IEnumerable<Setting> Respelled(IEnumerable<Setting> lower, ILookup<string, Setting> upper)
    {
        var winners = upper.ToLookup(static unit => SpringKeys.Relaxed(unit.Key));
        return lower
            .GroupBy(static one => one.ListOrKey)
            .SelectMany(unit =>
                winners[SpringKeys.Relaxed(unit.Key)].FirstOrDefault()?.Select(one => As(unit, one)) ?? unit
            );

        static Setting As(IGrouping<string, Setting> unit, Setting winner)
        {
            var count = KeyText.Parts(unit.Key);
            return winner with { Parts = [.. unit.First().Parts.Take(count), .. winner.Parts.Skip(count)] };
        }
    }
}

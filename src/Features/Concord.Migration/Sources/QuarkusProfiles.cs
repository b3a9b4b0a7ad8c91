using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Migration.Model;

namespace Concord.Migration.Sources;

/// <summary>Quarkus writes profiles before a key: <c>%prod.db.host</c> or <c>%dev,test.db.host</c>.</summary>
internal static partial class QuarkusProfiles
{
    /// <summary>The layer without these keys, and above it one layer for each list of profiles.</summary>
    public static IEnumerable<Layer> Split(SourceSet set, Layer layer)
    {
        var document = layer.Document;
        if (document.Original is not { Format: ConfigFormat.Yaml or ConfigFormat.Properties } original)
        {
            return [layer];
        }

        if (document.Settings.FirstOrDefault(static one => ParentKey().IsMatch(one.Key)) is { } parent)
        {
            set.NoteDifference(document.Origin, $"Concord does not follow '{parent.Key}'. Copy the parent's settings.");
        }

        var byProfiles = document.Settings.ToLookup(ProfilesOf);

        // Quarkus prefers the key that names the fewest profiles.
        var parts = byProfiles
            .Where(static one => one.Key.Length > 0)
            .OrderByDescending(static one => one.Key.Count(','));
        return [layer with { Document = document with { Settings = [.. byProfiles[""]] } }, .. parts.Select(LayerOf)];

        Layer LayerOf(IGrouping<string, Setting> part)
        {
            var origin = $"{document.Origin} (%{part.Key})";
            var settings = part.Select(static one => one with { Parts = [.. one.Parts.Skip(1)] });
            return new(
                layer.Application,
                layer.Profile,
                new(origin, [.. settings]) { Original = original with { Content = "" } }
            )
            {
                Condition = new(origin, layer.Condition is { } outer ? $"({outer.Text}) & ({part.Key})" : part.Key),
                IsInactive = layer.IsInactive,
                IsExtract = true,
            };
        }
    }

    /// <summary>Empty for a key without profiles.</summary>
    private static string ProfilesOf(Setting setting) =>
        setting.Parts is [var first, _, ..] ? Prefix().Match(first.Name).Groups[1].Value : "";

    [GeneratedRegex(@"\A%([\w-]+(?:,[\w-]+)*)\z")]
    private static partial Regex Prefix();

    [GeneratedRegex(@"\A(?:%[^:]+:)?quarkus:config:profile:parent\z")]
    private static partial Regex ParentKey();
}

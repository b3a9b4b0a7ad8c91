using System.Numerics;
using System.Text;
using Concord.Documents.Foreign;
using Concord.Shared.Conventions;
using Concord.Shared.Routing;

namespace Concord.Documents.Model;

/// <summary>
/// Maps the names of other systems to Concord's. A migration stores settings under these names, and the compatible APIs
/// look for them there.
/// </summary>
public static class ForeignNames
{
    /// <summary>The application for the settings that all services read.</summary>
    public const string Shared = "shared";

    private const int HashCharacters = 9;

    public static string Fold(string name) => Ascii.IsValid(name) ? ReplaceCharacters(name) : WithHash(name);

    /// <summary>Also shortens a name that is too long for an application.</summary>
    public static string Fit(string name) =>
        Fold(name) is { Length: <= ConfigLimits.ApplicationCharacters } folded ? folded : WithHash(name);

    /// <summary>Avoids the names that Concord reserves for traffic rules and foreign names.</summary>
    public static string Application(string name) =>
        Fit(name) is var folded && (TrafficDocuments.IsJudged(folded) || folded == NameList.Application)
            ? $"{folded}-app"
            : folded;

    /// <summary>Avoids the names of the documents that Concord interprets.</summary>
    public static string Configuration(string name) =>
        Fold(name) is var folded && folded is ConfigNames.ImportsName or FlagDocuments.Name
            ? $"{folded}-settings"
            : folded;

    public static string Label(string value) =>
        Labels.IsValue(value) ? value
        : Fit(value) is { Length: > 0 } fitted ? fitted
        : WithHash(value);

    /// <summary>A hash keeps names apart that lose letters, such as Chinese or very long ones.</summary>
    /// <param name="hashed">Null if it is the name.</param>
    public static string WithHash(string name, string? hashed = null)
    {
        var start = string.Concat(ReplaceCharacters(name).Take(ConfigLimits.ApplicationCharacters - HashCharacters));
        var hash = (hashed ?? name).Aggregate(uint.MaxValue, static (sum, c) => BitOperations.Crc32C(sum, (ushort)c));
        return $"{start.TrimEnd('-')}-{hash:x8}".TrimStart('-');
    }

    private static string ReplaceCharacters(string name) =>
        ConfigNames.IsName(name)
            ? name
            : string.Concat(name.ToLowerInvariant().Select(static c => ConfigNames.IsNameCharacter(c) ? c : '-'))
                .TrimStart('-', '.', '_');
}

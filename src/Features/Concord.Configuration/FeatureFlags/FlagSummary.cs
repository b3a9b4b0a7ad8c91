using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Concord.Protocol.V1;

namespace Concord.Configuration.FeatureFlags;

/// <summary>A flag as people see and edit it.</summary>
public static class FlagSummary
{
    private const int NamesShown = 3;

    public static FlagInfo Of(Flag flag)
    {
        var info = new FlagInfo
        {
            Name = flag.Name,
            Enabled = flag.IsEnabled,
            Description = flag.Node.TextAt("description"),
            Owner = flag.Node.TextAt(FlagNodes.Owner),
            Percent = flag.Audience?.DefaultRolloutPercentage ?? 100,
            Users = { flag.Audience?.Users?.OfType<string>() ?? [] },
            ExcludedUsers = { flag.Audience?.Exclusion?.Users?.OfType<string>() ?? [] },
            Groups =
            {
                (flag.Audience?.Groups ?? []).Select(static one => new FlagInfo.Types.Group
                {
                    Name = one.Name ?? "",
                    Percent = one.RolloutPercentage,
                }),
            },
            Variants = { flag.Values.Select(one => Variant(flag, one.Key, one.Value ?? "")) },
            DefaultVariant = flag.Allocation.DefaultWhenDisabled ?? "",
            Problem = flag.Problem ?? "",
            Version = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{flag.Node.ToJson()}")))[..16],
        };
        info.Audience = flag.Problem is null ? Audience(flag, info) : "unknown";
        return info;
    }

    /// <summary>Whether all users get the flag, or none. Null if that depends on the user or the time.</summary>
    internal static bool? ResultForAll(Flag? flag) =>
        flag is not { IsEnabled: true }
            ? false
            : Of(flag) switch
            {
                { Audience: "nobody" } => false,
                { Audience: "everybody" } info when HasOneVariant(flag, info) => true,
                _ => null,
            };

    /// <summary>What differs, in words. One side is empty if the flag does not exist there.</summary>
    internal static (string Before, string After) Difference(Flag? before, Flag? after)
    {
        if (before is null || after is null)
        {
            return (before is null ? "" : State(Of(before)), after is null ? "" : State(Of(after)));
        }

        var (old, now) = (Of(before), Of(after));
        Func<FlagInfo, string>[] parts =
        [
            old.Enabled || now.Enabled ? State : static one => $"off, prepared for {one.Audience}",
            static one => Named("variants", string.Join(", ", one.Variants.Select(Share))),
            static one => Named("default variant", one.DefaultVariant),
            static one => Named("owner", one.Owner),
            static one => Named("description", one.Description),
        ];
        var changed = Array.FindAll(parts, part => part(old) != part(now));
        return (Words(old), Words(now));

        string Words(FlagInfo flag) => string.Join("; ", changed.Select(part => part(flag)));

        static string State(FlagInfo flag) => flag.Enabled ? $"on for {flag.Audience}" : "off";

        static string Share(FlagInfo.Types.Variant one) => $"{one.Name} {Percent(one.Percent)}";

        static string Named(string noun, string text) => text.Length == 0 ? $"no {noun}" : $"{noun}: {text}";
    }

    internal static string Percent(double percent) =>
        string.Create(CultureInfo.InvariantCulture, $"{percent:0.######} %");

    private static bool HasOneVariant(Flag flag, FlagInfo info) =>
        !flag.Allocation.User.Any()
        && !flag.Allocation.Group.Any()
        && info.Variants.All(static one => one.Percent is 0 or 100);

    /// <summary>A string loses its quotes, unless it would then be read as other JSON.</summary>
    private static FlagInfo.Types.Variant Variant(Flag flag, string name, string json) =>
        new()
        {
            Name = name,
            Value =
                json.StartsWith('"')
                && (string?)JsonNode.Parse(json) is { Length: > 0 } text
                && !text.Any(char.IsControl)
                && !FlagNodes.IsJson(text)
                    ? text
                    : json,
            Percent = Math.Round(
                flag.Allocation.Percentile.Where(one => one.Variant == name).Sum(static one => one.To - one.From),
                6
            ),
        };

    private static string Audience(Flag flag, FlagInfo info)
    {
        var groups = info.Groups.Select(static one =>
            one.Percent < 100 ? $"{one.Name} ({Percent(one.Percent)})" : one.Name
        );
        var included =
            info.Percent >= 100
                ? "everybody"
                : Join(
                    info.Percent > 0 ? $"{Percent(info.Percent)} of users" : "",
                    Some("user", info.Users),
                    Some("group", [.. groups])
                );
        var targeting = flag.Filters.Find(static one => one.IsFilter(FlagNodes.Targeting));
        var others = flag.Filters.Where(one => one != targeting).Select(static one => one.TextAt("name"));
        var restricts = targeting is null || flag.Node.Has("conditions:requirement_type", "All");
        return Join(
            included.Length > 0 ? included : "nobody",
            Some("not user", info.ExcludedUsers),
            Some("not group", flag.Audience?.Exclusion?.Groups ?? []),
            Some(restricts ? "limited by filter" : "also by filter", [.. others])
        );

        static string Join(params string[] parts) => string.Join("; ", parts.Where(static one => one.Length > 0));

        static string Some(string noun, IReadOnlyList<string> names) =>
            names.Count == 0
                ? ""
                : $"{noun}{(names.Count > 1 ? "s" : "")} {string.Join(", ", names.Take(NamesShown))}"
                    + (names.Count > NamesShown ? $" and {names.Count - NamesShown} more" : "");
    }
}

using Microsoft.FeatureManagement.FeatureFilters;

namespace Concord.Configuration.FeatureFlags;

/// <summary>Names the rule behind a result of the library, which gives no reasons. It decides nothing.</summary>
internal static class FlagExplanation
{
    public static (FlagReason Reason, string Text) Of(Flag flag, TargetingContext user, bool isOn, string? variant)
    {
        var (reason, text) = OfConditions(flag, user, isOn);
        var definition = flag.Node.At("variants").Elements().Find(one => one.TextAt("name") == variant);
        var overrides = definition.Has("status_override", isOn ? "Enabled" : "Disabled");
        if (flag.Filters.Count > (flag.Audience is null ? 0 : 1) && flag.IsEnabled && !overrides)
        {
            var which = flag.Node.Has("conditions:requirement_type", "All") ? "all" : "one";
            var names = string.Join(", ", flag.Filters.Select(static one => one.TextAt("name")));
            text = $"{text} The flag needs {which} of {names}, which {(isOn ? "holds" : "fails")} now.".TrimStart();
        }

        if (variant is null)
        {
            return (reason, text);
        }

        var (chosenBy, how) =
            flag.IsEnabled && (isOn || overrides) ? OfAllocation(flag, user, variant) : (null, "is the default");
        var effect = overrides && flag.IsEnabled ? $", and turns the flag {(isOn ? "on" : "off")}" : "";
        return (
            reason == FlagReason.Split ? reason : chosenBy ?? reason,
            $"{text} The variant {variant} {how}{effect}.".TrimStart()
        );
    }

    private static (FlagReason, string) OfConditions(Flag flag, TargetingContext user, bool isOn)
    {
        if (!flag.IsEnabled)
        {
            return (FlagReason.Disabled, "The flag is off.");
        }

        if (flag.Audience is not { } audience)
        {
            return flag.Filters.Count == 0
                ? (FlagReason.Static, "The flag is on for everybody.")
                : (FlagReason.TargetingMatch, "");
        }

        // Each question to the library costs a hash.
        if (
            audience.Exclusion is { } exclusion
            && !flag.Includes(new() { Exclusion = exclusion, DefaultRolloutPercentage = 100 }, user)
        )
        {
            return (FlagReason.TargetingMatch, "The user is excluded.");
        }

        if (audience.Users?.Contains(user.UserId) == true)
        {
            return (FlagReason.TargetingMatch, "The user is listed.");
        }

        var groups = audience.Groups?.FindAll(one => user.Groups.Contains(one.Name)) ?? [];
        if (groups.Find(one => flag.Includes(new() { Groups = [one] }, user)) is { } group)
        {
            return group.RolloutPercentage >= 100
                ? (FlagReason.TargetingMatch, $"The user is in the group {group.Name}.")
                : (FlagReason.Split, $"The user is within the {Share(group)}.");
        }

        var percent = audience.DefaultRolloutPercentage;
        string[] others = percent > 0 ? [$"{FlagSummary.Percent(percent)} of all users"] : [];
        var decidesAlone = flag is { Filters.Count: 1, Values.Count: 0 };
        return percent >= 100 ? (FlagReason.Static, "The flag is on for 100 % of users.")
            : (decidesAlone ? isOn : flag.Includes(audience, user))
                ? (FlagReason.Split, $"The user is within the {others[0]}.")
            : groups.Count + others.Length == 0
                ? (FlagReason.Static, "Neither the user nor a group of theirs is listed.")
            : (
                FlagReason.Split,
                $"The user is outside the {string.Join(" and the ", groups.Select(Share).Concat(others))}."
            );

        static string Share(GroupRollout one) =>
            $"{FlagSummary.Percent(one.RolloutPercentage)} of the group {one.Name}";
    }

    private static (FlagReason?, string) OfAllocation(Flag flag, TargetingContext user, string variant) =>
        flag.Allocation.User.Any(one => one.Variant == variant && one.Users?.Contains(user.UserId) == true)
            ? (FlagReason.TargetingMatch, "is allocated to the user")
        : flag.Allocation.Group.Any(one => one.Variant == variant && one.Groups?.Intersect(user.Groups).Any() == true)
            ? (FlagReason.TargetingMatch, "is allocated to a group of the user")
        : flag.Allocation.Percentile.Any(static one => one.To - one.From is > 0 and < 100)
            ? (FlagReason.Split, "follows from the user's percentile")
        : (null, "is the default");
}

using Concord.Configuration.Model;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using static Concord.Configuration.FeatureFlags.FlagNodes;

namespace Concord.Configuration.FeatureFlags;

/// <summary>Translates a change into the parts of Microsoft's schema that have to be written. Pure.</summary>
/// <param name="present">A copy of the flag with all layers merged, because a list replaces the inherited one.</param>
/// <param name="fields">The fields of <paramref name="wanted"/> that count.</param>
internal sealed class FlagEdit(ConfigNode? present, FlagInfo wanted, IList<string> fields)
{
    private static readonly string[] AudienceFields = ["percent", "users", "groups", "excluded_users"];
    private static readonly string[] AllFields =
    [
        "enabled",
        "description",
        "owner",
        "variants",
        "default_variant",
        .. AudienceFields,
    ];

    /// <summary>The name of each node is its key within the flag.</summary>
    public IEnumerable<ConfigNode> Writes()
    {
        if (fields.Except(AllFields).FirstOrDefault() is { } unknown)
        {
            throw Refusal.Invalid(
                $"A flag has no field '{ConfigNames.Shorten(unknown)}'.",
                "fields",
                $"Use {string.Join(", ", AllFields)}."
            );
        }

        return
        [
            .. Basics(),
            .. fields.Intersect(AudienceFields).Any() ? Conditions() : [],
            .. fields.Contains("variants") ? Variants() : [],
            .. Defaults(),
        ];
    }

    private IEnumerable<ConfigNode> Basics()
    {
        if (present is null)
        {
            yield return Text("id", wanted.Name);
        }

        if (present is null || fields.Contains("enabled"))
        {
            yield return Scalar(
                "enabled",
                wanted.Enabled && fields.Contains("enabled") ? "true" : "false",
                ScalarKind.Boolean
            );
        }

        if (fields.Contains("description"))
        {
            yield return Text("description", wanted.Description);
        }

        if (fields.Contains("owner"))
        {
            yield return Text(Owner, wanted.Owner);
        }
    }

    private IEnumerable<ConfigNode> Conditions()
    {
        var filters = present.At(Filters).Elements();
        var targeting = filters.Find(static one => one.IsFilter(Targeting));
        var audience = Audience(targeting.At("parameters:Audience"));
        if (targeting is null)
        {
            if (filters.Count > 0 && !present.Has("conditions:requirement_type", "All"))
            {
                yield return filters.Count == 1
                    ? Text("conditions:requirement_type", "All")
                    : throw Refusal.Invalid(
                        "Each of several filters turns this flag on, so an audience cannot limit it.",
                        "flag",
                        "Edit its conditions in the document."
                    );
            }

            filters.Add(targeting = Group("", Text("name", Targeting)));
        }

        targeting.Replace(Group("parameters", audience));

        // A targeting filter fails without a user, even at 100 %. Background work has none.
        var isForAll =
            filters.Count == 1 && audience.Children.Count == 1 && audience.Has("DefaultRolloutPercentage", "100");
        yield return List(Filters, isForAll ? [] : filters);
    }

    private ConfigNode Audience(ConfigNode? before)
    {
        var audience = Group("Audience", before?.Children ?? []);
        if (fields.Contains("users"))
        {
            audience.Replace(Users(wanted.Users));
        }

        if (fields.Contains("groups"))
        {
            RequireNames([.. wanted.Groups.Select(static one => one.Name)], "flag.groups");
            audience.Replace(
                List(
                    "Groups",
                    wanted.Groups.Select(static one =>
                        Group(
                            "",
                            Text("Name", one.Name),
                            Number("RolloutPercentage", Percent(one.Percent, "flag.groups"))
                        )
                    )
                )
            );
        }

        // The first users or groups limit a flag to them. An empty list must not give a new flag to everybody.
        if (fields.Contains("percent") || before is null)
        {
            var implied = audience.Children.Any(list => present is null || HasContent(list)) ? 0 : 100;
            audience.Replace(
                Number(
                    "DefaultRolloutPercentage",
                    fields.Contains("percent") ? Percent(wanted.Percent, "flag.percent") : implied
                )
            );
        }

        if (fields.Contains("excluded_users"))
        {
            audience.Replace(
                Group("Exclusion", [.. before.At("Exclusion")?.Children ?? [], Users(wanted.ExcludedUsers)])
            );
        }

        // The library refuses an audience without any member.
        return Group(
            "Audience",
            audience.Children.Where(HasContent).DefaultIfEmpty(Number("DefaultRolloutPercentage", 0))
        );

        static ConfigNode Users(IEnumerable<string> names) =>
            List("Users", names.Distinct().Select(static name => Text("", name)));

        static bool HasContent(ConfigNode node) => node.Value is { Text.Length: > 0 } || node.Children.Any(HasContent);
    }

    private ConfigNode[] Variants()
    {
        RequireNames([.. wanted.Variants.Select(static one => one.Name)], "flag.variants");
        var before = present.At("variants").Elements();
        var (variants, ranges, end) = (new List<ConfigNode>(), new List<ConfigNode>(), 0m);
        foreach (var one in wanted.Variants)
        {
            var variant = before.Find(old => old.TextAt("name") == one.Name)
                ?? Group("", Text("name", one.Name), Value(one.Name));
            if (one.Value.Length > 0)
            {
                variant.Replace(Value(one.Value));
            }

            variants.Add(variant);
            if (Percent(one.Percent, "flag.variants") is > 0 and var share)
            {
                ranges.Add(Group("", Text("variant", one.Name), Number("from", end), Number("to", end += share)));
            }
        }

        return end <= 100
            ? [List("variants", variants), List("allocation:percentile", ranges)]
            : throw Refusal.Invalid(
                $"The shares of the variants add up to {FlagSummary.Percent((double)end)}.",
                "flag.variants",
                "Give them at most 100 % together."
            );
    }

    /// <summary>Every user gets some variant, so that the value of a flag always has the same type.</summary>
    private IEnumerable<ConfigNode> Defaults()
    {
        var isGiven = fields.Contains("default_variant") && wanted.DefaultVariant.Length > 0;
        foreach (var key in (string[])["allocation:default_when_enabled", "allocation:default_when_disabled"])
        {
            if (isGiven || (fields.Contains("variants") && wanted.Variants.All(one => one.Name != present.TextAt(key))))
            {
                yield return Text(key, isGiven ? wanted.DefaultVariant : wanted.Variants.FirstOrDefault()?.Name ?? "");
            }
        }
    }

    private static ConfigNode Value(string text) =>
        IsJson(text)
            ? new ConfigDocument(ConfigFormat.Json, $$"""{"configuration_value": {{text}} }""")
            {
                KeepsReferences = true,
            }
                .Parse("value")
                .Children.Single()
            : Text("configuration_value", text);

    private static decimal Percent(double percent, string field) =>
        percent is >= 0 and <= 100
            ? (decimal)percent
            : throw Refusal.Invalid($"{FlagSummary.Percent(percent)} is not a share.", field, "Use 0 to 100.");

    private static void RequireNames(List<string> names, string field)
    {
        if (names.Contains("") || names.Distinct().Count() < names.Count)
        {
            throw Refusal.Invalid("A name is missing or given twice.", field, "Name each group and variant once.");
        }
    }
}

using System.Text.Json;
using System.Text.Json.Nodes;
using Concord.Documents.Formats;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Migration.Sources;

/// <summary>Turns Azure's feature flags into the configuration 'flags', which has Microsoft's schema too.</summary>
internal static class AzureFlags
{
    public static bool IsSection(string name) => SpringKeys.Relaxed(name) == "featuremanagement";

    /// <summary>The flags of a settings file, in Microsoft's schema or in the older one of .NET.</summary>
    public static IEnumerable<Layer> InSections(string origin, string? label, JsonElement top) =>
        top.Members()
            .Where(static section => IsSection(section.Name))
            .SelectMany(static section => section.Value.Members())
            .SelectMany(one =>
                one.Name == "feature_flags"
                    ? one.Value.Items().Select(flag => Of(origin, label, "", flag))
                    : [Of(origin, label, one.Name, Converted(one.Value))]
            );

    public static Layer Of(string origin, string? label, string name, JsonElement flag)
    {
        name = flag.Text("id") ?? name;
        var settings = flag.Flatten(ForeignKeys.DotNet(name), ForeignKeys.DotNet)
            .Where(static one => one.Kind != ScalarKind.Null)
            .Prepend(new(ForeignKeys.DotNet($"{name}:id"), name));
        if (!flag.At("conditions", "client_filters").Items().Any())
        {
            // Without the empty list, an environment would inherit the filters of the defaults.
            settings = settings.Append(
                new(ForeignKeys.DotNet($"{name}:conditions:client_filters"), "", ScalarKind.EmptyList)
            );
        }

        return new("", label, new(origin, ForeignKeys.Normalise(settings)) { Rule = OverrideRule.ByGroup })
        {
            Name = Names.Flags,
        };
    }

    private static JsonElement Converted(JsonElement flag)
    {
        var members = flag.Members().ToLookup(static one => SpringKeys.Relaxed(one.Name), static one => one.Value);
        var filters = members["enabledfor"].SelectMany(static list => list.Items()).ToList();
        var requirement = members["requirementtype"].LastOrDefault().Text() ?? "Any";
        var conditional = filters.FindAll(static one => one.Text("name") != "AlwaysOn");
        if (conditional.Count < filters.Count && !Names.Comparer.Equals(requirement, "All"))
        {
            conditional.Clear();
        }

        var converted = new JsonObject
        {
            ["enabled"] = filters.Count > 0 || Names.Comparer.Equals(flag.Text(), "true"),
            ["conditions"] = new JsonObject
            {
                ["requirement_type"] = requirement,
                ["client_filters"] = new JsonArray([.. conditional.Select(Filter)]),
            },
        };
        return JsonElement.Parse(converted.ToJsonString());

        static JsonObject Filter(JsonElement filter) =>
            new()
            {
                ["name"] = filter.Text("name"),
                ["parameters"] = filter.At("parameters") is { ValueKind: JsonValueKind.Object } parameters
                    ? JsonObject.Create(parameters)
                    : null,
            };
    }
}

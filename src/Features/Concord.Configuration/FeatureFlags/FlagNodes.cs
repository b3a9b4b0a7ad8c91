using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Concord.Documents.Formats;

namespace Concord.Configuration.FeatureFlags;

/// <summary>Reads and builds the trees of flags.</summary>
internal static class FlagNodes
{
    public const string Filters = "conditions:client_filters";
    public const string Targeting = "Microsoft.Targeting";

    /// <summary>Microsoft's schema allows any metadata here. With a new field, clients might not see a flag.</summary>
    public const string Owner = "telemetry:metadata:owner";

    public static ConfigNode? At(this ConfigNode? node, string key) =>
        key.Split(KeyText.Separator)
            .Aggregate(node, static (at, name) => at is not null && at.TryGet(name, out var child) ? child : null);

    public static string TextAt(this ConfigNode? node, string key) => node.At(key)?.Value?.Text ?? "";

    public static bool Has(this ConfigNode? node, string key, string word) =>
        KeyText.Identity.Equals(node.TextAt(key), word);

    public static List<ConfigNode> Elements(this ConfigNode? list) =>
        [.. (list?.Children ?? []).OrderBy(static one => one.Name, KeyText.PlaceOrder)];

    /// <summary>The library accepts the name of a filter with and without its namespace.</summary>
    public static bool IsFilter(this ConfigNode filter, string name) =>
        filter.Has("name", name) || filter.Has("name", name[(name.IndexOf('.', StringComparison.Ordinal) + 1)..]);

    /// <param name="map">Gets the key and the value of each setting.</param>
    public static ConfigNode Copy(this ConfigNode node, string key, Func<string, ConfigValue, ConfigValue> map)
    {
        var copy = Group(node.Name, node.Children.Select(child => child.Copy(KeyText.Join(key, child.Name), map)));
        copy.IsList = node.IsList;
        copy.Value = node.Value is { } value ? map(key, value) : null;
        return copy;
    }

    public static JsonNode? ToJson(this ConfigNode node) =>
        node.Value switch
        {
            _ when node.IsList => new JsonArray([.. node.Elements().Select(ToJson)]),
            null or { Kind: ScalarKind.EmptyObject } => new JsonObject(
                node.Children.Select(static child => KeyValuePair.Create(child.Name, child.ToJson()))
            ),
            { Kind: ScalarKind.Null } => null,
            { Kind: not ScalarKind.Text, Text: var text } when IsJson(text) => JsonNode.Parse(text),
            { Text: var text } => JsonValue.Create(text),
        };

    public static bool IsJson(string text)
    {
        try
        {
            JsonDocument.Parse(text).Dispose();
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>What people type is literal, so it never becomes a reference.</summary>
    public static ConfigNode Text(string name, string text) =>
        Scalar(name, ReferenceText.Escape(text), ScalarKind.Text);

    public static ConfigNode Number(string name, decimal number) =>
        Scalar(name, number.ToString("0.######", CultureInfo.InvariantCulture), ScalarKind.Number);

    public static ConfigNode Scalar(string name, string text, ScalarKind kind) =>
        new(name) { Value = new ConfigValue(text, kind, 0, 0) };

    public static ConfigNode Group(string name, params IEnumerable<ConfigNode> children)
    {
        var group = new ConfigNode(name);
        foreach (var child in children)
        {
            group.Replace(child);
        }

        return group;
    }

    /// <summary>Renames the elements to their positions.</summary>
    public static ConfigNode List(string name, IEnumerable<ConfigNode> elements)
    {
        var list = new ConfigNode(name) { IsList = true };
        foreach (var (at, element) in elements.Index())
        {
            element.Name = at.ToString(CultureInfo.InvariantCulture);
            list.Replace(element);
        }

        return list;
    }
}

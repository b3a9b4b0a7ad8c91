using System.Globalization;
using System.Text.Json;
using Concord.Documents.Formats;
using Concord.Migration.Model;

namespace Concord.Migration.Input;

/// <summary>Reads JSON of an unknown shape. A missing member has no items, members or text.</summary>
internal static class ForeignJson
{
    /// <summary>Protects the stack. Kubernetes' resource definitions are deeper than any settings.</summary>
    public const int DepthMax = 128;

    public static JsonElement Parse(string origin, string text)
    {
        try
        {
            var top = JsonElement.Parse(
                string.IsNullOrWhiteSpace(text) ? "null" : text,
                new()
                {
                    AllowTrailingCommas = true,
                    CommentHandling = JsonCommentHandling.Skip,
                    MaxDepth = DepthMax,
                }
            );

            // The parser leaves escapes unchecked until their text is used.
            using var check = new Utf8JsonWriter(Stream.Null);
            top.WriteTo(check);
            return top;
        }
        catch (JsonException e)
        {
            throw MigrationException.Malformed(origin, $"line {e.LineNumber + 1} is not valid JSON.", e);
        }
        catch (InvalidOperationException e)
        {
            throw MigrationException.Malformed(origin, "a text has an incomplete \\u escape.", e);
        }
    }

    /// <summary>Ignores case, because the command line and the API of a system often differ in it.</summary>
    public static JsonElement At(this JsonElement node, params string[] path) =>
        path.Aggregate(node, static (parent, name) =>
            parent.Members().LastOrDefault(one => Names.Comparer.Equals(one.Name, name)).Value
        );

    public static string? Text(this JsonElement node, params string[] path) =>
        node.At(path) switch
        {
            { ValueKind: JsonValueKind.Undefined or JsonValueKind.Null } => null,
            { ValueKind: JsonValueKind.String } text => text.GetString(),
            var other => other.GetRawText(),
        };

    public static IEnumerable<JsonElement> Items(this JsonElement node) =>
        node.ValueKind == JsonValueKind.Array ? node.EnumerateArray() : [];

    public static IEnumerable<JsonProperty> Members(this JsonElement node) =>
        node.ValueKind == JsonValueKind.Object ? node.EnumerateObject() : [];

    public static IEnumerable<Setting> Flatten(this JsonElement node, KeyPart[] key, Func<string, KeyPart[]> split) =>
        node.ValueKind switch
        {
            JsonValueKind.Object when node.GetPropertyCount() > 0 => node.Members()
                .SelectMany(one => one.Value.Flatten([.. key, .. split(one.Name)], split)),
            JsonValueKind.Array when node.GetArrayLength() > 0 => node.Items()
                .SelectMany(
                    (one, i) => one.Flatten([.. key, new(i.ToString(CultureInfo.InvariantCulture), true)], split)
                ),
            _ when key is [] => [],
            JsonValueKind.Object => [new(key, "", ScalarKind.EmptyObject)],
            JsonValueKind.Array => [new(key, "", ScalarKind.EmptyList)],
            JsonValueKind.String => [new(key, node.Text()!)],
            JsonValueKind.Number => [new(key, node.Text()!, ScalarKind.Number)],
            JsonValueKind.True or JsonValueKind.False => [new(key, node.Text()!, ScalarKind.Boolean)],
            _ => [new(key, "", ScalarKind.Null)],
        };
}

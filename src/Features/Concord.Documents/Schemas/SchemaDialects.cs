using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Concord.Documents.Schemas;

/// <summary>The evaluator knows one spelling of each dialect's URL, and does not know draft-04.</summary>
internal static partial class SchemaDialects
{
    public const string Remedy =
        "Write it in JSON Schema 2020-12, or name 2019-09, draft-07, draft-06 or draft-04 in '$schema'.";

    private const string Keyword = "$schema";

    /// <summary>An equivalent schema that the evaluator reads. Null if it reads this one.</summary>
    public static JsonElement? Translate(JsonElement source)
    {
        if (source.ValueKind != JsonValueKind.Object || !source.TryGetProperty(Keyword, out var named))
        {
            return null;
        }

        var match = Url().Match(named.ToString());
        var draft = match.Groups["draft"].Value.TrimStart('0');
        var url = draft switch
        {
            "4" or "6" => "http://json-schema.org/draft-06/schema",
            "7" => "http://json-schema.org/draft-07/schema",
            "2019-09" => "https://json-schema.org/draft/2019-09/schema",
            _ => "https://json-schema.org/draft/2020-12/schema",
        };
        if (!match.Success || url == match.Value.TrimEnd('#'))
        {
            return null;
        }

        var root = JsonObject.Create(source)!;
        foreach (var pointer in SchemaReader.PlacesIn(source))
        {
            if (pointer.TryEvaluate(root, out var node) && node is JsonObject schema)
            {
                // Generators repeat it in definitions.
                schema.Remove(Keyword);
                MoveBound(schema, "minimum", "exclusiveMinimum");
                MoveBound(schema, "maximum", "exclusiveMaximum");
            }
        }

        root.Insert(0, Keyword, url);
        return JsonElement.Parse(root.ToJsonString());
    }

    /// <summary>In draft-04, a boolean beside the bound makes it exclusive.</summary>
    private static void MoveBound(JsonObject schema, string inclusive, string exclusive)
    {
        if (schema[exclusive] is JsonValue value && value.TryGetValue(out bool isExclusive))
        {
            schema.Remove(exclusive);
            if (isExclusive && schema.Remove(inclusive, out var bound))
            {
                schema[exclusive] = bound;
            }
        }
    }

    /// <summary>Without a draft, it means the newest one.</summary>
    [GeneratedRegex(
        @"\Ahttps?://(?:www\.)?json-schema\.org/(?:draft[-/](?<draft>0?[467]|2019-09|2020-12)/)?schema/?#?\z"
    )]
    private static partial Regex Url();
}

using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Concord.Documents.Model;
using Json.Pointer;

namespace Concord.Documents.Schemas;

/// <summary>
/// Reads the structure of a schema. It refuses what the evaluator would fetch, or follow until its stack overflows.
/// </summary>
internal sealed class SchemaReader
{
    /// <summary>
    /// The subschemas that apply to one value. A few nested references could multiply them to billions.
    /// </summary>
    public const int AppliedMax = 1_000;

    /// <summary>The evaluator recurses into each reference, also while it builds the schema.</summary>
    private const int TargetsMax = 1_000;
    private const int DepthMax = 256;
    private const int InPlaceDepthMax = 24;

    private static readonly HashSet<string> InPlace =
    [
        "$ref",
        "allOf",
        "anyOf",
        "oneOf",
        "not",
        "if",
        "then",
        "else",
        "dependentSchemas",
        "dependencies",
    ];

    private readonly JsonElement _root;
    private readonly Dictionary<JsonPointer, Subschema> _read = [];
    private readonly HashSet<JsonPointer> _targets = [];

    private SchemaReader(JsonElement root) => _root = root;

    public static Subschema Read(JsonElement root)
    {
        var reader = new SchemaReader(root);
        var schema = reader.Read(root, JsonPointer.Empty, depth: 0);
        foreach (var (pointer, one) in reader._read)
        {
            CountApplied(one, pointer, depth: 0);
        }

        return schema;
    }

    /// <summary>Where the schema and its subschemas are.</summary>
    public static IEnumerable<JsonPointer> PlacesIn(JsonElement root)
    {
        var reader = new SchemaReader(root);
        reader.Read(root, JsonPointer.Empty, depth: 0);
        return reader._read.Keys;
    }

    /// <summary>A pattern that backtracks without end must not hold up all releases.</summary>
    public static Regex Pattern(string text) => new(text, RegexOptions.ECMAScript, TimeSpan.FromSeconds(1));

    public static ConfigError Invalid(string message, string remedy) =>
        new(ConfigErrorCode.InvalidSchema, message, "content", remedy);

    private static ConfigException InvalidAt(JsonPointer pointer, string problem, string remedy) =>
        new(Invalid($"The schema {problem} (at #{ConfigNames.Shorten(pointer.ToString())}).", remedy));

    private static int CountApplied(Subschema schema, JsonPointer start, int depth)
    {
        var count = 1;
        foreach (var (_, child) in schema.InPlace)
        {
            if (depth == InPlaceDepthMax || (count += CountApplied(child, start, depth + 1)) > AppliedMax)
            {
                throw InvalidAt(
                    start,
                    "refers to itself, or applies too many schemas to one value",
                    "A recursive reference must be below 'properties' or 'items'."
                );
            }
        }

        return count;
    }

    private Subschema Read(JsonElement source, JsonPointer pointer, int depth)
    {
        if (_read.TryGetValue(pointer, out var known))
        {
            return known;
        }

        if (source.ValueKind is not (JsonValueKind.Object or JsonValueKind.True or JsonValueKind.False))
        {
            throw InvalidAt(pointer, "needs an object", """Write a schema there, such as {"type": "string"}.""");
        }

        if (depth > DepthMax || _targets.Count > TargetsMax || _read.Count > ConfigLimits.KeysPerView)
        {
            throw InvalidAt(pointer, "has too many definitions or levels", "Describe fewer settings.");
        }

        var schema = _read[pointer] = new(source);
        foreach (var (keyword, value) in schema.Keywords)
        {
            foreach (var (name, element, at) in ChildrenOf(keyword, value, pointer))
            {
                var child = schema.Children[(keyword, name)] = Read(element, at, depth + 1);
                if (InPlace.Contains(keyword))
                {
                    schema.InPlace.Add((keyword, child));
                }
                else if (keyword == "patternProperties")
                {
                    // The evaluator fails to find a pattern that a JSON pointer would escape.
                    if (name.AsSpan().ContainsAny('/', '~'))
                    {
                        throw InvalidAt(at, "has '/' or '~' in a pattern for names", @"Write them as \\x2f and \\x7e.");
                    }

                    schema.PatternProperties.Add((Pattern(name!), child));
                }
            }
        }

        return schema;
    }

    private IEnumerable<Located> ChildrenOf(string keyword, JsonElement value, JsonPointer parent)
    {
        var at = parent.Combine(keyword);
        return (keyword, value.ValueKind) switch
        {
            ("$ref", _) => [Target(value.ToString(), at)],
            ("$id", _) when parent.SegmentCount == 0 || value.ToString().StartsWith('#') => [],
            ("$id" or "$dynamicRef" or "$recursiveRef", _) => throw InvalidAt(
                at,
                $"uses '{keyword}', which is not supported there",
                "Remove it, and refer to definitions as '#/$defs/NAME'."
            ),
            (
                "properties"
                    or "patternProperties"
                    or "dependentSchemas"
                    or "dependencies"
                    or "$defs"
                    or "definitions",
                JsonValueKind.Object
            ) => value
                .EnumerateObject()
                .Where(one => keyword != "dependencies" || one.Value.ValueKind != JsonValueKind.Array)
                .Select(one => new Located(one.Name, one.Value, at.Combine(one.Name))),
            ("allOf" or "anyOf" or "oneOf" or "prefixItems" or "items", JsonValueKind.Array) => value
                .EnumerateArray()
                .Select((one, i) => new Located(i.ToString(CultureInfo.InvariantCulture), one, at.Combine(i))),
            ("not" or "if" or "then" or "else" or "contentSchema", _) => [new(null, value, at)],
            ("items" or "additionalItems" or "unevaluatedItems" or "contains", _) => [new(null, value, at)],
            ("additionalProperties" or "unevaluatedProperties" or "propertyNames", _) => [new(null, value, at)],
            _ => [],
        };
    }

    private Located Target(string reference, JsonPointer at)
    {
        if (
            reference.StartsWith('#')
            && JsonPointer.TryParse(Uri.UnescapeDataString(reference[1..]), out var pointer)
            && pointer.Evaluate(_root) is { } target
        )
        {
            _targets.Add(pointer);
            return new(null, target, pointer);
        }

        throw InvalidAt(
            at,
            $"refers to '{ConfigNames.Shorten(reference)}', which is not a path inside it",
            "Concord fetches no other schemas. Put the definition into '$defs', and refer to '#/$defs/NAME'."
        );
    }

    private readonly record struct Located(string? Name, JsonElement Value, JsonPointer Pointer);
}

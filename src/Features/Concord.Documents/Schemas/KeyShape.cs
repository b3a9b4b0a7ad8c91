using System.Text.Json;
using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Schemas;

/// <summary>
/// All subschemas that may apply to one key. Settings are texts under names without case, so the schema must supply
/// their types and their spelling before it can be evaluated. It is not thread-safe.
/// </summary>
internal sealed class KeyShape
{
    /// <summary>With these keywords, the validity of a value depends on its siblings.</summary>
    private static readonly HashSet<string> Relating =
    [
        "enum",
        "const",
        "contains",
        "uniqueItems",
        "minProperties",
        "maxProperties",
        "dependencies",
        "dependentRequired",
        "dependentSchemas",
        "unevaluatedProperties",
        "unevaluatedItems",
        "propertyNames",
        "prefixItems",
        "additionalItems",
    ];

    private static readonly HashSet<string> Numeric =
    [
        "minimum",
        "maximum",
        "exclusiveMinimum",
        "exclusiveMaximum",
        "multipleOf",
    ];

    /// <summary>A subschema is certain if it applies whatever other values are.</summary>
    private readonly List<(Subschema Schema, bool IsCertain)> _applied = [];
    private readonly Dictionary<string, KeyShape> _children = [];

    /// <summary>This group, or one above it, has a keyword that needs all its values.</summary>
    private readonly bool _isJudgedWhole;

    private KeyShape(KeyShape? parent, string name, IEnumerable<(Subschema, bool)> schemas)
    {
        (Name, Key) = (name, parent is null ? null : KeyText.Join(parent.Key, name));
        IsIndependent =
            parent is { _isJudgedWhole: false }
            && !parent._applied.Exists(one => !one.IsCertain && one.Schema.Texts("required").Contains(name));
        foreach (var (schema, isCertain) in schemas)
        {
            IsIndependent &= isCertain;
            Add(schema, isCertain);
        }

        NeedsRestart =
            parent?.NeedsRestart == true
            || Schemas.Any(static one => one.Texts(ConfigSchema.RestartKeyword).Contains("true"));
        _isJudgedWhole =
            parent?._isJudgedWhole == true || Schemas.Any(static one => Relating.Overlaps(one.Keywords.Keys));
    }

    /// <summary>As the schema spells it.</summary>
    public string Name { get; }

    /// <summary>Null for the root.</summary>
    public string? Key { get; }

    /// <summary>True if this key is valid or not by itself, and no condition of another key depends on it.</summary>
    public bool IsIndependent { get; }

    /// <summary>The names that the schema mentions in this group.</summary>
    public HashSet<string> Names => field ??= Schemas.SelectMany(NamesIn).ToHashSet(KeyText.Identity);

    /// <summary>Empty if the schema says nothing about the type.</summary>
    public HashSet<string> Types => field ??= [.. Schemas.SelectMany(TypesIn)];

    /// <summary>True if one alternative takes every text.</summary>
    public bool AllowsAnyText =>
        Schemas.Any(static one =>
            one.Texts("type").Contains("string") && !one.Choices.Any() && !one.Keywords.ContainsKey("pattern")
        );

    /// <summary>True if this key, or a group above it, is marked as read only at the start of a service.</summary>
    public bool NeedsRestart { get; }

    private IEnumerable<Subschema> Schemas => _applied.Select(static one => one.Schema);

    public static KeyShape Of(Subschema root) => new(null, "", [(root, true)]);

    public KeyShape Child(string name)
    {
        if (!_children.TryGetValue(name, out var child))
        {
            var spelled = Names.TryGetValue(name, out var declared) ? declared : name;
            _children[name] = child = new(
                this,
                spelled,
                _applied.SelectMany(one => Below(one.Schema, spelled), static (one, below) => (below, one.IsCertain))
            );
        }

        return child;
    }

    /// <summary>The choice that a text means, or null. .NET reads the names of an enum in any case.</summary>
    public string? ChoiceFor(string text) =>
        (
            from schema in Schemas
            from choice in schema.Choices
            where choice.ValueKind == JsonValueKind.String
            let name = choice.GetString()
            where
                name == text
                || (
                    KeyText.Identity.Equals(name, text) && schema.Texts(ConfigSchema.IgnoreCaseKeyword).Contains("true")
                )
            select name
        ).FirstOrDefault();

    /// <returns>Null if the schema says nothing about the key.</returns>
    public SchemaField? Describe(string key)
    {
        var certain = _applied.Where(static one => one.IsCertain).Select(static one => one.Schema).ToList();
        var texts = Schemas.SelectMany(static one => one.Texts("description").Concat(one.Texts("title")));
        var choices = certain
            .SelectMany(static one => one.Choices)
            .Where(static one => TypeOf(one) is not ("null" or "object" or "array"));
        return Schemas.All(static one => one.Keywords.Count == 0)
            ? null
            : new(
                key,
                Types.Where(static type => type != "null").ToList() is [var only] ? only : "",
                texts.FirstOrDefault(""),
                [.. choices.Select(Subschema.TextOf).Distinct()],
                [.. certain.SelectMany(RuleTexts.Limits).Distinct()]
            );
    }

    private void Add(Subschema schema, bool isCertain)
    {
        if (_applied.Count == SchemaReader.AppliedMax)
        {
            throw new ConfigException(
                SchemaReader.Invalid($"More than {_applied.Count} schemas apply to one key.", "Simplify the schema.")
            );
        }

        _applied.Add((schema, isCertain));
        foreach (var (keyword, child) in schema.InPlace)
        {
            Add(child, isCertain && keyword is "$ref" or "allOf");
        }
    }

    public static IEnumerable<Subschema> Below(Subschema schema, string name)
    {
        List<Subschema?> found = [schema.Child("properties", name)];
        try
        {
            found.AddRange(
                schema.PatternProperties.Where(one => one.Pattern.IsMatch(name)).Select(static one => one.Schema)
            );
        }
        catch (RegexMatchTimeoutException e)
        {
            throw ConfigSchema.CannotApply(e);
        }

        if (found is [null])
        {
            found.Add(schema.Child("additionalProperties") ?? schema.Child("unevaluatedProperties"));
        }

        if (name.All(char.IsAsciiDigit))
        {
            var rest = schema.Child("items") ?? schema.Child("additionalItems") ?? schema.Child("unevaluatedItems");
            found.Add(
                schema.Child("prefixItems", name) ?? schema.Child("items", name) ?? rest ?? schema.Child("contains")
            );
        }

        return found.OfType<Subschema>();
    }

    private static IEnumerable<string> NamesIn(Subschema schema) =>
        schema
            .Properties.Concat(schema.Texts("required"))
            .Concat(
                from keyword in (string[])["dependentRequired", "dependentSchemas", "dependencies"]
                from rules in schema.Values(keyword)
                where rules.ValueKind == JsonValueKind.Object
                from rule in rules.EnumerateObject()
                let needed = rule.Value.ValueKind == JsonValueKind.Array ? rule.Value.EnumerateArray().ToList() : []
                from name in needed.Select(Subschema.TextOf).Prepend(rule.Name)
                select name
            );

    /// <summary>JSON Schema ignores a maximum for a text. So without a type, the other keywords imply one.</summary>
    private static IEnumerable<string> TypesIn(Subschema schema) =>
        schema.Keywords.ContainsKey("type") ? schema.Texts("type")
        : Numeric.Overlaps(schema.Keywords.Keys) ? ["number"]
        : schema.Keywords.ContainsKey("pattern") ? ["string"]
        : schema.Choices.Select(TypeOf);

    private static string TypeOf(JsonElement value) =>
        value.ValueKind is JsonValueKind.True or JsonValueKind.False
            ? "boolean"
            : value.ValueKind.ToString().ToLowerInvariant();
}

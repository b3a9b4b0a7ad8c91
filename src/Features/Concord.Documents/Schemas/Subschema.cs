using System.Text.Json;
using System.Text.RegularExpressions;
using Concord.Documents.Formats;

namespace Concord.Documents.Schemas;

/// <summary>One object or boolean of a schema, with its references resolved.</summary>
internal sealed class Subschema(JsonElement source)
{
    private int? _groupCost;

    /// <summary>By keyword, and by name or index if the keyword has several.</summary>
    public Dictionary<(string Keyword, string? Name), Subschema> Children { get; } = [];

    /// <summary>The children that apply to the same value, such as the target of <c>$ref</c>.</summary>
    public List<(string Keyword, Subschema Schema)> InPlace { get; } = [];

    public List<(Regex Pattern, Subschema Schema)> PatternProperties { get; } = [];

    public Dictionary<string, JsonElement> Keywords { get; } =
        source.ValueKind == JsonValueKind.Object
            ? source.EnumerateObject().ToDictionary(static one => one.Name, static one => one.Value)
            : [];

    public IEnumerable<string> Properties =>
        Children.Keys.Where(static child => child.Keyword == "properties").Select(static child => child.Name!);

    public IEnumerable<JsonElement> Choices => Keywords.TryGetValue("const", out var only) ? [only] : Values("enum");

    /// <summary>
    /// What it costs to apply this to a group, in results. Each required key can be a violation, and
    /// <see cref="KeyShape"/> keeps the declared names for each group.
    /// </summary>
    public int GroupCost => _groupCost ??= 1 + Values("required").Count() + (Names.Count / 16);

    private HashSet<string> Names => field ??= Properties.ToHashSet(KeyText.Identity);

    /// <summary>The name of a key as <see cref="Properties"/> spells it.</summary>
    public string Spelled(string name) => Names.TryGetValue(name, out var declared) ? declared : name;

    public Subschema? Child(string keyword, string? name = null) => Children.GetValueOrDefault((keyword, name));

    /// <summary>The values of a keyword that has one or a list of them.</summary>
    public IEnumerable<JsonElement> Values(string keyword) =>
        !Keywords.TryGetValue(keyword, out var value) ? []
        : value.ValueKind == JsonValueKind.Array ? value.EnumerateArray().AsEnumerable()
        : [value];

    public IEnumerable<string> Texts(string keyword) => Values(keyword).Select(TextOf);

    public static string TextOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText();
}

using System.Buffers;
using System.Text.Json;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Schemas;

/// <summary>A rule that settings break. It contains no value.</summary>
/// <param name="Key">Empty for the settings as a whole.</param>
/// <param name="Rule">The keyword, such as "maximum".</param>
/// <param name="Demand">Continues the key to a sentence: "must be at most 10".</param>
/// <param name="Layer">As in <see cref="ConfigValue"/>; -1 if the key is missing.</param>
public sealed record SchemaViolation(string Key, string Rule, string Demand, int Layer, int Line)
{
    public string Message => $"{(Key.Length == 0 ? "The configuration" : ConfigNames.Shorten(Key))} {Demand}";
}

/// <summary>
/// Checks the views of one application against its schema. Overlays share most of their values, so a part that was
/// valid by itself in one view is not evaluated again in the next. It is not thread-safe.
/// </summary>
public sealed class SchemaChecker(ConfigSchema schema)
{
    private readonly Dictionary<(KeyShape, bool IsComplete), ConfigNode> _valid = [];
    private KeyShape _root = KeyShape.Of(schema.Root);
    private long _evaluated;

    /// <summary>The limit of <see cref="EvaluationCost"/> for one view.</summary>
    internal long CostMax { get; init; } = EvaluationCost.Max;

    /// <summary>True if a key must have the letter case that the schema declares.</summary>
    public bool MatchesCase { get; init; }

    /// <param name="settings">Effective settings, with references to other keys filled in.</param>
    /// <param name="isComplete">False if other layers may add keys. Then no key is required.</param>
    /// <param name="unknown">Keys that exist, but whose values are not known here.</param>
    /// <exception cref="ConfigException">The schema cannot be applied.</exception>
    public IReadOnlyList<SchemaViolation> Check(
        IEnumerable<FlatSetting> settings,
        bool isComplete,
        IReadOnlySet<string> unknown
    )
    {
        if (_evaluated > ConfigLimits.NodesPerRelease)
        {
            // Each of thousands of environments may have its own keys.
            (_root, _evaluated) = (KeyShape.Of(schema.Root), 0);
            _valid.Clear();
        }

        var root = new CheckedNode(null, TreeOf(settings), _root);
        _evaluated += Math.Max(root.Node.Nodes, EvaluationCost.Of(schema.Root, root.Node, CostMax));
        var (buffer, places) = (new ArrayBufferWriter<byte>(), new List<CheckedNode>());
        using (var json = new Utf8JsonWriter(buffer))
        {
            Write(json, root, isComplete, places);
        }

        var results = schema.Evaluate(JsonElement.Parse(buffer.WrittenSpan));
        var violations = new ViolationFinder(isComplete, unknown)
            .In(results, root, schema.Root, "false")
            .Concat(MatchesCase ? ViolationFinder.Misspelt(places) : [])
            .Distinct()
            .ToList();
        if (violations.Count == 0)
        {
            var notJudged = unknown.SelectMany(KeyText.Upwards).ToHashSet(KeyText.Identity);
            foreach (
                var (_, node, shape) in places.Where(one => one.Shape.IsIndependent && !notJudged.Contains(one.Key!))
            )
            {
                _valid[(shape, isComplete)] = node;
            }
        }

        return violations;
    }

    private static ConfigNode TreeOf(IEnumerable<FlatSetting> settings)
    {
        var root = new ConfigNode("");
        foreach (var (key, value) in settings)
        {
            var node = root;
            foreach (var part in key.AsSpan().Split(KeyText.Separator))
            {
                node = node.Child(key[part]);
            }

            node.Value = value;
        }

        return root;
    }

    private void Write(Utf8JsonWriter json, CheckedNode place, bool isComplete, List<CheckedNode> places)
    {
        var (_, node, shape) = place;
        places.Add(place);
        var types = shape.Types;

        // In flat formats a key may have both a value and children.
        if (
            node.Value is { } value
            && (node.Children.Count == 0 || (types.Count > 0 && !types.Overlaps(["object", "array"])))
        )
        {
            TypedValues.Write(json, value, shape);
        }
        else if (place.Elements is { } elements)
        {
            json.WriteStartArray();
            elements.ForEach(element => Write(json, element, isComplete, places));
            json.WriteEndArray();
        }
        else
        {
            json.WriteStartObject();
            foreach (var child in node.Children)
            {
                var member = shape.Child(child.Name);
                if (!_valid.TryGetValue((member, isComplete), out var valid) || !AreEqual(child, valid))
                {
                    json.WritePropertyName(member.Name);
                    Write(json, place.Member(child), isComplete, places);
                }
            }

            json.WriteEndObject();
        }
    }

    private static bool AreEqual(ConfigNode one, ConfigNode other) =>
        (one.Name, one.Value?.Text, one.Value?.Kind, one.Children.Count)
            == (other.Name, other.Value?.Text, other.Value?.Kind, other.Children.Count)
        && one.Children.All(child => other.TryGet(child.Name, out var counterpart) && AreEqual(child, counterpart));
}

using System.Globalization;
using Concord.Documents.Formats;
using Json.Pointer;
using Json.Schema;

namespace Concord.Documents.Schemas;

/// <summary>
/// Turns the evaluator's tree of results into the causes of its failure. The evaluator's messages are not used, because
/// they quote values.
/// </summary>
internal sealed class ViolationFinder(bool isComplete, IReadOnlySet<string> unknown)
{
    /// <param name="via">The keyword that has applied the subschema.</param>
    public List<SchemaViolation> In(EvaluationResults result, CheckedNode place, Subschema schema, string via)
    {
        if (result.IsValid)
        {
            return [];
        }

        if (schema.Keywords.Count == 0)
        {
            return [At(place, via, "is not allowed")];
        }

        if (place.Key is { } key && unknown.Contains(key))
        {
            return [];
        }

        var depth = result.EvaluationPath.SegmentCount;

        // Before 2020-12, the path of an element's result has its index instead of 'items'.
        var details = (result.Details ?? []).ToLookup(detail =>
            detail.EvaluationPath[depth].ToString() is var step && schema.Keywords.ContainsKey(step) ? step : "items"
        );
        return [.. schema.Keywords.Keys.Where(MayHaveFailed).SelectMany(Causes)];

        // In draft-07, 'contains' fails without a message.
        bool MayHaveFailed(string keyword) =>
            details.Contains(keyword)
            || HasError(keyword)
            || (keyword == "contains" && place.Node.Value?.Kind == ScalarKind.EmptyList);

        bool HasError(string keyword) => result.Errors?.ContainsKey(keyword) == true;

        IEnumerable<SchemaViolation> Causes(string keyword)
        {
            var valid = details[keyword].Count(static detail => detail.IsValid);
            var mayGrow = !isComplete && place.Node.Value is null or { Kind: ScalarKind.EmptyObject };
            return keyword switch
            {
                "if" => [],
                "required"
                or "dependentRequired"
                or "dependencies"
                or "minProperties"
                or "then"
                or "else"
                or "not" when mayGrow => [],
                "required" => Missing(place, schema),
                "anyOf" or "oneOf" when valid == 0 => Nearest([.. details[keyword].Select(Nested)], place) ?? Whole(),
                "anyOf" => [],
                "oneOf" => valid > 1 && !mayGrow ? Whole() : [],
                "not" => valid > 0 ? Whole() : [],
                "propertyNames" => valid < details[keyword].Count() ? Whole() : [],
                "contains" => HasError(keyword) || (valid == 0 && !schema.Texts("minContains").Contains("0"))
                    ? Whole()
                    : [],
                _ when valid == details[keyword].Count() => HasError(keyword) ? Whole() : [],
                _ => details[keyword].Where(static detail => !detail.IsValid).SelectMany(Nested),
            };

            List<SchemaViolation> Whole() => [At(place, keyword, RuleTexts.Of(schema, keyword))];

            List<SchemaViolation> Nested(EvaluationResults detail)
            {
                var below =
                    detail.InstanceLocation == result.InstanceLocation ? place : Below(LastOf(detail.InstanceLocation));
                var name = keyword == "properties" ? below.Shape.Name : LastOf(detail.EvaluationPath);
                return (schema.Child(keyword) ?? schema.Child(keyword, name)) is { } child
                    ? In(detail, below, child, keyword)
                    : Whole();
            }

            // The evaluator numbers the elements after a prefix from 0 again.
            CheckedNode Below(string step) =>
                place.Elements is { } elements
                    ? elements[
                        int.Parse(step, CultureInfo.InvariantCulture)
                            + (keyword == "items" ? details["prefixItems"].Count() : 0)
                    ]
                    : place.Member(place.Node.Child(step));
        }
    }

    /// <summary>The keys that the schema declares in another letter case.</summary>
    public static IEnumerable<SchemaViolation> Misspelt(IEnumerable<CheckedNode> places) =>
        from place in places
        let declared = place.Shape.Name
        where place.Node.Name != declared && KeyText.Identity.Equals(place.Node.Name, declared)
        select At(place, "spelling", $"must be spelt '{declared}'");

    private static string LastOf(JsonPointer path) =>
        path[path.SegmentCount - 1]
            .ToString()
            .Replace("~1", "/", StringComparison.Ordinal)
            .Replace("~0", "~", StringComparison.Ordinal);

    /// <summary>The settings decide, because the evaluator has not seen the values that were valid before.</summary>
    private static IEnumerable<SchemaViolation> Missing(CheckedNode place, Subschema schema) =>
        schema
            .Texts("required")
            .Where(name => !place.Node.TryGet(name, out _))
            .Select(name => new SchemaViolation(KeyText.Join(place.Key, name), "required", "is missing", -1, 0));

    /// <summary>
    /// An alternative that may still hold, or else the only one of the value's type. Null if there is none.
    /// </summary>
    private static List<SchemaViolation>? Nearest(List<List<SchemaViolation>> alternatives, CheckedNode place) =>
        alternatives.Find(static found => found.Count == 0)
        ?? (
            alternatives.FindAll(found => !found.Exists(one => one.Rule == "type" && one.Key == place.Key))
                is [var only]
                ? only
                : null
        );

    /// <summary>A group is located at its first value in the highest layer.</summary>
    private static SchemaViolation At(CheckedNode place, string rule, string demand)
    {
        var value = place.Node.Value
            ?? FlatSettings
                .Of(place.Node)
                .Select(static setting => setting.Value)
                .DefaultIfEmpty(place.Node.Emptiness(layer: -1))
                .MinBy(static one => (-one.Layer, one.Line));
        return new(place.Key ?? "", rule, demand, value.Layer, value.Line);
    }
}

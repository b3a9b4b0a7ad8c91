using System.Text.RegularExpressions;
using Concord.Admission;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Schemas;

/// <summary>
/// Counts how often subschemas will be applied to values, before the evaluator runs. It keeps a result for each, and
/// cannot be stopped. Schema and settings are both limited, but their product is not.
/// </summary>
internal sealed class EvaluationCost
{
    /// <summary>A result takes about a kilobyte, so one check gets a quarter of the memory.</summary>
    public static readonly long Max = ProcessLimits.MemoryBytes / 4096;

    /// <summary>Stands for the name of a key, which is a single value.</summary>
    private static readonly ConfigNode Name = new("");

    private readonly long _max;
    private long _count;

    private EvaluationCost(long max) => _max = max;

    /// <summary>An upper bound: alternatives count as if all were tried.</summary>
    /// <exception cref="ConfigException">It exceeds <paramref name="max"/>.</exception>
    public static long Of(Subschema schema, ConfigNode settings, long max)
    {
        var cost = new EvaluationCost(max);
        try
        {
            cost.Add(schema, settings);
        }
        catch (RegexMatchTimeoutException e)
        {
            throw ConfigSchema.CannotApply(e);
        }

        return cost._count;
    }

    private void Add(Subschema? schema, ConfigNode node)
    {
        if (schema is null)
        {
            return;
        }

        _count += node.Children.Count == 0 ? 1 : schema.GroupCost;
        if (_count > _max)
        {
            throw new ConfigException(
                SchemaReader.Invalid(
                    $"The schema applies more than {_max} rules to these settings, "
                        + "which is the limit for the memory of this process.",
                    "Apply fewer rules to each key, for example by merging those in 'allOf'."
                )
            );
        }

        foreach (var (_, same) in schema.InPlace)
        {
            Add(same, node);
        }

        foreach (var child in node.Children)
        {
            var name = schema.Spelled(child.Name);
            foreach (var below in KeyShape.Below(schema, name))
            {
                Add(below, child);
            }

            Add(schema.Child("contains"), child);
            Add(schema.Child("propertyNames"), Name);
        }
    }
}

using System.Collections.Immutable;
using Concord.Registry.Model;

namespace Concord.Registry.Records;

/// <summary>The weight and metadata that an operator has set. They hold as long as a drain would.</summary>
/// <param name="Factor">The weight as a multiple of the default one. Null keeps the instance's own.</param>
/// <param name="Metadata">These entries are added to the instance's own, or replace them.</param>
public sealed record InstanceOverride(double? Factor, IReadOnlyDictionary<string, string> Metadata)
{
    /// <summary>Nacos' limit.</summary>
    public const int FactorMax = 10_000;

    /// <summary>What the instance has registered. It returns when the override ends.</summary>
    public int OwnWeight { get; init; }

    /// <inheritdoc cref="OwnWeight"/>
    public IReadOnlyDictionary<string, string>? OwnMetadata { get; init; }

    /// <summary>Null if it changes nothing.</summary>
    /// <exception cref="RegistryException">A value is not valid.</exception>
    public static InstanceOverride? From(double? factor, IReadOnlyCollection<KeyValuePair<string, string>> metadata) =>
        factor is not (null or (>= 0 and <= FactorMax))
            ? throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                "The weight is not valid.",
                "weight",
                $"Use 0 to {FactorMax}."
            )
        : factor is null && metadata.Count == 0 ? null
        : new(factor, Registration.CheckMetadata(metadata, "metadata"));

    /// <summary>Replaces the record's override. Its weight and metadata become those that callers get.</summary>
    public static InstanceRecord Apply(InstanceOverride? wanted, InstanceRecord record)
    {
        var own = record.Override is { OwnMetadata: { } metadata } former
            ? record with
            {
                Weight = former.OwnWeight,
                Metadata = metadata,
                Override = null,
            }
            : record;
        return wanted is null
            ? own
            : own with
            {
                Weight = wanted.Factor is { } factor ? WeightOf(factor) : own.Weight,
                Metadata = wanted
                    .Metadata.Concat(own.Metadata)
                    .DistinctBy(static one => one.Key)
                    .Take(RegistryLimits.Metadata)
                    .ToImmutableSortedDictionary(StringComparer.Ordinal),
                Override = wanted with { OwnWeight = own.Weight, OwnMetadata = own.Metadata },
            };
    }

    /// <summary>A small factor is not rounded to 0, which would stop all calls.</summary>
    private static int WeightOf(double factor) =>
        Math.Clamp(
            (int)Math.Round(factor * RegistryLimits.WeightDefault),
            factor > 0 ? 1 : 0,
            RegistryLimits.WeightMax
        );
}

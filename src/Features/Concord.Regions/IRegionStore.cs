using Concord.Mvcc;

namespace Concord.Regions;

/// <summary>A region does not answer, or it refuses. The message says why.</summary>
public class RegionException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>The request cannot be fulfilled, however often it is repeated. The message says what to do.</summary>
public sealed class RegionRefusalException(string message) : RegionException(message);

/// <summary>A step is longer than the largest write of the region.</summary>
public sealed class StepTooLargeException(string message, Exception inner) : RegionException(message, inner);

/// <summary>Too few regions take part to decide anything.</summary>
public sealed class NoMajorityException(string message) : RegionException(message);

/// <summary>A condition on the value of a key, compared byte by byte.</summary>
/// <param name="Value">
/// Null means that the key must not exist. Other conditions are never true for a missing key.
/// </param>
public readonly record struct RegionCondition(string Key, ComparisonResult Result, byte[]? Value);

/// <summary>One transaction. The keys are read in any case, before the puts.</summary>
public sealed record RegionStep(
    IReadOnlyList<RegionCondition> Conditions,
    IReadOnlyList<string> Read,
    IReadOnlyList<(string Key, byte[] Value)> Put
)
{
    /// <summary>All keys with these prefixes are deleted.</summary>
    public IReadOnlyList<string> Delete { get; init; } = [];
}

/// <param name="Values">Null for keys that do not exist.</param>
public sealed record RegionStepResult(bool Succeeded, IReadOnlyList<byte[]?> Values);

/// <summary>
/// The cluster of a region, this one or another. A request either returns what the cluster has decided, or throws.
/// </summary>
public interface IRegionStore : IDisposable
{
    /// <exception cref="RegionException">
    /// There is no answer, and it is unknown whether the step was executed.
    /// </exception>
    Task<RegionStepResult> RunAsync(RegionStep step, CancellationToken cancellation);

    /// <summary>Reads the keys with a prefix that were changed after a revision.</summary>
    /// <exception cref="RegionException">There is no answer.</exception>
    Task<(IReadOnlyList<(string Key, byte[] Value)> Items, long Revision)> ListAsync(
        string prefix,
        long after,
        CancellationToken cancellation
    );
}

namespace Concord.Mvcc;

/// <summary>One operation on the key space, alone or inside a transaction.</summary>
public abstract record Operation
{
    private protected Operation() { }
}

public enum SortOrder : byte
{
    None = 0,
    Ascend = 1,
    Descend = 2,
}

public enum SortTarget : byte
{
    Key = 0,
    Version = 1,
    CreateRevision = 2,
    ModRevision = 3,
    Value = 4,
}

/// <summary>
/// Reads the keys of a range with their values. <see cref="Revision"/> ≤ 0 means the newest. A limit or filter of zero
/// means none. The count in the answer covers all keys of the range at that revision, regardless of limit and filters.
/// </summary>
public sealed record RangeOperation(KeyRange Range) : Operation
{
    public long Revision { get; init; }

    public long Limit { get; init; }

    public SortOrder SortOrder { get; init; }

    public SortTarget SortTarget { get; init; }

    public bool KeysOnly { get; init; }

    public bool CountOnly { get; init; }

    public long MinModRevision { get; init; }

    public long MaxModRevision { get; init; }

    public long MinCreateRevision { get; init; }

    public long MaxCreateRevision { get; init; }
}

/// <summary>
/// Writes a key. A put without a lease detaches the key from its former lease. <see cref="IgnoreValue"/> and
/// <see cref="IgnoreLease"/> keep the present value or lease. They fail if the key does not exist.
/// </summary>
public sealed record PutOperation(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value) : Operation
{
    public LeaseId Lease { get; init; }

    public bool ReturnPrevious { get; init; }

    public bool IgnoreValue { get; init; }

    public bool IgnoreLease { get; init; }
}

/// <summary>Deletes all keys of a range. If there are none, there is no new revision.</summary>
public sealed record DeleteOperation(KeyRange Range) : Operation
{
    public bool ReturnPrevious { get; init; }
}

/// <summary>
/// Runs <see cref="Success"/> if all comparisons are true, else <see cref="Failure"/>. All comparisons, including those
/// of nested transactions, are evaluated on the state before the transaction. Then the operations run in order. Each
/// sees the changes of the ones before it, and all changes have the same revision.
/// </summary>
public sealed record TransactionOperation(
    IReadOnlyList<Comparison> Comparisons,
    IReadOnlyList<Operation> Success,
    IReadOnlyList<Operation> Failure
) : Operation;

public enum ComparisonTarget : byte
{
    Version = 0,
    CreateRevision = 1,
    ModRevision = 2,
    Value = 3,
    Lease = 4,
}

public enum ComparisonResult : byte
{
    Equal = 0,
    Greater = 1,
    Less = 2,
    NotEqual = 3,
}

/// <summary>
/// Compares one property of all keys in a range. A key that does not exist has version, revisions and lease zero. A
/// comparison of its value is always false.
/// </summary>
public sealed record Comparison(KeyRange Range, ComparisonTarget Target, ComparisonResult Result)
{
    /// <summary>The number to compare with, for all targets except <see cref="ComparisonTarget.Value"/>.</summary>
    public long Number { get; init; }

    /// <summary>The value to compare with, for <see cref="ComparisonTarget.Value"/>.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>True if the comparison is true for one key. Null means that the key does not exist.</summary>
    internal bool Holds(KeyVersion? version)
    {
        if (version is null && Target == ComparisonTarget.Value)
        {
            return false;
        }

        var order = Target switch
        {
            ComparisonTarget.Version => (version?.Version ?? 0).CompareTo(Number),
            ComparisonTarget.CreateRevision => (version?.CreateRevision ?? 0).CompareTo(Number),
            ComparisonTarget.ModRevision => (version?.ModRevision ?? 0).CompareTo(Number),
            ComparisonTarget.Lease => (version?.Lease.Value ?? 0).CompareTo(Number),
            ComparisonTarget.Value => version!.ValueSpan.SequenceCompareTo(Value.Span),
            _ => throw new InvalidOperationException($"{Target} is not a target of a comparison."),
        };
        return Result switch
        {
            ComparisonResult.Equal => order == 0,
            ComparisonResult.NotEqual => order != 0,
            ComparisonResult.Greater => order > 0,
            ComparisonResult.Less => order < 0,
            _ => throw new InvalidOperationException($"{Result} is not a result of a comparison."),
        };
    }
}

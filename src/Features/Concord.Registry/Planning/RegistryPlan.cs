using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Registry.Model;

namespace Concord.Registry.Planning;

/// <summary>
/// A change that is ready to be written, as one transaction. If the state has changed since, the transaction does
/// nothing.
/// </summary>
/// <param name="Required">The permissions that the caller needs. They are checked again when the transaction is
/// applied.</param>
public sealed record RegistryPlan(TransactionOperation Transaction, IReadOnlyList<RequiredRight> Required)
{
    /// <summary>The generation of the registered instance.</summary>
    public long Generation { get; init; }

    /// <summary>The environment in which a registration makes its service known.</summary>
    public string? NewEnvironment { get; init; }

    /// <summary>The instance, if a registration continues it without a change of its record.</summary>
    public RegistryInstance? Unchanged { get; init; }

    /// <summary>
    /// True if the change concerns a registered instance. Such changes succeed even when the store has reached its
    /// quota: a registry that cannot mark dead instances does more harm than a little more data.
    /// </summary>
    public bool IsAboutKnown { get; init; }

    /// <inheritdoc cref="WriteCommand.IsBulk"/>
    public bool IsBulk { get; init; }

    public RegistryPlan Requiring(IReadOnlyList<RequiredRight> required) => this with { Required = required };

    public RegistryPlan And(Operation write) =>
        this with
        {
            Transaction = new(Transaction.Comparisons, [.. Transaction.Success, write], []),
        };

    public static RegistryPlan Of(
        IReadOnlyList<Comparison> comparisons,
        IReadOnlyList<Operation> writes,
        IReadOnlyList<RequiredRight> required
    ) => new(new(comparisons, writes, []), required);

    /// <summary>The key has not changed since it was read. Revision 0: the key does not exist.</summary>
    public static Comparison At(ReadOnlyMemory<byte> key, long revision) =>
        new(KeyRange.Single(key), ComparisonTarget.ModRevision, ComparisonResult.Equal) { Number = revision };
}

using Concord.Admission;

namespace Concord.Store;

/// <summary>
/// The memory of a view that several requests follow. A short request can ask for a view of several megabytes. So the
/// view is charged to the address that asked for it first, until nobody uses it.
/// </summary>
public sealed class ViewMemory(MemoryBudget budget, string address)
{
    private readonly MemoryAccount _view = budget.Open(address);
    private MemoryAccount? _earlierVersions;

    public string Address => address;

    public static StoreException NoRoom() =>
        StoreException.Overloaded(
            "The followed views use too much memory, so this server accepts no more views. "
                + "Follow fewer different views, or ask another member."
        );

    /// <summary>Opens the account of the view that replaces this one.</summary>
    public ViewMemory Another() => new(budget, address);

    /// <exception cref="StoreException">The view does not fit.</exception>
    public void Begin(long bytes)
    {
        if (!TryResize(bytes))
        {
            throw NoRoom();
        }
    }

    /// <inheritdoc cref="MemoryAccount.TryGrow"/>
    public bool TryResize(long bytes) => _view.TryResize(bytes);

    /// <summary>
    /// Resizes the view after a change of the store. It may overdraw the budget by half, because a refusal ends the
    /// requests of all its followers.
    /// </summary>
    public bool TryFollow(long bytes) => _view.TryResize(bytes, overdraft: budget.Limit / 2);

    /// <summary>Charges and returns the earlier versions that fit into the cache: all, the newest, or none.</summary>
    /// <param name="versions">The newest one is the last.</param>
    public IReadOnlyList<T> KeepSpare<T>(IReadOnlyList<T> versions, Func<T, long> bytesOf)
    {
        _earlierVersions ??= budget.Cache.Open(address);
        _earlierVersions.TryResize(0);
        return versions.Count == 0 || _earlierVersions.TryResize(versions.Sum(bytesOf)) ? versions
            : _earlierVersions.TryResize(bytesOf(versions[^1])) ? [versions[^1]]
            : [];
    }

    public void End()
    {
        _view.TryResize(0);
        _earlierVersions?.TryResize(0);
    }
}

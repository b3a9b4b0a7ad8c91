namespace Concord.Admission;

/// <summary>What one object holds of its client's share in a <see cref="MemoryBudget"/>. Thread-safe.</summary>
public sealed class MemoryAccount : IDisposable
{
    private readonly Lock _lock = new();
    private long _bytes;
    private bool _isClosed;

    internal MemoryAccount(MemoryBudget budget, string client) => (Budget, Client) = (budget, client);

    public MemoryBudget Budget { get; }

    public string Client { get; }

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>False if the further bytes do not fit. The account then keeps its size.</summary>
    public bool TryGrow(long bytes)
    {
        lock (_lock)
        {
            return TryResize(_bytes + bytes);
        }
    }

    /// <inheritdoc cref="TryGrow"/>
    /// <param name="overdraft">Is added to the budget's limit for this decision.</param>
    public bool TryResize(long bytes, long overdraft = 0)
    {
        lock (_lock)
        {
            // A read can outlive its request. Nobody would return what it charges.
            if (_isClosed || bytes == _bytes)
            {
                return true;
            }

            if (bytes < _bytes)
            {
                Budget.Give(Client, _bytes - bytes);
            }
            else if (!Budget.TryTake(Client, bytes - _bytes, overdraft))
            {
                return false;
            }

            Volatile.Write(ref _bytes, bytes);
            return true;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            TryResize(0);
            _isClosed = true;
        }
    }
}

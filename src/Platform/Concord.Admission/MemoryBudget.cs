namespace Concord.Admission;

/// <summary>
/// A pool of memory that clients share. A client can grow only while it holds no more than stays free, so the busiest
/// one gets about half, the next a quarter, and so on. A client that holds nothing may take all that is free at once,
/// so that a small server can still send one large response. Thread-safe.
/// </summary>
public sealed class MemoryBudget(string name, long limit)
{
    /// <summary>The memory of a request that waits for its client, as measured with watches.</summary>
    public const int BytesPerCall = 16 << 10;

    /// <summary>What a client is told when its request does not fit.</summary>
    public const string ExhaustedMessage = "The open calls use too much memory, so this server accepts no more calls.";

    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _usedByClient = [];

    /// <summary>For each shared message, how many requests of each client hold it.</summary>
    private readonly Dictionary<ReadOnlyMemory<byte>, Dictionary<string, int>> _shared = [];
    private MemoryBudget? _cache;
    private long _used;
    private long _refusals;

    /// <summary>A budget outside of <see cref="AdmissionControl"/>. It has no metrics.</summary>
    public MemoryBudget(long limit)
        : this("", limit) { }

    public string Name => name;

    public long Limit => limit;

    /// <inheritdoc cref="MemoryPool.ShareRatio"/>
    public int ShareRatio { get; init; } = 1;

    public long Used => Interlocked.Read(ref _used);

    public long Refusals => Interlocked.Read(ref _refusals);

    /// <summary>A further quarter for memory that only saves work, so that no request is refused for it.</summary>
    public MemoryBudget Cache => LazyInitializer.EnsureInitialized(ref _cache, () => new($"{name}/cache", limit / 4));

    public MemoryAccount Open(string client) => new(this, client);

    public long UsedBy(string client)
    {
        lock (_lock)
        {
            return _usedByClient.GetValueOrDefault(client);
        }
    }

    /// <summary>Charges a client without an account. False if the bytes do not fit.</summary>
    /// <param name="overdraft">Is added to the limit for this decision.</param>
    public bool TryTake(string client, long bytes, long overdraft = 0)
    {
        lock (_lock)
        {
            if ((_usedByClient.GetValueOrDefault(client) / ShareRatio) + bytes > limit + overdraft - _used)
            {
                _refusals++;
                return false;
            }

            Add(client, bytes, bytes);
            return true;
        }
    }

    /// <summary>Charges memory that is in use already, even beyond the limit.</summary>
    public void Take(string client, long bytes)
    {
        lock (_lock)
        {
            Add(client, bytes, bytes);
        }
    }

    public void Give(string client, long bytes) => Take(client, -bytes);

    /// <summary>
    /// Charges a message that many requests hold: once to the pool, and once to each client. So a client that does not
    /// read uses up only its own share. False if it does not fit.
    /// </summary>
    public bool TryShare(string client, ReadOnlyMemory<byte> message)
    {
        lock (_lock)
        {
            var holders = _shared.GetValueOrDefault(message) ?? [];
            var requests = holders.GetValueOrDefault(client);
            if (requests == 0)
            {
                var newBytes = holders.Count == 0 ? message.Length : 0;
                if (!TryTake(client, newBytes))
                {
                    return false;
                }

                Add(client, message.Length - newBytes, 0);
            }

            holders[client] = requests + 1;
            _shared[message] = holders;
            return true;
        }
    }

    /// <summary>Ends one <see cref="TryShare"/>.</summary>
    public void Unshare(string client, ReadOnlyMemory<byte> message)
    {
        lock (_lock)
        {
            var holders = _shared[message];
            if (--holders[client] == 0)
            {
                holders.Remove(client);
                var wasLast = holders.Count == 0 && _shared.Remove(message);
                Add(client, -message.Length, wasLast ? -message.Length : 0);
            }
        }
    }

    internal MemoryBudget[] WithCache() => _cache is { } cache ? [this, cache] : [this];

    private void Add(string client, long toClient, long toPool)
    {
        _used += toPool;
        var own = _usedByClient.GetValueOrDefault(client) + toClient;
        if (own == 0)
        {
            _usedByClient.Remove(client);
        }
        else
        {
            _usedByClient[client] = own;
        }
    }
}

using Concord.Admission;
using Concord.Configuration.Resolution;

namespace Concord.Configuration.Delivery;

/// <summary>One instance with one view, across its requests. The user keeps others from speaking for it.</summary>
internal readonly record struct SubscriberKey(string User, string Instance, ViewKey View);

/// <summary>Keeps instances listed between their requests. Thread-safe.</summary>
/// <param name="dropped">Gets each item that expires, is replaced or does not fit.</param>
/// <param name="expired">Gets an item that expires, while it is still listed.</param>
internal sealed class RecentSubscribers<T>(TimeProvider time, Action<T> dropped, Action<T>? expired = null)
    where T : class
{
    /// <summary>
    /// Clients choose their names, and no request pays for an entry. This holds about 30,000 for each GiB. Further
    /// clients are served, but listed only during a request.
    /// </summary>
    private readonly long _bytesMax = ProcessLimits.MemoryBytes / 16;
    private readonly Lock _lock = new();
    private readonly Dictionary<SubscriberKey, Entry> _entries = [];
    private long _bytes;

    /// <param name="isConnected">The item does not expire while this is true.</param>
    public void Keep(SubscriberKey key, T item, long bytes, TimeSpan duration, Func<bool>? isConnected = null)
    {
        lock (_lock)
        {
            // A short connection must not end the entry of a long one from the same instance.
            isConnected = Remove(key)?.IsConnected is { } earlier && earlier() ? earlier : isConnected;
            if (_bytes + bytes > _bytesMax)
            {
                dropped(item);
                return;
            }

            _entries[key] = new(item, bytes, time.GetTimestamp(), duration, isConnected);
            _bytes += bytes;
        }
    }

    public T? Find(SubscriberKey key)
    {
        lock (_lock)
        {
            return _entries.GetValueOrDefault(key)?.Item;
        }
    }

    public List<T> All()
    {
        lock (_lock)
        {
            return [.. _entries.Values.Select(static entry => entry.Item)];
        }
    }

    /// <param name="onlyIf">A newer item than this one stays.</param>
    public void Drop(SubscriberKey key, T? onlyIf = null)
    {
        lock (_lock)
        {
            if (onlyIf is null || ReferenceEquals(_entries.GetValueOrDefault(key)?.Item, onlyIf))
            {
                Remove(key);
            }
        }
    }

    public void Expire()
    {
        var now = time.GetTimestamp();
        lock (_lock)
        {
            foreach (var (key, entry) in _entries)
            {
                if (time.GetElapsedTime(entry.Since, now) >= entry.Duration && entry.IsConnected?.Invoke() != true)
                {
                    expired?.Invoke(entry.Item);
                    Remove(key);
                }
            }
        }
    }

    private Entry? Remove(SubscriberKey key)
    {
        if (_entries.Remove(key, out var entry))
        {
            _bytes -= entry.Bytes;
            dropped(entry.Item);
        }

        return entry;
    }

    private sealed record Entry(T Item, long Bytes, long Since, TimeSpan Duration, Func<bool>? IsConnected);
}

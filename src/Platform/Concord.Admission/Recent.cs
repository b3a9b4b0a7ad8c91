using System.Diagnostics.CodeAnalysis;

namespace Concord.Admission;

/// <summary>
/// Remembers recently used values in two generations. A value that is used moves to the newer one. When the newer one
/// is full or old, the older one is dropped. So memory is limited without a list of ages, and no value stays longer
/// than twice the time.
/// </summary>
public sealed class Recent<TKey, TValue>(int countMax, TimeSpan keep, TimeProvider time)
    where TKey : notnull
{
    private readonly Lock _lock = new();
    private Dictionary<TKey, TValue> _newer = [];
    private Dictionary<TKey, TValue> _older = [];
    private long _since = time.GetTimestamp();

    public bool TryGet(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        lock (_lock)
        {
            Turn();
            if (_newer.TryGetValue(key, out value))
            {
                return true;
            }

            if (!_older.Remove(key, out value))
            {
                return false;
            }

            _newer[key] = value;
            return true;
        }
    }

    public void Set(TKey key, TValue value)
    {
        lock (_lock)
        {
            Turn();
            _newer[key] = value;
        }
    }

    private void Turn()
    {
        var passed = time.GetElapsedTime(_since);
        if (_newer.Count < countMax && passed < keep)
        {
            return;
        }

        // Nothing was used for two whole periods, so the newer generation is too old as well.
        _older = passed >= 2 * keep ? [] : _newer;
        _newer = [];
        _since = time.GetTimestamp();
    }
}

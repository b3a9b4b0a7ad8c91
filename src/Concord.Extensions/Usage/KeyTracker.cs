using System.Collections.Concurrent;
using Concord.Extensions.Following;
using Concord.Extensions.Live;

namespace Concord.Extensions.Usage;

/// <summary>
/// Notes which keys a service reads. A binder reads a key several times, so direct reads are counted in periods: the
/// whole start is one, and each later one ends after a moment or with a change. Thread-safe.
/// </summary>
internal sealed class KeyTracker
{
    /// <summary>A service may build keys from its input. Keys that are set are always tracked.</summary>
    private const int UnsetMax = 2_000;
    private const int UnsetCharactersMax = 256;

    /// <summary>What a report or the answer to a question reads is no use of a key.</summary>
    [ThreadStatic]
    private static bool _isLooking;

    private int _unset;
    private int _period = 1;
    private int _hasNews;

    public ConcurrentDictionary<string, TrackedKey> Keys { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The groups whose keys were listed directly.</summary>
    public ConcurrentDictionary<string, TrackedKey> Listed { get; } = new(StringComparer.OrdinalIgnoreCase);

    public static T Look<T>(Func<T> read)
    {
        _isLooking = true;
        try
        {
            return read();
        }
        finally
        {
            _isLooking = false;
        }
    }

    public void EndPeriod() => Interlocked.Increment(ref _period);

    public bool TakeNews() => Interlocked.Exchange(ref _hasNews, 0) != 0;

    public bool TryGet(FollowedData data, string key, out string? value)
    {
        if (!data.Tracked.TryGetValue(key, out var entry))
        {
            var isSet = data.Values.TryGetValue(key, out value);
            if (_isLooking || Find(Keys, key, isSet) is not { } tracked)
            {
                return isSet;
            }

            data.Tracked[key] = entry = (value, isSet, tracked);
        }

        value = entry.Value;
        if (!entry.Key.IsReadAgain)
        {
            Note(entry.Key, value);
        }

        return entry.IsSet;
    }

    /// <summary>The root does not count, because hosts list it without using its keys.</summary>
    public void NoteListed(string? group)
    {
        if (
            group is not null
            && !ReadScope.IsRecording
            && !_isLooking
            && Find(Listed, group, Keys.GetValueOrDefault(group)?.WasSet == true) is { } tracked
        )
        {
            Note(tracked, null);
        }
    }

    public void NoteKept(FollowedData data, string key)
    {
        if (!_isLooking && Keys.TryGetValue(key, out var tracked) && !tracked.IsKept)
        {
            tracked.FixedValue = tracked.IsFixed ? tracked.FixedValue : data.Values.GetValueOrDefault(key);
            tracked.IsKept = true;
            Volatile.Write(ref _hasNews, 1);
        }
    }

    private void Note(TrackedKey key, string? value)
    {
        if (key.IsReadAgain || _isLooking || ReadScope.IsRecording)
        {
            return;
        }

        // One occasion may cross the end of a period. A listener will read the key again at the next change.
        var period = _period;
        var isAgain = (key.FirstPeriod != 0 && period - key.FirstPeriod > 1) || ReadScope.CurrentReload is not null;
        if (key.FirstPeriod != 0 && !isAgain)
        {
            return;
        }

        if (key.FirstPeriod == 0)
        {
            (key.FixedValue, key.FirstPeriod) = (key.IsKept ? key.FixedValue : value, period);
        }

        key.IsReadAgain = isAgain;
        Volatile.Write(ref _hasNews, 1);
    }

    private TrackedKey? Find(ConcurrentDictionary<string, TrackedKey> all, string key, bool isSet)
    {
        if (!all.TryGetValue(key, out var tracked))
        {
            if (!isSet && (key.Length > UnsetCharactersMax || _unset >= UnsetMax))
            {
                return null;
            }

            Interlocked.Add(ref _unset, isSet ? 0 : 1);
            tracked = all.GetOrAdd(key, static _ => new());
            Volatile.Write(ref _hasNews, 1);
        }

        tracked.WasSet |= isSet;
        return tracked;
    }
}

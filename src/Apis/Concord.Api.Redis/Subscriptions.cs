using Concord.Resp;

namespace Concord.Api.Redis;

/// <summary>
/// The channels that one connection has subscribed to. Messages come on the channels of keyspace notifications.
/// <c>__keyspace@0__:KEY</c> says what happened to a key. <c>__keyevent@0__:hset</c> and <c>:del</c> name the keys.
/// Guarded by its own lock, because releases come from another thread.
/// </summary>
internal sealed class Subscriptions
{
    /// <summary>
    /// The maximum number of channels and patterns of one connection. Each one is checked for every release.
    /// </summary>
    public const int CountMax = 1024;

    /// <summary>Longer than the name of any channel that gets messages.</summary>
    public const int NameBytesMax = 1024;

    /// <summary>
    /// Bytes of all names together. Each pattern is compared with each key that a release changes, and every byte of it
    /// costs time.
    /// </summary>
    public const int AllBytesMax = 64 * 1024;

    /// <summary>
    /// Characters of patterns and channels that are compared for one release. That takes one or two tenths of a second.
    /// A client with patterns that take longer would delay the messages of all others.
    /// </summary>
    private const long ComparisonsMax = 100_000_000;

    private readonly Lock _lock = new();
    private readonly HashSet<byte[]> _channels = new(KeyBytes.Comparer);
    private readonly HashSet<byte[]> _patterns = new(KeyBytes.Comparer);
    private int _nameBytes;

    private static ReadOnlySpan<byte> KeySpace => "__keyspace@0__:"u8;

    private static ReadOnlySpan<byte> KeyEvent => "__keyevent@0__:"u8;

    private static readonly byte[] Hset = "hset"u8.ToArray();
    private static readonly byte[] Del = "del"u8.ToArray();

    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _channels.Count + _patterns.Count;
            }
        }
    }

    /// <summary>The client has a pattern or a channel of events, so any changed key may concern it.</summary>
    public bool NeedsAllKeys
    {
        get
        {
            lock (_lock)
            {
                return _patterns.Count > 0 || _channels.Any(static channel => channel.AsSpan().StartsWith(KeyEvent));
            }
        }
    }

    /// <summary>The memory of the names. Their tables keep their size when names are removed.</summary>
    public int Bytes =>
        Volatile.Read(ref _nameBytes)
        + (32 * (_channels.Count + _patterns.Count))
        + (20 * (_channels.Capacity + _patterns.Capacity));

    /// <summary>
    /// Subscribes or unsubscribes. Returns the new number of subscriptions, or -1 if there would be too many.
    /// </summary>
    public int Change(byte[] name, bool isPattern, bool begins)
    {
        lock (_lock)
        {
            var set = isPattern ? _patterns : _channels;
            if (!begins)
            {
                _nameBytes -= set.Remove(name) ? name.Length : 0;
            }
            else if (_channels.Count + _patterns.Count < CountMax && _nameBytes + name.Length <= AllBytesMax)
            {
                _nameBytes += set.Add(name) ? name.Length : 0;
            }
            else if (!set.Contains(name))
            {
                return -1;
            }

            return _channels.Count + _patterns.Count;
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            _channels.Clear();
            _patterns.Clear();
            _nameBytes = 0;
        }
    }

    public IReadOnlyList<byte[]> Names(bool isPattern)
    {
        lock (_lock)
        {
            return [.. isPattern ? _patterns : _channels];
        }
    }

    /// <summary>The messages about a release on these channels.</summary>
    /// <param name="mayKnow">Whether the client may read what the key is made of.</param>
    /// <returns>
    /// False if the work or the messages would exceed their limit. The client has to be disconnected, and reads
    /// everything again when it comes back.
    /// </returns>
    public bool Tell(ReleaseChanges changes, Func<KeyChange, bool> mayKnow, List<Notice> notices)
    {
        lock (_lock)
        {
            // A key has many names. A client that names one of them is notified under that name.
            foreach (var channel in _channels.Where(static channel => channel.AsSpan().StartsWith(KeySpace)))
            {
                if (changes.Of(channel.AsSpan(KeySpace.Length)) is { } change && mayKnow(change))
                {
                    notices.Add(new Notice.Message(channel, Event(change)));
                }
            }

            var hasEvents = _channels.Any(static channel => channel.AsSpan().StartsWith(KeyEvent));
            if (!hasEvents && _patterns.Count == 0)
            {
                return true;
            }

            var patternBytes = _patterns.Sum(static pattern => (long)pattern.Length);
            var compared = 0L;

            foreach (var (key, change) in changes.All.Where(one => mayKnow(one.Change)))
            {
                compared += patternBytes * (KeySpace.Length + KeyEvent.Length + key.Length);
                if (notices.Count > Outbox.WaitingMax || compared > ComparisonsMax)
                {
                    // Without this check, a thousand patterns times ten thousand keys would fill the memory first.
                    return false;
                }

                var what = Event(change);
                AddMatches([.. KeySpace, .. key], what, notices);
                byte[] events = [.. KeyEvent, .. what];
                if (hasEvents && _channels.Contains(events))
                {
                    notices.Add(new Notice.Message(events, key));
                }

                AddMatches(events, key, notices);
            }

            return true;
        }
    }

    private static byte[] Event(KeyChange change) => change.Exists ? Hset : Del;

    private void AddMatches(byte[] channel, byte[] payload, List<Notice> notices)
    {
        foreach (var pattern in _patterns)
        {
            if (GlobPattern.Matches(pattern, channel))
            {
                notices.Add(new Notice.PatternMessage(pattern, channel, payload));
            }
        }
    }
}

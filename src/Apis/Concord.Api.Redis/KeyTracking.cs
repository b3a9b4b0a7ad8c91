namespace Concord.Api.Redis;

/// <summary>How a client wants its copies to be tracked.</summary>
[Flags]
internal enum TrackingFlags
{
    None = 0,

    /// <summary>All keys that begin with one of its prefixes, read or not.</summary>
    Broadcast = 1,

    /// <summary>Only keys that it reads after <c>CLIENT CACHING yes</c>.</summary>
    OptIn = 2,

    /// <summary>All keys that it reads, except after <c>CLIENT CACHING no</c>.</summary>
    OptOut = 4,

    /// <summary>
    /// The client wants no messages about its own writes. It cannot write here, but <c>CLIENT TRACKINGINFO</c> repeats
    /// the option.
    /// </summary>
    NoLoop = 8,
}

/// <summary>The options of <c>CLIENT TRACKING on</c>.</summary>
/// <param name="Redirection">The connection that gets the messages instead of this one. 0 if there is none.</param>
internal sealed record TrackingRequest(TrackingFlags Flags, long Redirection, IReadOnlyList<byte[]> Prefixes);

/// <summary>
/// The keys of which one client keeps copies, so that the server can tell it which copies are old (client-side
/// caching). A key is invalidated once, until it is read again. Guarded by its own lock, because releases come from
/// another thread.
/// </summary>
internal sealed class KeyTracking
{
    /// <summary>
    /// How many keys are remembered for a client. If there are more, the server invalidates all its copies.
    /// </summary>
    private const int KeysMax = 16_384;

    /// <summary>The maximum number of prefixes for a client that wants notifications for all keys with them.</summary>
    public const int PrefixesMax = 64;

    private static readonly TrackingRequest Nothing = new(TrackingFlags.None, 0, []);

    private readonly Lock _lock = new();
    private readonly HashSet<byte[]> _keys = new(KeyBytes.Comparer);
    private volatile TrackingRequest? _request;
    private volatile bool _hasLostListener;

    public bool IsOn => _request is not null;

    public TrackingFlags Flags => Request.Flags;

    /// <summary>The connection that gets the messages instead of this one. 0 if there is none.</summary>
    public long Redirection => Request.Redirection;

    /// <summary>In the order of their bytes.</summary>
    public IReadOnlyList<byte[]> Prefixes => Request.Prefixes;

    /// <summary>The choice of CLIENT CACHING for the next command.</summary>
    public bool? Caching { get; set; }

    /// <summary>The connection for the invalidations has ended.</summary>
    public bool HasLostListener
    {
        get => _hasLostListener;
        set => _hasLostListener = value;
    }

    /// <summary>
    /// What the keys and prefixes take in memory, at most. The table of keys keeps its size when they are forgotten.
    /// </summary>
    public long Bytes => ((_keys.Count + Prefixes.Count) * (HashNames.BytesMax + 32L)) + (_keys.Capacity * 20L);

    private TrackingRequest Request => _request ?? Nothing;

    /// <summary>Starts tracking, or changes its options. New prefixes are added to the existing ones.</summary>
    public void Begin(TrackingRequest request)
    {
        // Without a prefix, a broadcast is about all keys.
        var isForAll = request.Flags.HasFlag(TrackingFlags.Broadcast) && request.Prefixes.Count == 0;
        var more = isForAll ? Prefixes.Append([]) : Prefixes.Concat(request.Prefixes);
        var prefixes = more.Distinct(KeyBytes.Comparer).ToArray();
        Array.Sort(prefixes, static (one, other) => one.AsSpan().SequenceCompareTo(other));
        _request = request with { Prefixes = prefixes };
        (Caching, HasLostListener) = (null, false);
    }

    public void End()
    {
        (_request, Caching, HasLostListener) = (null, null, false);
        lock (_lock)
        {
            _keys.Clear();
        }
    }

    /// <summary>
    /// Call this before a key is read. The key is remembered before its value is looked up. So a release in between is
    /// reported after the answer and never lost.
    /// </summary>
    /// <returns>False if there was no more room. All remembered keys are then forgotten.</returns>
    public bool Read(ReadOnlySpan<byte> key)
    {
        if (!IsOn || !(Caching ?? !Flags.HasFlag(TrackingFlags.OptIn)) || key.Length > HashNames.BytesMax)
        {
            return true;
        }

        // A broadcast names each key as KEYS lists it. The client may have read it by another name.
        if (Flags.HasFlag(TrackingFlags.Broadcast) && !HasPrefixOf(key))
        {
            return true;
        }

        lock (_lock)
        {
            var hasRoom = _keys.Count < KeysMax;
            if (!hasRoom)
            {
                _keys.Clear();
            }

            _keys.GetAlternateLookup<ReadOnlySpan<byte>>().Add(key);
            return hasRoom;
        }
    }

    /// <summary>Forgets a key that the client may not read.</summary>
    public void Forget(ReadOnlySpan<byte> key)
    {
        lock (_lock)
        {
            _keys.GetAlternateLookup<ReadOnlySpan<byte>>().Remove(key);
        }
    }

    /// <summary>All copies may be stale, so the tracked keys are no longer needed.</summary>
    public void ForgetAll()
    {
        lock (_lock)
        {
            _keys.Clear();
        }
    }

    /// <summary>The keys that a release has invalidated. They are forgotten.</summary>
    /// <param name="mayKnow">Whether the client may read what the key is made of.</param>
    public IReadOnlyCollection<byte[]> TakeOld(ReleaseChanges changes, Func<KeyChange, bool> mayKnow)
    {
        if (!IsOn)
        {
            return [];
        }

        // A key that is tracked after this copy is read after the release.
        byte[][] tracked;
        lock (_lock)
        {
            tracked = [.. _keys];
        }

        var old = tracked.Where(key => changes.Of(key) is not null).ToHashSet(KeyBytes.Comparer);
        if (Flags.HasFlag(TrackingFlags.Broadcast))
        {
            old.UnionWith(
                changes.All.Where(one => HasPrefixOf(one.Key) && mayKnow(one.Change)).Select(static one => one.Key)
            );
        }

        lock (_lock)
        {
            _keys.ExceptWith(old);
        }

        return old;
    }

    private bool HasPrefixOf(ReadOnlySpan<byte> key)
    {
        foreach (var prefix in Prefixes)
        {
            if (key.StartsWith(prefix))
            {
                return true;
            }
        }

        return false;
    }
}

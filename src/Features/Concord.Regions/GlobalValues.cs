using Concord.Admission;
using Concord.Paxos;
using Concord.Store;

namespace Concord.Regions;

/// <summary>The values that all regions share.</summary>
public sealed class GlobalValues(RegionDirectory regions, IStore store)
{
    /// <summary>
    /// The longest value. The whole value travels with each change, and some regions are far away.
    /// </summary>
    public const int BytesMax = 1 << 20;

    public const int KeyBytesMax = 256;

    /// <summary>
    /// A value is never deleted, and each region keeps all of them up to date. A region also has to copy them when the
    /// list of regions changes, and nothing can be changed meanwhile.
    /// </summary>
    private const int CountMax = 1_000;

    /// <summary>The values that this server is writing.</summary>
    private readonly HashSet<Room> _coming = [];

    /// <summary>What this region knows about them.</summary>
    public KnownValues Known { get; } = new(store);

    /// <summary>The memory of this process.</summary>
    public long MemoryBytes { get; set; } = ProcessLimits.MemoryBytes;

    /// <summary>
    /// Refuses a value that makes all of them too large. A new leader reads all values from all regions at once, and
    /// each answer is in memory several times. If that ended it, the next leader would end in the same way.
    /// </summary>
    /// <returns>Room that counts until it is disposed, so that concurrent changes see each other.</returns>
    /// <exception cref="RegionRefusalException">There is no room.</exception>
    public IDisposable RequireRoom(string key, int bytes)
    {
        lock (_coming)
        {
            var view = store.View;
            var sizes = KnownValues
                .Names(view)
                .ToDictionary(name => name, name => (long)KnownValues.Get(view, name).Data.Length);
            foreach (var other in _coming)
            {
                sizes[other.Key] = Math.Max(other.Bytes, sizes.GetValueOrDefault(other.Key));
            }

            if (!sizes.TryGetValue(key, out var before) && sizes.Count >= CountMax)
            {
                throw TooMany();
            }

            var growth = bytes - before;
            var most = MemoryBytes / 8 / Math.Max(3, regions.List.Regions.Count);
            if (growth > 0 && growth + sizes.Values.Sum() > most)
            {
                throw new RegionRefusalException(
                    $"The shared values together would have more than {most} bytes, which is the limit for the memory "
                        + "of this server. Make other values smaller, or give the servers of all regions more memory."
                );
            }

            var room = new Room(this, key, bytes);
            _coming.Add(room);
            return room;
        }
    }

    /// <summary>Returns the value as a majority of the regions has it.</summary>
    public async Task<RegisterValue> GetAsync(string key, CancellationToken cancellation) =>
        (await ChangeAsync(key, static _ => null, cancellation).ConfigureAwait(false)).Value;

    /// <exception cref="RegionException">There are no regions, or no majority answers.</exception>
    /// <exception cref="RegionsChangedException">Nothing has happened.</exception>
    public async Task<GlobalChange> ChangeAsync(
        string key,
        Func<RegisterValue, byte[]?> change,
        CancellationToken cancellation
    )
    {
        var view = store.View;
        var isAlone = LoneRegion.Is(view);
        if (!isAlone && regions.Connected is null)
        {
            throw new RegionRefusalException(
                "This cluster shares no values with other regions. "
                    + "Add one first: concord region add NAME URL --here NAME. "
                    + "If no other region decides them any more, go on alone: concord region leave."
            );
        }

        if (KnownValues.Get(view, key).Version == 0 && KnownValues.Count(view) >= CountMax)
        {
            throw TooMany();
        }

        if (isAlone)
        {
            return await LoneRegion.ChangeAsync(store, key, change, cancellation).ConfigureAwait(false);
        }

        var group = regions.Group ?? throw new RegionsChangedException();
        var changed = await group
            .ChangeAsync(key, change, cancellation, looksFirst: true, SizeOf(key))
            .ConfigureAwait(false);
        try
        {
            await Known.LearnAsync(key, changed.Value, group.List.Number, cancellation).ConfigureAwait(false);
        }
        catch (StoreException)
        {
            // The change has happened. This region learns it later, as the others do (RegionKeeper).
        }

        return changed;
    }

    /// <summary>The largest size that a value has or is about to get.</summary>
    private int SizeOf(string key)
    {
        lock (_coming)
        {
            return _coming
                .Where(one => one.Key == key)
                .Select(static one => one.Bytes)
                .Append(Known.Get(key).Data.Length)
                .Max();
        }
    }

    private static RegionRefusalException TooMany() =>
        new(
            $"The regions share {CountMax} values already, and that is the limit. "
                + $"Use one of them, or put several settings into one value."
        );

    private sealed class Room(GlobalValues values, string key, int bytes) : IDisposable
    {
        public string Key => key;

        public int Bytes => bytes;

        public void Dispose()
        {
            lock (values._coming)
            {
                values._coming.Remove(this);
            }
        }
    }
}

using System.Net;

namespace Concord.Members.Streams;

/// <summary>Limits the connections that a member serves at the same time. Thread-safe.</summary>
internal sealed class StreamPlaces
{
    /// <summary>The most connections at the same time. memberlist has the same limit for full states.</summary>
    public const int StreamsMax = 128;

    /// <summary>
    /// The most connections from one address, so that one host cannot keep all others out. Many members may share a
    /// host.
    /// </summary>
    private const int PerHostMax = 48;

    private readonly Lock _lock = new();

    /// <summary>The oldest connection comes first.</summary>
    private readonly List<Place> _open = [];

    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _open.Count;
            }
        }
    }

    /// <summary>Null if the connection is refused.</summary>
    /// <param name="close">Closes the connection if another one gets its place.</param>
    public Place? TryEnter(IPAddress host, Action close)
    {
        var place = new Place(host, close);
        Place? replaced = null;
        lock (_lock)
        {
            int own = _open.Count(one => one.Host.Equals(host));
            if (own >= PerHostMax)
            {
                return null;
            }

            if (_open.Count == StreamsMax)
            {
                replaced = Replaceable(own);
                if (replaced is null)
                {
                    return null;
                }

                _open.Remove(replaced);
            }

            _open.Add(place);
        }

        replaced?.Close();
        return place;
    }

    public void Leave(Place place)
    {
        lock (_lock)
        {
            _open.Remove(place);
        }
    }

    /// <summary>
    /// A few hosts without a key could keep all places with silent connections. So the host with the most of them loses
    /// its oldest one, if the new connection's host has less than half as many connections.
    /// </summary>
    /// <remarks>
    /// Such a host can also repeat a frame that it got at the address of a former member. So streams with a frame are
    /// replaced next. Each host keeps one of them, because otherwise a starting fleet would finish no join.
    /// </remarks>
    private Place? Replaceable(int own) =>
        OldestOfBusiest(_open.Where(static one => !one.HasFrame), above: 2 * own)
        ?? OldestOfBusiest(_open, above: (2 * own) + 1);

    private static Place? OldestOfBusiest(IEnumerable<Place> places, int above)
    {
        var crowd = places.GroupBy(static one => one.Host).MaxBy(static one => one.Count());
        return crowd?.Count() > above ? crowd.First() : null;
    }

    public sealed class Place(IPAddress host, Action close)
    {
        public IPAddress Host => host;

        /// <summary>A whole frame has arrived. If the group has keys, it was encrypted with one of them.</summary>
        public bool HasFrame
        {
            get => Volatile.Read(ref field);
            set => Volatile.Write(ref field, value);
        }

        public void Close() => close();
    }
}

using System.Net;
using Concord.Admission;
using Microsoft.AspNetCore.Connections;

namespace Concord.Transport;

/// <summary>
/// Limits the number of client connections. So the process keeps file descriptors and memory for its own work.
/// </summary>
/// <remarks>
/// When the limit is reached, a new connection replaces one that has sent nothing for a while. If there is none, it
/// replaces the newest connection of the address with the most connections, unless its own address already has half as
/// many. So one host cannot keep the others out. If a program reports its requests, an idle connection goes before
/// that of the busiest address.
/// </remarks>
/// <param name="most">Connections that may be open at once.</param>
public sealed class ConnectionLimit(int most, TimeProvider time, IConnectionLimitLog log)
{
    /// <summary>The memory of a connection without calls and without TLS.</summary>
    private const long IdleBytes = 16 << 10;

    /// <summary>An address with fewer connections never loses one to another address.</summary>
    private const int CrowdMin = 3;

    /// <summary>A client sends its first bytes within this time, also over a slow line.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(5);

    /// <summary>The last answer needs a moment to leave, and the next request often follows at once.</summary>
    private static readonly TimeSpan IdleMin = TimeSpan.FromSeconds(1);

    /// <summary>At most 64 KiB wait when a connection ends. A slow line needs far less time for them.</summary>
    private static readonly TimeSpan LastAnswerMax = TimeSpan.FromSeconds(60);

    /// <summary>The calls of closed connections need a moment to end. No new ones may come meanwhile.</summary>
    private static readonly TimeSpan BarTime = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();

    /// <summary>The connections whose requests have all ended, the longest idle first.</summary>
    private readonly LinkedList<ConnectionSlot> _idle = [];

    // Both lists are in the order in which the connections were made.
    private readonly LinkedList<ConnectionSlot> _silent = [];
    private readonly Dictionary<string, LinkedList<ConnectionSlot>> _ofAddress = [];

    /// <summary>Each refusal searches these addresses. A fleet has thousands of others.</summary>
    private readonly HashSet<string> _crowds = [];
    private readonly HashSet<string> _barred = [];
    private long _barredSince;
    private int _open;
    private int _inReserve;
    private long _refused;

    public int Most { get; } = most;

    /// <summary>All clients are local. They can choose any loopback address, so addresses mean nothing.</summary>
    public bool IsOneHost { get; init; }

    /// <summary>
    /// Further connections beyond <see cref="Most"/>. The program must serve only short requests on them.
    /// </summary>
    public int Reserve { get; init; }

    public int Open => Volatile.Read(ref _open);

    /// <summary>Less than a sixteenth of the places is free.</summary>
    public bool IsNearlyFull => Open > Most - (Most / 16);

    /// <summary>The number of connections that were refused, or closed to make room, since the start.</summary>
    public long Refused => Interlocked.Read(ref _refused);

    /// <summary>The open requests on the connections of an address.</summary>
    /// <param name="address">A result of <see cref="ClientAddress.Of"/>.</param>
    public int RequestsOf(string address)
    {
        lock (_lock)
        {
            return _ofAddress.GetValueOrDefault(address)?.Sum(static place => place.Requests) ?? 0;
        }
    }

    /// <summary>Counts a new connection. Returns false if it must be closed at once.</summary>
    public bool TryAdmit(ConnectionContext connection)
    {
        var address = IsOneHost ? "" : ClientAddress.Of((connection.RemoteEndPoint as IPEndPoint)?.Address);
        ConnectionSlot? displaced = null;
        lock (_lock)
        {
            if (IsBarring() && _barred.Contains(address))
            {
                Interlocked.Increment(ref _refused);
                return false;
            }

            // The reserve comes last. Otherwise one host at the limit would leave all others only short requests.
            var isReserve = _open - _inReserve >= Most && (displaced = Replaceable(address, orReserve: false)) is null;
            if (isReserve && _inReserve >= Reserve)
            {
                displaced = Reserve > 0 ? Replaceable(address, orReserve: true) : null;
                if (displaced is null)
                {
                    Interlocked.Increment(ref _refused);
                    log.Refused(connection.RemoteEndPoint?.ToString() ?? "?", Most);
                    return false;
                }
            }

            if (displaced is not null)
            {
                Unlist(displaced);
            }

            var place = new ConnectionSlot(this, connection, address, time.GetTimestamp()) { IsReserve = isReserve };
            if (!_ofAddress.TryGetValue(address, out var own))
            {
                _ofAddress.Add(address, own = []);
            }

            place.InSilent = _silent.AddLast(place);
            place.InAddress = own.AddLast(place);
            if (own.Count == CrowdMin)
            {
                _crowds.Add(address);
            }

            connection.Features.Set(place);
            _open++;
            _inReserve += isReserve ? 1 : 0;
        }

        if (displaced is not null)
        {
            Interlocked.Increment(ref _refused);
            displaced.Connection.Abort(
                new ConnectionAbortedException("The connection was closed to make room for another one.")
            );
        }

        return true;
    }

    /// <summary>
    /// Closes all connections of the addresses that use the most memory, until these make up a quarter of what all use.
    /// Returns the addresses with the numbers of their connections.
    /// </summary>
    /// <param name="callBytes">Returns the memory that counts for the calls of an address.</param>
    public List<(string Address, int Connections)> CloseBusiest(Func<string, long> callBytes)
    {
        List<(string, int)> closed = [];
        List<ConnectionSlot> places = [];
        lock (_lock)
        {
            var all = _ofAddress
                .Select(one => (one.Key, one.Value, Bytes: callBytes(one.Key) + (IdleBytes * one.Value.Count)))
                .OrderByDescending(static one => one.Bytes)
                .ToList();
            var wanted = all.Sum(static one => one.Bytes) / 4;
            if (!IsBarring())
            {
                _barred.Clear();
            }

            foreach (var (address, own, bytes) in all.TakeWhile(_ => wanted > 0))
            {
                wanted -= bytes;
                closed.Add((address, own.Count));
                places.AddRange(own);
                _barred.Add(address);
            }

            places.ForEach(Unlist);
            _barredSince = time.GetTimestamp();
        }

        AbortForMemory(places);
        return closed;
    }

    /// <summary>Closes the connections that were made before a timestamp. Returns their number.</summary>
    public int CloseMadeBefore(long timestamp)
    {
        List<ConnectionSlot> places;
        lock (_lock)
        {
            places = [.. _ofAddress.Values.SelectMany(own => own.TakeWhile(place => place.MadeAt < timestamp))];
            places.ForEach(Unlist);
        }

        AbortForMemory(places);
        return places.Count;
    }

    /// <summary>
    /// Closes a connection and frees its place. The socket stays open until the last answer is sent, and the web server
    /// would wait for that without a time limit.
    /// </summary>
    internal async Task CloseAsync(ConnectionSlot place)
    {
        try
        {
            await using var timeLimit = time.CreateTimer(
                static connection =>
                    ((ConnectionContext)connection!).Abort(new("The client does not read the last answer.")),
                place.Connection,
                LastAnswerMax,
                Timeout.InfiniteTimeSpan
            );
            await place.Connection.DisposeAsync();
        }
        finally
        {
            place.Leave();
        }
    }

    internal void Spoke(ConnectionSlot place)
    {
        lock (_lock)
        {
            EndSilence(place);
        }
    }

    internal void CountRequests(ConnectionSlot place, int change)
    {
        lock (_lock)
        {
            EndSilence(place);
            if ((place.Requests += change) == 0 && !place.IsLost)
            {
                (place.InSilent, place.Since) = (_idle.AddLast(place), time.GetTimestamp());
            }
        }
    }

    internal void Leave(ConnectionSlot place)
    {
        lock (_lock)
        {
            Unlist(place);
            _open--;
            _inReserve -= place.IsReserve ? 1 : 0;
        }
    }

    private void AbortForMemory(List<ConnectionSlot> places)
    {
        Interlocked.Add(ref _refused, places.Count);
        places.ForEach(static place => place.Connection.Abort(new("The memory of the server is nearly used up.")));
    }

    private bool IsBarring() => time.GetElapsedTime(_barredSince) < BarTime;

    private ConnectionSlot? Replaceable(string newcomer, bool orReserve) =>
        LongestOf(_silent, SilenceMax, orReserve)
        ?? LongestOf(_idle, IdleMin, orReserve)
        ?? NewestOfCrowd(newcomer, orReserve);

    private ConnectionSlot? LongestOf(LinkedList<ConnectionSlot> quiet, TimeSpan least, bool orReserve)
    {
        var place = quiet.FirstOrDefault(one => orReserve || !one.IsReserve);
        if (place is null || time.GetElapsedTime(place.Since) < least)
        {
            return null;
        }

        log.Displaced(place.Connection.RemoteEndPoint?.ToString() ?? "?", Most);
        return place;
    }

    private ConnectionSlot? NewestOfCrowd(string newcomer, bool orReserve)
    {
        var own = _ofAddress.GetValueOrDefault(newcomer)?.Count ?? 0;
        var address = _crowds.MaxBy(one => _ofAddress[one].Count);
        if (address is null || _ofAddress[address] is var crowd && crowd.Count <= 2 * (own + 1))
        {
            return null;
        }

        for (var node = crowd.Last; node is not null; node = node.Previous)
        {
            if (orReserve || !node.Value.IsReserve)
            {
                log.Crowded(address, crowd.Count, Most);
                return node.Value;
            }
        }

        return null;
    }

    private void Unlist(ConnectionSlot place)
    {
        EndSilence(place);
        if (place.InAddress is { List: { } own } node)
        {
            own.Remove(node);
            place.InAddress = null;
            if (own.Count == CrowdMin - 1)
            {
                _crowds.Remove(place.Address);
            }
            else if (own.Count == 0)
            {
                _ofAddress.Remove(place.Address);
            }
        }
    }

    private static void EndSilence(ConnectionSlot place)
    {
        if (place.InSilent is { } node)
        {
            node.List!.Remove(node);
            place.InSilent = null;
        }
    }
}

/// <summary>Reports what a full <see cref="ConnectionLimit"/> does. Each program names its own remedies.</summary>
public interface IConnectionLimitLog
{
    void Refused(string address, int most);

    /// <summary>A silent or idle connection was closed.</summary>
    void Displaced(string address, int most);

    /// <summary>The address with the most connections has lost one.</summary>
    void Crowded(string address, int own, int most);
}

/// <summary>The place of a connection. It is a feature of the connection.</summary>
public sealed class ConnectionSlot(ConnectionLimit limit, ConnectionContext connection, string address, long since)
{
    private int _hasLeft;

    /// <summary>
    /// A connection middleware. It comes first, so it closes the connection after the other middlewares have ended.
    /// </summary>
    public static ConnectionDelegate LeaveAtEnd(ConnectionDelegate next) =>
        async connection =>
        {
            try
            {
                await next(connection);
            }
            finally
            {
                await (connection.Features.Get<ConnectionSlot>()?.CloseAsync() ?? Task.CompletedTask);
            }
        };

    public ConnectionLimit Limit => limit;

    public ConnectionContext Connection { get; } = connection;

    public string Address { get; } = address;

    /// <summary>It uses <see cref="ConnectionLimit.Reserve"/>.</summary>
    public bool IsReserve { get; init; }

    internal long MadeAt { get; } = since;

    /// <summary>When the connection was made, or last became idle.</summary>
    public long Since { get; internal set; } = since;

    /// <summary>The connection has lost its place. Its own token shows that only after the queued work.</summary>
    public bool IsLost => InAddress is null;

    /// <summary>Null unless the connection is silent or idle. Guarded by the lock of the limit.</summary>
    internal LinkedListNode<ConnectionSlot>? InSilent { get; set; }

    /// <summary>Null after another connection got the place. Guarded by the lock of the limit.</summary>
    internal LinkedListNode<ConnectionSlot>? InAddress { get; set; }

    /// <summary>The open requests. Guarded by the lock of the limit.</summary>
    internal int Requests { get; set; }

    public void BeginRequest() => limit.CountRequests(this, 1);

    /// <summary>Without an open request, the connection may lose its place to a new one.</summary>
    public void EndRequest() => limit.CountRequests(this, -1);

    /// <summary>The client has sent its first bytes.</summary>
    public void Spoke() => limit.Spoke(this);

    /// <summary>The connection has ended. Further calls do nothing.</summary>
    public void Leave()
    {
        if (Interlocked.Exchange(ref _hasLeft, 1) == 0)
        {
            limit.Leave(this);
        }
    }

    private Task CloseAsync() => limit.CloseAsync(this);
}

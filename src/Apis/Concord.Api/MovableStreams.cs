using Concord.Store;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;

namespace Concord.Api;

/// <summary>The long-lived streams of this member that their clients can resume at another one. Thread-safe.</summary>
public sealed class MovableStreams(ICluster cluster) : IDisposable
{
    private readonly Lock _lock = new();
    private readonly HashSet<Entry> _open = [];
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>The status for a stream that <see cref="Entry.IsMoved"/>.</summary>
    public static Status Moved => new(StatusCode.Unavailable, "Other members have fewer clients; connect again.");

    public int Count => _open.Count;

    /// <summary>Ends streams when the server stops. A large fleet's streams end with the process instead.</summary>
    public CancellationToken Stopping => _stopping.Token;

    public void Stop() => _stopping.Cancel();

    public void Dispose() => _stopping.Dispose();

    /// <param name="ending">Cancelled to move the stream. Dispose the result first.</param>
    public Entry Track(HttpContext http, CancellationTokenSource ending)
    {
        // Connections within the process cannot lead to another member.
        var connection = http.Features.Get<IConnectionSocketFeature>() is null
            ? null
            : http.Features.Get<IConnectionLifetimeNotificationFeature>();
        var entry = new Entry(this, connection, ending, cluster.PeerConnects);
        if (connection is not null)
        {
            lock (_lock)
            {
                _open.Add(entry);
            }
        }

        return entry;
    }

    /// <summary>
    /// Ends the streams of whole connections, and drains these (GOAWAY): behind a load balancer, only a new connection
    /// reaches another member. A client that has connected since the last member returned has had its choice already.
    /// </summary>
    /// <returns>The number of streams. A connection is moved if at least half of its streams are wanted.</returns>
    public int Move(int wanted)
    {
        var (moved, epoch) = (0, cluster.PeerConnects);
        lock (_lock)
        {
            foreach (var streams in _open.ToLookup(static one => one.Connection!))
            {
                if (streams.Count() <= 2 * (wanted - moved) && streams.Any(one => one.Epoch < epoch))
                {
                    moved += streams.Count();
                    _open.ExceptWith(streams);
                    streams.Key.RequestClose();
                    foreach (var stream in streams)
                    {
                        stream.End();
                    }
                }
            }
        }

        return moved;
    }

    public sealed class Entry(
        MovableStreams owner,
        IConnectionLifetimeNotificationFeature? connection,
        CancellationTokenSource ending,
        long epoch
    ) : IDisposable
    {
        public bool IsMoved { get; private set; }

        internal IConnectionLifetimeNotificationFeature? Connection => connection;

        internal long Epoch => epoch;

        public void Dispose()
        {
            lock (owner._lock)
            {
                owner._open.Remove(this);
            }
        }

        internal void End()
        {
            IsMoved = true;
            _ = ending.CancelAsync();
        }
    }
}

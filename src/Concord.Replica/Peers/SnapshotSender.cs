using System.Diagnostics;
using System.Net.Sockets;
using Concord.Raft;
using Concord.Storage;

namespace Concord.Replica.Peers;

/// <summary>
/// Sends snapshots to members that are too far behind for the log. Each transfer has its own thread and connection. An
/// interrupted transfer continues where it stopped.
/// </summary>
/// <remarks>
/// A member takes one transfer at a time, and a new one ends the one before. A leader that has lost its leadership and
/// won it again may send a second snapshot while the first is in flight. The two would interrupt each other again and
/// again, and a large snapshot would never arrive. So the second one replaces the first here too.
/// </remarks>
internal sealed class SnapshotSender : IDisposable
{
    private readonly PeerOptions _options;
    private readonly SnapshotStore _snapshots;
    private readonly PeerNetwork _network;
    private readonly Action<MemberId, bool> _done;
    private readonly Action<LogIndex> _unreadable;
    private readonly PeerLog _events;
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Transfer> _transfers = [];

    /// <param name="done">Called on any thread, once for each <see cref="Send"/> that no later one has replaced. True
    /// if the snapshot was delivered.</param>
    /// <param name="unreadable">Called on any thread, before <paramref name="done"/>, if the file of the snapshot at
    /// this entry cannot be read.</param>
    public SnapshotSender(
        PeerOptions options,
        SnapshotStore snapshots,
        PeerNetwork network,
        Action<MemberId, bool> done,
        Action<LogIndex> unreadable,
        PeerLog events
    )
    {
        _options = options;
        _snapshots = snapshots;
        _network = network;
        _done = done;
        _unreadable = unreadable;
        _events = events;
    }

    /// <summary>Starts a transfer. Called within a turn of the replica.</summary>
    public void Send(RaftMessage.InstallSnapshot message)
    {
        foreach (var former in _transfers.Where(transfer => transfer.To == message.To))
        {
            former.Stop.Cancel();
        }

        foreach (var ended in _transfers.Where(static transfer => !transfer.Thread.IsAlive).ToArray())
        {
            ended.Stop.Dispose();
            _transfers.Remove(ended);
        }

        var stop = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        var thread = new Thread(() =>
        {
            var isDelivered = Run(message, stop.Token);
            if (!stop.IsCancellationRequested)
            {
                _done(message.To, isDelivered);
            }
        })
        {
            IsBackground = true,
            Name = "concord snapshot out",
            Priority = ThreadPriority.BelowNormal,
        };
        try
        {
            thread.Start();
        }
        catch (OutOfMemoryException error)
        {
            // The system has no thread left. Raft tries again.
            stop.Dispose();
            _events.SnapshotNotSent(message.Snapshot.Index.Value, message.To.ToString(), error.Message);
            _done(message.To, false);
            return;
        }

        _transfers.Add(new(message.To, thread, stop));
    }

    /// <summary>Cancels all transfers. Do not call <see cref="Send"/> afterwards.</summary>
    public void Dispose()
    {
        _stop.Cancel();
        foreach (var transfer in _transfers)
        {
            transfer.Thread.Join();
            transfer.Stop.Dispose();
        }

        _stop.Dispose();
    }

    private bool Run(RaftMessage.InstallSnapshot message, CancellationToken stop)
    {
        var (index, member) = (message.Snapshot.Index.Value, message.To.ToString());
        _events.SnapshotSending(index, member);
        for (var attempt = 1; !stop.IsCancellationRequested; attempt++)
        {
            try
            {
                var started = Stopwatch.GetTimestamp();
                var bytes = SendOnce(message, stop);
                _events.SnapshotSent(index, member, bytes, (long)Stopwatch.GetElapsedTime(started).TotalMilliseconds);
                return true;
            }
            catch (Exception error) when (error is IOException or SocketException or ObjectDisposedException)
            {
                if (stop.IsCancellationRequested)
                {
                    return false;
                }

                _events.SnapshotNotSent(index, member, error.Message);
                if (attempt == _options.SnapshotAttempts)
                {
                    return false;
                }

                stop.WaitHandle.WaitOne(_options.RetryMax);
            }
            catch (Exception error) when (error is DiskException or StorageDamagedException or StorageMismatchException)
            {
                // Another try would fail too. The replica writes a new snapshot, and Raft tries again.
                _events.SnapshotNotSent(index, member, error.Message);
                _unreadable(message.Snapshot.Index);
                return false;
            }
            catch (OperationCanceledException)
            {
                return false;
            }
        }

        return false;
    }

    private long SendOnce(RaftMessage.InstallSnapshot message, CancellationToken stop)
    {
        using var file = _snapshots.Open(new(message.Snapshot.Index, message.Snapshot.Term));
        using var connection = Open(message.To, stop);
        using var ending = stop.UnsafeRegister(
            static connection => ((PeerConnection)connection!).Dispose(),
            connection
        );
        var frames = new FrameBuffer();
        SnapshotLane.WriteOffer(message, frames);
        connection.Send(frames);
        var offset = SnapshotLane.ReadNumber(connection.Reader);
        if (offset == SnapshotLane.NotWanted)
        {
            return 0;
        }

        SendBody(connection, frames, file, offset, stop);
        connection.ReadWithin(SnapshotLane.ConfirmTimeout);
        return SnapshotLane.ReadNumber(connection.Reader);
    }

    private void SendBody(
        PeerConnection connection,
        FrameBuffer frames,
        SnapshotReader file,
        long offset,
        CancellationToken stop
    )
    {
        var checksum = 0u;
        var sent = 0L;
        var started = Stopwatch.GetTimestamp();
        while (file.TryReadChunk(out var chunk))
        {
            checksum = Crc32C.Append(checksum, chunk.Span);
            var known = (int)Math.Clamp(offset - (file.BodyBytes - chunk.Length), 0, chunk.Length);

            // A chunk that the receiver already has is sent as an empty piece. Otherwise the receiver could time out
            // while this side reads many such chunks.
            frames.Clear();
            SnapshotLane.WritePiece(chunk.Span[known..], frames);
            connection.Send(frames);
            sent += chunk.Length - known;
            Throttle(sent, started, stop);
        }

        frames.Clear();
        SnapshotLane.WriteEnd(file.BodyBytes, checksum, frames);
        connection.Send(frames);
    }

    private void Throttle(long sent, long started, CancellationToken stop)
    {
        var due =
            TimeSpan.FromSeconds((double)sent / _options.SnapshotBytesPerSecond) - Stopwatch.GetElapsedTime(started);
        if (due > TimeSpan.FromMilliseconds(1))
        {
            stop.WaitHandle.WaitOne(due);
        }
    }

    private PeerConnection Open(MemberId member, CancellationToken stop)
    {
        var hello = new PeerHello(
            _options.Versions,
            PeerLane.Snapshot,
            _options.Identity.ClusterId,
            new(_options.Identity.MemberId),
            member,
            _options.Identity.Name,
            _options.AdvertiseUrls
        );
        Exception? last = null;
        foreach (var url in _network.AddressesOf(member))
        {
            try
            {
                return PeerConnection.Open(new(url), hello, _options, stop);
            }
            catch (Exception error) when (error is IOException or SocketException)
            {
                last = error;
            }
        }

        throw last ?? new PeerProtocolException("its address is not known");
    }

    private sealed record Transfer(MemberId To, Thread Thread, CancellationTokenSource Stop);
}

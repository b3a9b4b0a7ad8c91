using Concord.Raft;
using Concord.Storage;

namespace Concord.Replica.Peers;

/// <summary>
/// Receives snapshots from connections, one at a time. <see cref="SnapshotIntake"/> stores their bytes.
/// </summary>
internal sealed class SnapshotReceiver : IDisposable
{
    private readonly SnapshotIntake _intake;
    private readonly PeerLog _events;
    private readonly Lock _current = new();
    private readonly Lock _receiving = new();
    private PeerConnection? _connection;
    private bool _isStopped;

    /// <param name="applied">Returns the last applied entry. Older snapshots are not needed.</param>
    public SnapshotReceiver(
        SnapshotStore snapshots,
        Func<LogIndex> applied,
        Action<PeerMessage.Snapshot> received,
        PeerLog events
    )
    {
        _intake = new(snapshots, applied, received, events);
        _events = events;
    }

    /// <summary>
    /// Receives from a connection until it ends. A new connection replaces an earlier one, because the earlier one is
    /// broken or comes from a former leader.
    /// </summary>
    /// <exception cref="IOException">The connection broke. The received bytes are kept.</exception>
    public void Receive(MemberId from, PeerConnection connection)
    {
        lock (_current)
        {
            _connection?.Dispose();
            _connection = connection;
        }

        lock (_receiving)
        {
            if (!_isStopped)
            {
                ReceiveAlone(from, connection);
            }
        }
    }

    /// <summary>
    /// Deletes what an interrupted transfer has left, if this member no longer needs it. No sender would continue such
    /// a transfer, and the part of the state that is loaded already would stay in memory. Called again and again within
    /// the replica's turns, so another thread deletes the file.
    /// </summary>
    public void DropOvertaken()
    {
        if (_intake.IsOvertaken)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static receiver => receiver.DropNow(), this, preferLocal: false);
        }
    }

    public void Dispose()
    {
        lock (_current)
        {
            _connection?.Dispose();
        }

        lock (_receiving)
        {
            _isStopped = true;
            _intake.Drop();
        }
    }

    private void DropNow()
    {
        if (!_receiving.TryEnter())
        {
            // The transfer is still running.
            return;
        }

        try
        {
            if (_intake.IsOvertaken)
            {
                _intake.Drop();
            }
        }
        catch (DiskException error)
        {
            _events.SnapshotPartNotDeleted(error.Message);
        }
        finally
        {
            _receiving.Exit();
        }
    }

    private void ReceiveAlone(MemberId from, PeerConnection connection)
    {
        if (!connection.Reader.TryRead(out var payload))
        {
            return;
        }

        var offer = SnapshotLane.ReadOffer(from, payload);
        var frames = new FrameBuffer();
        try
        {
            var known = _intake.Begin(offer);
            SnapshotLane.WriteNumber(known, frames);
            connection.Send(frames);
            if (known == SnapshotLane.NotWanted)
            {
                return;
            }

            _events.SnapshotReceiving(offer.Snapshot.Index.Value, from.ToString(), known);
            long bytes;
            uint checksum;
            while (SnapshotLane.TryReadPiece(connection.Reader, out var piece, out bytes, out checksum))
            {
                _intake.Add(piece.Span);
            }

            _intake.Complete(bytes, checksum);
            frames.Clear();
            SnapshotLane.WriteNumber(bytes, frames);
            connection.Send(frames);
        }
        catch (Exception error) when (error is DiskException or FormatException)
        {
            // The disk is full, or the bytes are not a valid state. The next try starts from the beginning. The sender
            // sees that the connection ends.
            _intake.Drop();
            throw new PeerProtocolException(error.Message);
        }
    }
}

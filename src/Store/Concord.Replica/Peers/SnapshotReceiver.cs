using Concord.Raft;
using Concord.Storage;

namespace Concord.Replica.Peers;

/// <summary>
/// Receives snapshots from connections, one at a time and in steps of one frame. <see cref="SnapshotIntake"/> stores
/// their bytes.
/// </summary>
/// <param name="applied">Returns the last applied entry. Older snapshots are not needed.</param>
/// <param name="runOnPool">Replaces the thread pool in the simulator.</param>
/// <param name="isInstalling">Returns true while the state of an earlier snapshot waits in memory for the log. Offers
/// are refused meanwhile, because the memory is planned for two states and not for three.</param>
internal sealed class SnapshotReceiver(
    SnapshotStore snapshots,
    Func<LogIndex> applied,
    Action<PeerMessage.Snapshot> received,
    PeerLog events,
    Action<Action>? runOnPool = null,
    Func<bool>? isInstalling = null
) : IDisposable
{
    /// <summary>How often a waiting transfer checks whether a newer one has replaced it.</summary>
    private static readonly TimeSpan ReplacedCheck = TimeSpan.FromSeconds(1);

    private readonly SnapshotIntake _intake = new(snapshots, applied, received, events);
    private readonly Lock _receiving = new();
    private Transfer? _current;
    private volatile bool _isStopped;

    /// <summary>
    /// Begins to receive from a connection. It closes an earlier one, because that is broken or comes from a former
    /// leader. Dispose the result when the connection has ended. The received bytes are kept.
    /// </summary>
    public Transfer Begin(MemberId from, IDisposable connection)
    {
        var transfer = new Transfer(this, from, connection);
        Interlocked.Exchange(ref _current, transfer)?.Connection.Dispose();
        return transfer;
    }

    /// <summary>
    /// Deletes what an interrupted transfer has left, if this member no longer needs it. No sender would continue such
    /// a transfer, and the part of the state that is loaded already would stay in memory. Called again and again within
    /// the replica's turns, so another thread deletes the file.
    /// </summary>
    public void DropOvertaken()
    {
        if (!_intake.IsOvertaken)
        {
            return;
        }

        if (runOnPool is null)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static receiver => receiver.DropNow(), this, preferLocal: false);
        }
        else
        {
            runOnPool(DropNow);
        }
    }

    /// <summary>
    /// Deletes what an interrupted transfer has left, because another snapshot needs the memory. It may block.
    /// </summary>
    public void DropInterrupted() => DropNow(onlyOvertaken: false);

    public void Dispose()
    {
        _isStopped = true;
        Interlocked.Exchange(ref _current, null)?.Connection.Dispose();
        lock (_receiving)
        {
            _intake.Drop();
        }
    }

    private void DropNow() => DropNow(onlyOvertaken: true);

    private void DropNow(bool onlyOvertaken)
    {
        if (!_receiving.TryEnter())
        {
            // The transfer is still running.
            return;
        }

        try
        {
            if (Volatile.Read(ref _current) is null && (!onlyOvertaken || _intake.IsOvertaken))
            {
                _intake.Drop();
            }
        }
        finally
        {
            _receiving.Exit();
        }
    }

    private bool Take(Transfer transfer, FrameReader reader, FrameBuffer answer)
    {
        // While the disk hangs, the leader keeps trying. Each try would keep a thread and a connection.
        while (!_receiving.TryEnter(ReplacedCheck))
        {
            if (IsOver())
            {
                return false;
            }
        }

        try
        {
            return !IsOver() && (transfer.HasOffer ? TakePiece(reader, answer) : TakeOffer(transfer, reader, answer));
        }
        catch (Exception error) when (error is DiskException or FormatException)
        {
            // The disk is full, or the bytes are not a valid state. The next try starts from the beginning. The sender
            // sees that the connection ends.
            _intake.Drop();
            throw new PeerProtocolException(error.Message);
        }
        finally
        {
            _receiving.Exit();
        }

        bool IsOver() => _isStopped || Volatile.Read(ref _current) != transfer;
    }

    private bool TakeOffer(Transfer transfer, FrameReader reader, FrameBuffer answer)
    {
        if (!reader.TryRead(out var payload))
        {
            return false;
        }

        var offer = SnapshotFrames.ReadOffer(transfer.From, payload);
        if (isInstalling?.Invoke() == true)
        {
            throw new PeerProtocolException("an earlier snapshot still waits for the disk of this member");
        }

        var known = _intake.Begin(offer);
        SnapshotFrames.WriteNumber(known, answer);
        if (known == SnapshotFrames.NotWanted)
        {
            return false;
        }

        transfer.HasOffer = true;
        events.SnapshotReceiving(offer.Snapshot.Index.Value, transfer.From.ToString(), known);
        return true;
    }

    private bool TakePiece(FrameReader reader, FrameBuffer answer)
    {
        if (SnapshotFrames.TryReadPiece(reader, out var piece, out var bytes, out var checksum))
        {
            _intake.Add(piece.Span);
            return true;
        }

        _intake.Complete(bytes, checksum);
        SnapshotFrames.WriteNumber(bytes, answer);
        return false;
    }

    /// <summary>The receiving side of one connection.</summary>
    internal sealed class Transfer(SnapshotReceiver receiver, MemberId from, IDisposable connection) : IDisposable
    {
        public MemberId From => from;

        public IDisposable Connection => connection;

        public bool HasOffer { get; set; }

        /// <summary>Reads one frame and writes its answer, if it has one. False if no other frame is wanted.</summary>
        /// <exception cref="IOException">The connection broke, or the snapshot cannot be stored.</exception>
        public bool Take(FrameReader reader, FrameBuffer answer) => receiver.Take(this, reader, answer);

        public void Dispose() => Interlocked.CompareExchange(ref receiver._current, null, this);
    }
}

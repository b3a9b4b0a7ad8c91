using Concord.Mvcc;
using Concord.Raft;
using Concord.Storage;
using SnapshotWriter = Concord.Storage.SnapshotWriter;

namespace Concord.Replica.Peers;

/// <summary>
/// Stores a snapshot that is being received. It is written to a file and loaded while it arrives. When it is complete
/// and durable, the replica gets it. There is one at a time. After an interrupted transfer its bytes are kept, so that
/// the sender can continue.
/// </summary>
/// <param name="applied">Returns the last applied entry. Older snapshots are not needed.</param>
internal sealed class SnapshotIntake(
    SnapshotStore snapshots,
    Func<LogIndex> applied,
    Action<PeerMessage.Snapshot> received,
    PeerLog events
)
{
    private Partial? _partial;

    /// <summary>
    /// True if the last process may have ended because the old and the new state did not fit into the memory together.
    /// The next snapshot is then loaded only after it has replaced the log. If the process ends again, it starts from
    /// that snapshot and without the old state.
    /// </summary>
    private bool _loadsLater = snapshots.EndedWhileReceiving;

    /// <summary>
    /// True if a partly received snapshot is no longer needed, because this member has applied its entries in another
    /// way. May be read on any thread.
    /// </summary>
    public bool IsOvertaken => _partial is { } partial && partial.Offer.Snapshot.Index <= applied();

    /// <summary>
    /// Starts or continues a transfer. Returns the number of bytes that an earlier try has left here, or
    /// <see cref="SnapshotFrames.NotWanted"/>. The sender then counts the snapshot as delivered, and Raft finds out how
    /// far this member is.
    /// </summary>
    public long Begin(RaftMessage.InstallSnapshot offer)
    {
        if (offer.Snapshot.Index <= applied())
        {
            return SnapshotFrames.NotWanted;
        }

        if (
            _partial is not { } partial
            || partial.Offer.From != offer.From
            || partial.Offer.Snapshot.Index != offer.Snapshot.Index
            || partial.Offer.Snapshot.Term != offer.Snapshot.Term
        )
        {
            Drop();
            _partial = partial = new(offer, snapshots.Create(offer.Snapshot, isReceived: true));
        }

        // The term of this offer can be newer than that of the earlier try.
        partial.Offer = offer;
        return partial.Writer.BodyBytes;
    }

    public void Add(ReadOnlySpan<byte> piece)
    {
        // The first piece is always read, so that a snapshot of an unknown format never replaces the log.
        var isFirst = _partial!.Writer.BodyBytes == 0;
        _partial.Writer.Write(piece);
        if (isFirst || !_loadsLater)
        {
            _partial.Reader.Feed(piece);
        }
    }

    /// <summary>The last byte has arrived. Checks the snapshot, makes it durable and gives it to the replica.</summary>
    /// <exception cref="PeerProtocolException">The size or the checksum is wrong.</exception>
    public void Complete(long bytes, uint checksum)
    {
        var (offer, writer, reader) = (_partial!.Offer, _partial.Writer, _partial.Reader);
        if (writer.BodyBytes != bytes || writer.BodyChecksum != checksum)
        {
            Drop();
            throw new PeerProtocolException(
                $"the snapshot at entry {offer.Snapshot.Index} arrived damaged ({writer.BodyBytes} of {bytes} bytes)"
            );
        }

        var space = _loadsLater ? null : reader.Complete();
        writer.Commit();
        _loadsLater = false;
        Drop();
        events.SnapshotReceived(offer.Snapshot.Index.Value, offer.From.ToString(), bytes);
        received(new(offer, space) { From = offer.From });
    }

    /// <summary>Deletes the bytes that have arrived.</summary>
    public void Drop()
    {
        _partial?.Writer.Dispose();
        _partial = null;
    }

    private sealed class Partial(RaftMessage.InstallSnapshot offer, SnapshotWriter writer)
    {
        public RaftMessage.InstallSnapshot Offer { get; set; } = offer;

        public SnapshotWriter Writer { get; } = writer;

        public KeySpaceSnapshotReader Reader { get; } = new();
    }
}

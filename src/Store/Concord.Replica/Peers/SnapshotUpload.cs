using System.Net.Sockets;
using Concord.Raft;
using Concord.Storage;

namespace Concord.Replica.Peers;

/// <summary>
/// The sending side of one transfer of a snapshot, in steps of one frame. The transport calls them in the order in
/// which they stand here. After a failure it may begin again, and the transfer continues where it stopped.
/// </summary>
/// <param name="addresses">Returns the present addresses of the member.</param>
/// <param name="done">See <see cref="SnapshotSender"/>, also for <paramref name="unreadable"/>.</param>
internal sealed class SnapshotUpload(
    RaftMessage.InstallSnapshot offer,
    PeerOptions options,
    SnapshotStore snapshots,
    Func<MemberId, IReadOnlyList<string>> addresses,
    Action<MemberId, bool> done,
    Action<LogIndex> unreadable,
    PeerLog events,
    CancellationToken stop
) : IDisposable
{
    private readonly TaskCompletionSource _ended = new();
    private SnapshotReader? _file;
    private ReadOnlyMemory<byte> _restOfChunk;
    private uint _checksum;
    private long _sent;
    private long _began;
    private long _bodyBegan;
    private int _attempts;
    private bool _isDelivered;

    /// <summary>Cancelled when a later transfer replaces this one, or when the replica stops.</summary>
    public CancellationToken Stop => stop;

    /// <summary>Completes when the transport has disposed the upload.</summary>
    public Task Ended => _ended.Task;

    public PeerHello Hello => options.HelloTo(offer.To, PeerConnectionKind.Snapshot);

    /// <summary>The bytes that the other member has from an earlier try.</summary>
    public long Known { get; private set; }

    /// <summary>How long the next piece has to wait for the speed limit. Negative if it is late.</summary>
    public TimeSpan Pause =>
        TimeSpan.FromSeconds((double)_sent / options.SnapshotBytesPerSecond) - options.Time.GetElapsedTime(_bodyBegan);

    private long Index => offer.Snapshot.Index.Value;

    /// <summary>True for the errors of connection and file, which belong to <see cref="Fail"/>.</summary>
    public static bool IsExpected(Exception error) =>
        error is IOException or SocketException or ObjectDisposedException or OperationCanceledException
        || IsOfFile(error);

    /// <summary>Begins a try. Returns the addresses to connect to, at least one.</summary>
    public IReadOnlyList<string> Begin()
    {
        if (++_attempts == 1)
        {
            events.SnapshotSending(Index, offer.To.ToString());
        }

        (_restOfChunk, _checksum, _sent, _began) = (default, 0, 0, options.Time.GetTimestamp());
        _file = snapshots.Open(new(offer.Snapshot.Index, offer.Snapshot.Term));
        return addresses(offer.To) is { Count: > 0 } urls
            ? urls
            : throw new PeerProtocolException("its address is not known");
    }

    public void WriteOffer(FrameBuffer output) => SnapshotFrames.WriteOffer(offer, output);

    /// <summary>Reads the answer to the offer. False if the member needs no snapshot, which ends the upload.</summary>
    public bool ReadAnswer(FrameReader reader)
    {
        Known = SnapshotFrames.ReadNumber(reader);
        _bodyBegan = options.Time.GetTimestamp();
        if (Known == SnapshotFrames.NotWanted)
        {
            Delivered(0);
        }

        return !_isDelivered;
    }

    /// <summary>Writes the next piece. False if it has written the end instead.</summary>
    public bool WriteNext(FrameBuffer output)
    {
        var file = _file!;
        if (_restOfChunk.IsEmpty && !file.TryReadChunk(out _restOfChunk))
        {
            SnapshotFrames.WriteEnd(file.BodyBytes, _checksum, output);
            return false;
        }

        var piece = _restOfChunk.Span[..Math.Min(_restOfChunk.Length, options.SnapshotPieceBytes)];
        var known = (int)Math.Clamp(Known - (file.BodyBytes - _restOfChunk.Length), 0, piece.Length);
        _restOfChunk = _restOfChunk[piece.Length..];
        _checksum = Crc32C.Append(_checksum, piece);
        _sent += piece.Length - known;

        // A piece that the receiver already has is sent empty. Otherwise the receiver could time out while this side
        // reads many such pieces.
        SnapshotFrames.WritePiece(piece[known..], output);
        return true;
    }

    public void ReadConfirmation(FrameReader reader) => Delivered(SnapshotFrames.ReadNumber(reader));

    /// <summary>Ends a try that has failed. Returns the pause before the next one, or null if there is none.</summary>
    public TimeSpan? Fail(Exception error)
    {
        _file?.Dispose();
        _file = null;
        if (stop.IsCancellationRequested && !IsOfFile(error))
        {
            return null;
        }

        events.SnapshotNotSent(Index, offer.To.ToString(), error.Message);
        if (IsOfFile(error))
        {
            // Another try would fail too. The replica writes a new snapshot, and Raft tries again.
            unreadable(offer.Snapshot.Index);
            return null;
        }

        return _attempts < options.SnapshotAttempts ? options.RetryMax : null;
    }

    /// <summary>Reports the outcome, unless the upload was cancelled.</summary>
    public void Dispose()
    {
        _file?.Dispose();
        if (!stop.IsCancellationRequested)
        {
            done(offer.To, _isDelivered);
        }

        _ended.SetResult();
    }

    private static bool IsOfFile(Exception error) =>
        error is DiskException or StorageDamagedException or StorageMismatchException;

    private void Delivered(long bytes)
    {
        _isDelivered = true;
        var milliseconds = (long)options.Time.GetElapsedTime(_began).TotalMilliseconds;
        events.SnapshotSent(Index, offer.To.ToString(), bytes, milliseconds);
    }
}

using System.Buffers;
using Concord.Mvcc;
using Concord.Raft;
using Concord.Raft.Stores;
using Concord.Replica;
using Concord.Replica.Peers;
using Concord.Replica.Stores;
using Concord.Simulator.Disk;
using Concord.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Replica;

/// <summary>The file of a partly loaded snapshot exists as long as its state is in memory.</summary>
public sealed class StoreSnapshotLoadTests : IDisposable
{
    private static readonly PeerLog Log = new(NullLogger.Instance);
    private static readonly RaftMessage.InstallSnapshot Offer = new(
        new(1),
        new(2),
        new(3),
        new(new(50), new(3), Membership.Of(new MemberId(1), new MemberId(2)))
    );

    private readonly SimulatedDisk _disk = new(seed: 2);
    private readonly ReplicaStorage _storage;
    private LogIndex _applied;

    public StoreSnapshotLoadTests() =>
        _storage = ReplicaStorage.Open(_disk, new(1, 2, "n2"), new() { SegmentBytes = 64 << 10 }, out _);

    public void Dispose() => _storage.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_load_that_fails_leaves_nothing(bool isMissing)
    {
        Load(number =>
            number == 0 ? FirstPiece()
            : isMissing ? null
            : throw new VoterStoreException("The store does not answer.")
        );

        Assert.Empty(_disk.List("snapshots"));
    }

    [Fact]
    public void A_load_ends_when_the_member_has_got_its_entries_in_another_way()
    {
        var asked = 0;

        Load(number =>
        {
            asked++;
            _applied = Offer.Snapshot.Index;
            return number == 0 ? FirstPiece() : null;
        });

        Assert.Equal(1, asked);
        Assert.Empty(_disk.List("snapshots"));
    }

    [Fact]
    public void A_load_first_drops_an_interrupted_transfer_of_another_member()
    {
        using var receiver = new SnapshotReceiver(_storage.Snapshots, () => _applied, static _ => { }, Log);
        var frames = new FrameBuffer();
        SnapshotFrames.WriteOffer(Offer, frames);
        using (var connection = new MemoryStream(frames.Written.ToArray()))
        using (var transfer = receiver.Begin(Offer.From, connection))
        {
            Assert.True(transfer.Take(new(connection), new()));
        }

        var left = Assert.Single(_disk.List("snapshots"));
        var isKept = true;

        Load(
            _ =>
            {
                isKept = _disk.List("snapshots").Contains(left);
                return null;
            },
            receiver
        );

        Assert.False(isKept);
    }

    private static byte[] FirstPiece()
    {
        const byte Body = 1;
        var body = new ArrayBufferWriter<byte>();
        new KeySpaceSnapshotWriter(new KeySpace().View).WriteNext(body, 1 << 10);
        return [Body, body.WrittenSpan[0]];
    }

    private void Load(Func<int, byte[]?> pieces, SnapshotReceiver? fromMembers = null)
    {
        using var store = new PieceStore(pieces);
        var intake = new SnapshotIntake(_storage.Snapshots, () => _applied, static _ => { }, Log);
        new StoreSnapshotCopies(
            _storage.Snapshots,
            intake,
            fromMembers,
            new ReplicaLog(NullLogger.Instance),
            run: 1,
            static work => work()
        ).Begin(store, new SnapshotWork.Load("name", Offer), static _ => { });
    }

    private sealed class PieceStore(Func<int, byte[]?> pieces) : IVoterStore
    {
        public int BlockBytesMax => 1 << 20;

        public int CommandBytesMax => 1 << 20;

        public byte[]? LoadPiece(string snapshot, int number) => pieces(number);

        public void Ask(StoreRequest request, Action<StoreAnswer> answer) => throw new NotSupportedException();

        public void SavePiece(string snapshot, int number, ReadOnlyMemory<byte> piece) =>
            throw new NotSupportedException();

        public int CountPieces(string snapshot) => throw new NotSupportedException();

        public void Remove(string snapshot) => throw new NotSupportedException();

        public void Dispose() { }
    }
}

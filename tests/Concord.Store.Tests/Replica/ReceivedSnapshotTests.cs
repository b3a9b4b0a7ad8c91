using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;
using Concord.Replica;
using Concord.Replica.Peers;
using Concord.Simulator.Disk;
using Concord.Storage;
using Concord.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Replica;

/// <summary>Tests a follower with a full disk that receives snapshots from its leader.</summary>
public sealed class ReceivedSnapshotTests : IDisposable
{
    private const int EntryBytes = 2000;

    private static readonly MemberId Me = new(1);
    private static readonly MemberId Leader = new(2);
    private static readonly Term Term = new(1);
    private static readonly Membership Members = Membership.Of(Me, Leader);

    private readonly SimulatedDisk _disk = new(seed: 1);
    private readonly ReplicaStorage _storage;
    private readonly WatchHub _watches;
    private readonly NodeCore _node;
    private readonly LogWriter _writer;
    private readonly PeerMessageHandler _handler;
    private readonly KeySpace _fromFile = new();
    private ulong _lastWrite;

    public ReceivedSnapshotTests()
    {
        _node = new(new(), new() { Id = Me, Seed = 1 }, RecoveredState.NewGroup(Members), new KeySpace());
        _watches = WatchHub.Stepped(
            _node.View,
            TimeProvider.System,
            Timeout.InfiniteTimeSpan,
            waitingMax: 1,
            skipsOnCatchUp: false
        );
        var network = new SentMessages();
        var options = new ReplicaOptions
        {
            Identity = new(1, Me.Value, "n1"),
            Storage = new() { SegmentBytes = 8192 },
            Steps = new()
            {
                Seed = 1,
                Transport = static _ => throw new InvalidOperationException("This test has no connections."),
                Network = _ => network,
                Received = static message => message,
                Watches = _ => _watches,
                TurnIsDue = static () => { },
                WriteIsDue = static () => { },
                RunOnPool = static _ => { },
                RunOnThread = static _ => { },
            },
        };
        _storage = ReplicaStorage.Open(_disk, options.Identity, options.Storage, out _);
        var events = new ReplicaLog(NullLogger.Instance);
        var shared = new ReplicaSharedState(_watches, _node.View, 0, events, options);
        _writer = new(_storage, events, options, static _ => { }, shared.Inbox, shared.Fail);
        var calls = new ReplicaCalls(shared, options);
        _handler = new(
            _node,
            calls,
            new(_node, calls, network, options.ElectionTicks, options.PendingBytesMax),
            network,
            new(shared, network, Me, events, options.Steps.RunOnThread),
            new(network),
            new(network, TimeProvider.System, Me),
            _writer,
            snapshot =>
            {
                _storage.Snapshots.Open(new(snapshot.Index, snapshot.Term)).Dispose();
                return _fromFile;
            }
        );
    }

    public void Dispose()
    {
        _storage.Dispose();
        _watches.Dispose();
    }

    /// <summary>
    /// The node's log has the entries of the second snapshot, so the node still installs the first one. Meanwhile, the
    /// log writer adopts the second one and deletes the file of the first to make room.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_node_installs_a_snapshot_whose_file_made_room_for_a_newer_one(bool isLoaded)
    {
        Append(after: 0, count: 3);
        Assert.True(_writer.StepTake());
        Assert.True(_writer.StepAppend());
        _writer.StepFlush();
        Report();
        _disk.CapacityBytes = _disk.UsedBytes + 9000;
        Append(after: 3, count: 5);
        Assert.True(_writer.StepTake());
        Assert.False(_writer.StepAppend());

        var (first, state) = Receive(10, isLoaded);
        Append(after: 10, count: 4, bytes: 10);
        Receive(13);
        Assert.True(_writer.StepTake());
        Assert.True(_writer.StepAppend());
        _writer.StepFlush();
        Assert.Equal([new LogPosition(new(13), Term)], _storage.Snapshots.List());

        _node.Persisted(_lastWrite);
        var install = _node.TakeEffects().Install;

        Assert.Equal(first, install);
        Assert.Same(state ?? _fromFile, _handler.TakeReceived(first)?.Space);
    }

    private void Append(long after, int count, int bytes = EntryBytes)
    {
        // These entries fill the log without a change of the state.
        LogEntry[] entries =
        [
            .. Enumerable
                .Range(1, count)
                .Select(i => new LogEntry(new(after + i), Term, EntryKind.Empty, new byte[bytes])),
        ];
        var previousTerm = after == 0 ? Term.Zero : Term;
        _node.Receive(
            new RaftMessage.AppendEntries(Leader, Me, Term, new(after), previousTerm, entries, LogIndex.Zero)
        );
        Write();
    }

    private (SnapshotMetadata Snapshot, KeySpace? State) Receive(long index, bool isLoaded = true)
    {
        var (snapshot, state) = (new SnapshotMetadata(new(index), Term, Members), isLoaded ? new KeySpace() : null);
        using (var file = _storage.Snapshots.Create(snapshot))
        {
            file.Write(new byte[100]);
            file.Commit();
        }

        _handler.Receive(new PeerMessage.Snapshot(new(Leader, Me, Term, snapshot), state) { From = Leader });
        Write();
        return (snapshot, state);
    }

    private void Write()
    {
        foreach (var write in _node.TakeEffects().Writes)
        {
            _lastWrite = write.Sequence;
            _writer.Write(write);
        }
    }

    private void Report()
    {
        _node.Persisted(_lastWrite);
        _node.TakeEffects();
    }
}

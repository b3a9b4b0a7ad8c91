using System.Buffers;
using System.Threading.Channels;
using Concord.Mvcc;
using Concord.Raft;
using Concord.Replica.Peers;
using Concord.Simulator.Disk;
using Concord.Storage;
using Concord.Tests.Replica;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Peers;

public sealed class SnapshotTransferTests
{
    private static readonly PeerLog Log = new(NullLogger.Instance);
    private static readonly SnapshotMetadata Metadata = new(
        new(50),
        new(3),
        Membership.Of(new MemberId(1), new MemberId(2))
    );

    private readonly Channel<PeerMessage.Snapshot> _received = Channel.CreateUnbounded<PeerMessage.Snapshot>();
    private readonly Channel<bool> _done = Channel.CreateUnbounded<bool>();

    private static CancellationToken Patience => new CancellationTokenSource(TimeSpan.FromSeconds(30)).Token;

    [Fact]
    public async Task A_snapshot_arrives_whole_durable_and_loaded()
    {
        using var storage = Open(1);
        using var target = Open(2);
        var state = Write(storage, keys: 2000);
        using var receiver = Receiver(target);
        using PeerEnd a = new(1),
            b = new(2, snapshot: SocketTransport.Feeding(receiver));
        PeerEnd.Connect(a, b);
        using var sender = Sender(a, storage);

        sender.Send(Message);

        Assert.True(await _done.Reader.ReadAsync(Patience));
        var received = await _received.Reader.ReadAsync(Patience);
        Assert.Equal(Message.Snapshot.Index, received.Message.Snapshot.Index);
        Assert.Equal(HashOf(state.View), HashOf(received.Space!.View));
        Assert.Equal([new LogPosition(new(50), new(3))], target.Snapshots.List());
    }

    /// <summary>A server that returns at another address needs the snapshot before it can announce it.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_snapshot_goes_to_a_told_address_only_where_a_store_decides(bool storeDecides)
    {
        using var storage = Open(1);
        using var target = Open(2);
        Write(storage, keys: 10);
        using var receiver = Receiver(target);
        using PeerEnd a = new(1),
            b = new(2, snapshot: SocketTransport.Feeding(receiver));
        var membership = Membership.Of(a.Id, b.Id);
        if (storeDecides)
        {
            membership = Membership.Of(new MemberId(MemberId.FirstStore)) with { Learners = [a.Id, b.Id] };
        }

        // Nothing accepts the connection at the agreed address: it belongs to another member now.
        var directory = Concord.Node.MemberDirectory.Empty.With(b.Id, new("n2", [a.Url], []));
        a.Network.Follow(membership with { Context = directory.Encode() });
        var cluster = b.Options.Identity.ClusterId;
        var hello = new PeerHello(PeerVersions.Spoken, PeerConnectionKind.Messages, cluster, b.Id, a.Id, "n2", [b.Url]);
        using var connection = PeerConnection.Open(new(a.Url), hello, b.Options, Patience);
        using var sender = Sender(a, storage);

        sender.Send(Message);

        Assert.Equal(storeDecides, await _done.Reader.ReadAsync(Patience));
        Assert.Equal(storeDecides, target.Snapshots.List().Contains(new LogPosition(new(50), new(3))));
    }

    [Fact]
    public async Task A_transfer_that_breaks_off_goes_on_where_it_was()
    {
        using var storage = Open(1);
        using var target = Open(2);
        var state = Write(storage, keys: 20_000);
        using var receiver = Receiver(target);
        using PeerEnd a = new(1),
            b = new(2, snapshot: SocketTransport.Feeding(receiver));

        // Each connection breaks after a third of the snapshot. If each try started from the beginning, none would
        // succeed.
        await using var proxy = new CuttingProxy(
            b.Port,
            [.. Enumerable.Repeat(1_700_000L, a.Options.SnapshotAttempts)]
        );
        using var sender = Sender(a, storage, proxy.Url);

        sender.Send(Message);

        Assert.True(await _done.Reader.ReadAsync(Patience));
        Assert.Equal(HashOf(state.View), HashOf((await _received.Reader.ReadAsync(Patience)).Space!.View));
    }

    /// <summary>
    /// The receiver gives up a connection that is silent for some seconds. Reading a large file up to the place where
    /// the transfer broke off can take longer.
    /// </summary>
    [Fact]
    public async Task The_sender_is_heard_while_it_reads_what_the_other_member_has_already()
    {
        const int Known = 4_000_000;
        using var storage = Open(1);
        Write(storage, keys: 20_000);
        var pieces = new List<int>();
        using PeerEnd a = new(1),
            b = new(2, snapshot: Receive);
        PeerEnd.Connect(a, b);
        using var sender = Sender(a, storage);

        sender.Send(Message);

        Assert.True(await _done.Reader.ReadAsync(Patience));
        const int ChunkBytes = 256 << 10;
        Assert.Equal(Known / ChunkBytes, pieces.Count(static length => length == 0));

        void Receive(MemberId from, PeerConnection connection)
        {
            Assert.True(connection.Reader.TryRead(out _));
            var frames = new FrameBuffer();
            SnapshotFrames.WriteNumber(Known, frames);
            connection.Send(frames);
            long bytes;
            while (SnapshotFrames.TryReadPiece(connection.Reader, out var piece, out bytes, out _))
            {
                pieces.Add(piece.Length);
            }

            frames.Clear();
            SnapshotFrames.WriteNumber(bytes, frames);
            connection.Send(frames);
        }
    }

    /// <summary>
    /// The receiver ends an earlier transfer when a later one begins. Two senders would try again and again, and
    /// interrupt each other each time.
    /// </summary>
    [Fact]
    public async Task A_second_transfer_to_a_member_replaces_the_first()
    {
        using var storage = Open(1);
        using var target = Open(2);
        Write(storage, keys: 10);
        using var receiver = Receiver(target);
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var connections = 0;
        using PeerEnd a = new(1),
            b = new(2, snapshot: Receive);
        PeerEnd.Connect(a, b);
        using (var sender = Sender(a, storage))
        {
            sender.Send(Message);
            await begun.Task.WaitAsync(Patience);
            sender.Send(Message with { Term = Message.Term.Next });
            Assert.True(await _done.Reader.ReadAsync(Patience));
        }

        Assert.False(_done.Reader.TryRead(out _));
        Assert.Equal(2, connections);

        void Receive(MemberId from, PeerConnection connection)
        {
            if (Interlocked.Increment(ref connections) > 1)
            {
                SocketTransport.Feeding(receiver)(from, connection);
                return;
            }

            // The offer gets no answer until the sender gives up.
            Assert.True(connection.Reader.TryRead(out _));
            begun.SetResult();
            Assert.False(connection.Reader.TryRead(out _));
        }
    }

    [Fact]
    public async Task A_member_that_is_further_ahead_declines_the_snapshot_and_the_leader_continues()
    {
        using var storage = Open(1);
        using var target = Open(2);
        Write(storage, keys: 10);
        using var receiver = Receiver(target, applied: 50);
        using PeerEnd a = new(1),
            b = new(2, snapshot: SocketTransport.Feeding(receiver));
        PeerEnd.Connect(a, b);
        using var sender = Sender(a, storage);

        sender.Send(Message);

        Assert.True(await _done.Reader.ReadAsync(Patience));
        Assert.Empty(target.Snapshots.List());
        Assert.False(_received.Reader.TryRead(out _));
    }

    [Fact]
    public async Task A_transfer_to_an_unreachable_member_is_reported_as_failed()
    {
        using var storage = Open(1);
        Write(storage, keys: 10);
        using PeerEnd a = new(1);
        string url;
        using (PeerEnd gone = new(2))
        {
            url = gone.Url;
        }

        using var sender = Sender(a, storage, url);

        sender.Send(Message);

        Assert.False(await _done.Reader.ReadAsync(Patience));
    }

    [Fact]
    public async Task A_transfer_to_a_full_disk_fails_and_leaves_no_file()
    {
        using var storage = Open(1);
        var disk = new SharedDisk(new SimulatedDisk(seed: 2));
        using var target = ReplicaStorage.Open(disk, new(1, 2, "n2"), new() { SegmentBytes = 64 << 10 }, out _);
        Write(storage, keys: 20_000);
        using var receiver = Receiver(target);
        using PeerEnd a = new(1),
            b = new(2, snapshot: SocketTransport.Feeding(receiver));
        PeerEnd.Connect(a, b);
        using var sender = Sender(a, storage);
        disk.Change(d => d.CapacityBytes = d.UsedBytes + 700_000);

        sender.Send(Message);

        Assert.False(await _done.Reader.ReadAsync(Patience));
        Assert.Empty(target.Snapshots.List());
    }

    [Fact]
    public async Task A_snapshot_is_refused_until_the_earlier_one_is_installed()
    {
        using var storage = Open(1);
        using var target = Open(2);
        Write(storage, keys: 10);
        var isInstalling = true;
        using var receiver = new SnapshotReceiver(
            target.Snapshots,
            static () => LogIndex.Zero,
            static _ => { },
            Log,
            isInstalling: () => Volatile.Read(ref isInstalling)
        );
        using PeerEnd a = new(1),
            b = new(2, snapshot: SocketTransport.Feeding(receiver));
        PeerEnd.Connect(a, b);
        using var sender = Sender(a, storage);

        sender.Send(Message);
        Assert.False(await _done.Reader.ReadAsync(Patience));
        Assert.Empty(target.Snapshots.List());

        Volatile.Write(ref isInstalling, false);
        sender.Send(Message);
        Assert.True(await _done.Reader.ReadAsync(Patience));
    }

    [Fact]
    public void A_snapshot_whose_checksum_is_not_the_senders_is_not_kept()
    {
        using var source = Open(1);
        using var target = Open(2);
        Write(source, keys: 10);
        var intake = new SnapshotIntake(
            target.Snapshots,
            static () => LogIndex.Zero,
            message => _received.Writer.TryWrite(message),
            Log
        );
        using var file = source.Snapshots.Open(new(Metadata.Index, Metadata.Term));
        Assert.True(file.TryReadChunk(out var body));
        intake.Begin(Message);
        intake.Add(body.Span);

        Assert.Throws<PeerProtocolException>(() => intake.Complete(body.Length, Crc32C.Compute(body.Span) ^ 1));

        Assert.Empty(target.Snapshots.List());
        Assert.False(_received.Reader.TryRead(out _));
    }

    /// <summary>Otherwise a member without the memory for both states would end at each start.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_a_crash_in_a_transfer_one_snapshot_is_stored_without_being_loaded(bool crashes)
    {
        var disk = new SharedDisk(new SimulatedDisk(seed: 2));
        var body = new ArrayBufferWriter<byte>();
        new KeySpaceSnapshotWriter(new KeySpace().Publish()).WriteNext(body, int.MaxValue);
        using (var before = Start(out var interrupted))
        {
            _ = before.Snapshots.Create(Metadata);
            interrupted.Begin(Message);
            if (!crashes)
            {
                interrupted.Drop();
            }
        }

        using var target = Start(out var intake);
        intake.Begin(Message);
        Assert.Throws<FormatException>(() => intake.Add([99]));
        intake.Drop();

        Assert.Equal(crashes, Receive(50) is null);
        Assert.Single(target.Snapshots.List());
        Assert.NotNull(Receive(60));

        ReplicaStorage Start(out SnapshotIntake made)
        {
            var storage = ReplicaStorage.Open(disk, new(1, 2, "n2"), new() { SegmentBytes = 64 << 10 }, out _);
            made = new(storage.Snapshots, static () => LogIndex.Zero, one => _received.Writer.TryWrite(one), Log);
            return storage;
        }

        KeySpace? Receive(long index)
        {
            intake.Begin(Message with { Snapshot = Metadata with { Index = new(index) } });
            intake.Add(body.WrittenSpan);
            intake.Complete(body.WrittenCount, Crc32C.Compute(body.WrittenSpan));
            Assert.True(_received.Reader.TryRead(out var received));
            return received.Space;
        }
    }

    [Fact]
    public async Task A_partial_snapshot_is_deleted_when_the_log_has_overtaken_it()
    {
        using var storage = Open(1);
        var disk = new SharedDisk(new SimulatedDisk(seed: 2));
        using var target = ReplicaStorage.Open(disk, new(1, 2, "n2"), new() { SegmentBytes = 64 << 10 }, out _);
        Write(storage, keys: 20_000);
        var applied = 49L;
        using var receiver = new SnapshotReceiver(
            target.Snapshots,
            () => new(Volatile.Read(ref applied)),
            _ => Assert.Fail("the snapshot was not complete"),
            Log
        );
        using PeerEnd a = new(1),
            b = new(2, snapshot: SocketTransport.Feeding(receiver));
        await using var proxy = new CuttingProxy(b.Port, [.. Enumerable.Repeat(300_000L, 100)]);
        using (var sender = Sender(a, storage, proxy.Url))
        {
            sender.Send(Message);
            Assert.False(await _done.Reader.ReadAsync(Patience));
        }

        // A sender may still continue.
        receiver.DropOvertaken();
        Assert.Single(disk.List("snapshots"));

        Volatile.Write(ref applied, 50);
        Assert.True(
            SpinWait.SpinUntil(
                () =>
                {
                    receiver.DropOvertaken();
                    return disk.List("snapshots").Count == 0;
                },
                TimeSpan.FromSeconds(30)
            )
        );
    }

    private static RaftMessage.InstallSnapshot Message => new(new(1), new(2), new(4), Metadata);

    private static ReplicaStorage Open(ulong member) =>
        ReplicaStorage.Open(
            new SharedDisk(new SimulatedDisk(seed: (int)member)),
            new(1, member, $"n{member}"),
            new() { SegmentBytes = 64 << 10 },
            out _
        );

    private static KeySpace Write(ReplicaStorage storage, int keys)
    {
        var space = new KeySpace();
        for (var i = 0; i < keys; i++)
        {
            space.Apply(
                new WriteCommand(
                    new PutOperation(System.Text.Encoding.ASCII.GetBytes($"key/{i:d6}"), new byte[200 + i % 50])
                )
            );
        }

        space.Publish();
        using var file = storage.Snapshots.Create(Metadata);
        var source = new KeySpaceSnapshotWriter(space.View);
        var piece = new ArrayBufferWriter<byte>();
        while (source.WriteNext(piece, 64 << 10)) { }

        file.Write(piece.WrittenSpan);
        file.Commit();
        return space;
    }

    private static uint HashOf(KeySpaceView view)
    {
        Assert.Equal(StoreError.None, view.Hash(0, out var hash));
        return hash;
    }

    private SnapshotReceiver Receiver(ReplicaStorage storage, long applied = 0) =>
        new(storage.Snapshots, () => new(applied), message => _received.Writer.TryWrite(message), Log);

    /// <param name="url">The address of member 2. By default, the sender's network knows it.</param>
    private SnapshotSender Sender(PeerEnd from, ReplicaStorage storage, string? url = null)
    {
        if (url is not null)
        {
            var directory = Concord.Node.MemberDirectory.Empty.With(new(2), new("n2", [url], []));
            from.Network.Follow(Membership.Of(from.Id, new MemberId(2)) with { Context = directory.Encode() });
        }

        return new(
            from.Options,
            storage.Snapshots,
            from.Network,
            (_, delivered) => _done.Writer.TryWrite(delivered),
            static _ => { },
            Log
        );
    }
}

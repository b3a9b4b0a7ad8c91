using System.Buffers.Binary;
using System.Collections;
using System.IO.Pipelines;
using System.Text;
using Concord.Api.Etcd;
using Concord.Mvcc;
using Concord.Protocol.Etcd;
using Concord.Store;
using Google.Protobuf;

namespace Concord.Tests.Etcd;

/// <summary>The handwritten code must write the same bytes as the generated messages.</summary>
public sealed class WatchOutputTests
{
    private readonly KeySpace _space = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Events_are_written_as_the_generated_message_writes_them(bool previousPairs)
    {
        var (changes, view) = Changes();
        var header = new ResponseHeader
        {
            ClusterId = ulong.MaxValue,
            MemberId = 7,
            RaftTerm = 3,
            Revision = view.Revision,
        };
        var expected = new List<byte[]>();
        var pipe = new Pipe(new(pauseWriterThreshold: 0));
        var output = new WatchOutput(pipe.Writer);
        foreach (var one in (IReadOnlyList<KeyVersion>[])[changes, [changes[0]], changes])
        {
            foreach (var watchId in (long[])[0, 1, 127, 128, 1L << 40])
            {
                var events = new WatchNotice.Events(watchId, view.Revision, one, view.CompactedRevision);
                output.Add(header, events, previousPairs);
                expected.Add(ToAnswer(header, events, previousPairs).ToByteArray());
            }

            // There is another answer in between, then another header, and a flush that removes the bytes that could be
            // copied.
            var created = new WatchResponse
            {
                Header = header,
                WatchId = 5,
                Created = true,
            };
            output.Add(created);
            expected.Add(created.ToByteArray());
            header = new ResponseHeader { Revision = header.Revision + 1 };
            if (output.IsFull)
            {
                Assert.True(await output.FlushAsync(TestContext.Current.CancellationToken));
            }
        }

        Assert.True(await output.FlushAsync(TestContext.Current.CancellationToken));
        await pipe.Writer.CompleteAsync();
        Assert.Equal(expected, await MessagesAsync(pipe.Reader));
    }

    [SystemTest]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Fragments_are_written_as_the_generated_messages_write_them(bool previousPairs)
    {
        var (changes, view) = Changes();
        var header = new ResponseHeader { Revision = view.Revision };
        var events = new WatchNotice.Events(3, view.Revision, changes, view.CompactedRevision);
        foreach (var bytesMax in Enumerable.Range(1, 150).Append(30_000))
        {
            var pipe = new Pipe(new(pauseWriterThreshold: 0));
            var output = new WatchOutput(pipe.Writer);
            foreach (var (part, hasMore) in WatchOutput.Split(header, events, previousPairs, bytesMax))
            {
                output.Add(header, part, previousPairs, hasMore);
            }

            Assert.True(await output.FlushAsync(TestContext.Current.CancellationToken));
            await pipe.Writer.CompleteAsync();
            var expected = WatchAnswers.Split(header, 3, WatchAnswers.ToEvents(events, previousPairs), bytesMax);
            Assert.Equal(expected.Select(static one => one.ToByteArray()), await MessagesAsync(pipe.Reader));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Repeated_events_are_written_as_the_generated_message_writes_them_if_they_have_room(bool hasRoom)
    {
        var (changes, view) = Changes();
        var header = new ResponseHeader { Revision = view.Revision };
        var events = new WatchNotice.Events(3, view.Revision, [changes[0]], view.CompactedRevision);
        long[] ids = [0, 0, 127, 5, 128, -1, -2, 0, .. Enumerable.Range(1000, 1000)];
        var pipe = new Pipe(new(pauseWriterThreshold: 0));
        var output = new WatchOutput(pipe.Writer, _ => hasRoom);

        output.Add(header, events, previousPairs: false);
        var repeated = output.Repeat([.. ids.Select(static id => new WatchTarget(id, null))]);

        Assert.True(await output.FlushAsync(TestContext.Current.CancellationToken));
        await pipe.Writer.CompleteAsync();
        Assert.Equal(hasRoom ? ids.Length : 0, repeated);
        Assert.Equal(
            ids[..repeated]
                .Prepend(3)
                .Select(id => ToAnswer(header, events with { WatchId = id }, false).ToByteArray()),
            await MessagesAsync(pipe.Reader)
        );
    }

    [Fact]
    public void Events_that_are_written_in_parts_are_not_repeated()
    {
        var space = new KeySpace();
        space.Apply(new WriteCommand(new PutOperation("k"u8.ToArray(), new byte[300_000])));
        List<KeyVersion> changes = [];
        space.Publish().ReadChanges(KeyRange.All, 2, 1, changes);
        var output = new WatchOutput(new Pipe().Writer);

        output.Add(new() { Revision = 2 }, new(0, 2, changes, 0), previousPairs: false);

        Assert.True(output.LongBytes > 0);
        Assert.Equal(0, output.Repeat([new(1, null)]));
    }

    [Fact]
    public void A_fragment_of_many_small_events_takes_no_memory_for_each()
    {
        var (changes, view) = Changes();
        var header = new ResponseHeader { Revision = view.Revision };
        var events = new WatchNotice.Events(3, view.Revision, [.. Enumerable.Repeat(changes[0], 200_000)], 0);
        var output = new WatchOutput(new Pipe().Writer);
        var before = GC.GetAllocatedBytesForCurrentThread();

        var (part, hasMore) = WatchOutput.Split(header, events, previousPairs: false, 2 << 20).First();
        output.Add(header, part, previousPairs: false, hasMore);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
        Assert.True(hasMore);
        Assert.InRange(output.LongPairs, 100_000, 199_999);
    }

    /// <summary>
    /// The replica drops compacted versions while a slow watcher gets its events. A previous version may then disappear
    /// at any moment. The event has it or not, but the message is whole.
    /// </summary>
    [Fact]
    public async Task Events_are_whole_although_their_previous_versions_are_dropped_meanwhile()
    {
        for (var read = 1; read <= 12; read++)
        {
            var space = new KeySpace();
            foreach (var value in (string[])["before", "after"])
            {
                space.Apply(new WriteCommand(new PutOperation("a"u8.ToArray(), Encoding.UTF8.GetBytes(value))));
            }

            var view = space.Publish();
            var changes = new List<KeyVersion>();
            view.ReadChanges(KeyRange.All, 3, 100, changes);
            var header = new ResponseHeader { Revision = 3 };
            var events = new WatchNotice.Events(1, 3, changes, view.CompactedRevision);
            var whole = ToAnswer(header, events, previousPairs: true);
            Assert.NotNull(Assert.Single(whole.Events).PrevKv);
            space.Apply(new CompactCommand(3));

            var pipe = new Pipe();
            var output = new WatchOutput(pipe.Writer);
            output.Add(
                header,
                events with
                {
                    Changes = new ObservedChanges(changes, read, () => space.Trim(100)),
                },
                previousPairs: true
            );
            await output.FlushAsync(TestContext.Current.CancellationToken);
            await pipe.Writer.CompleteAsync();

            var written = WatchResponse.Parser.ParseFrom(Assert.Single(await MessagesAsync(pipe.Reader)));
            if (Assert.Single(written.Events).PrevKv is null)
            {
                whole.Events[0].PrevKv = null;
            }

            Assert.Equal(whole, written);
        }
    }

    [Fact]
    public async Task A_long_message_is_written_as_fast_as_its_client_reads()
    {
        for (var i = 0; i < 100; i++)
        {
            Put($"{i}", new string('x', 20_000));
        }

        _space.Apply(new WriteCommand(new DeleteOperation(KeyRange.All)));
        var view = _space.Publish();
        var changes = new List<KeyVersion>();
        view.ReadChanges(KeyRange.All, view.Revision, 1000, changes);
        var (header, events) = (
            new ResponseHeader(),
            new WatchNotice.Events(1, view.Revision, changes, view.CompactedRevision)
        );
        var pipe = new Pipe();
        var output = new WatchOutput(pipe.Writer);

        output.Add(header, events, previousPairs: true);
        Assert.True(output.IsFull);
        var flush = output.FlushAsync(TestContext.Current.CancellationToken).AsTask();

        Assert.True(pipe.Reader.TryRead(out var first));
        Assert.InRange(first.Buffer.Length, 1, 100_000);
        pipe.Reader.AdvanceTo(first.Buffer.Start);
        var messages = MessagesAsync(pipe.Reader);
        Assert.True(await flush);
        await pipe.Writer.CompleteAsync();
        Assert.Equal(
            ToAnswer(header, events, previousPairs: true),
            WatchResponse.Parser.ParseFrom(Assert.Single(await messages))
        );
    }

    [Theory]
    [InlineData(0)]
    [InlineData(70_000)]
    public async Task Without_room_the_same_bytes_are_written_in_short_parts(int room)
    {
        var (small, _) = Changes();
        var longKey = new string('k', 40_000);
        Put(longKey, new string('v', 100_000), lease: 77);
        Put(longKey, "");
        _space.Apply(new WriteCommand(new DeleteOperation(KeyRange.All)));
        var view = _space.Publish();
        var all = new List<KeyVersion>();
        view.ReadChanges(KeyRange.All, 1, 100, all);
        var header = new ResponseHeader { Revision = view.Revision };
        var pipe = new Pipe(new(pauseWriterThreshold: 0));
        var reserved = 0L;
        var body = new Flushes(pipe.Writer, bytes => Assert.InRange(bytes, 0, Math.Max(16 << 10, reserved)));
        var output = new WatchOutput(body, bytes => bytes <= room && (reserved = bytes) > 0);
        var expected = new List<byte[]>();

        IReadOnlyList<KeyVersion> changed = [small[1]];
        foreach (var changes in Enumerable.Repeat(changed, 3000).Concat([small, small, small, small, all, all]))
        {
            var events = new WatchNotice.Events(1, view.Revision, changes, view.CompactedRevision);
            output.Add(header, events, previousPairs: true);
            expected.Add(ToAnswer(header, events, previousPairs: true).ToByteArray());
            if (output.IsFull)
            {
                Assert.True(await output.FlushAsync(TestContext.Current.CancellationToken));
                reserved = 0;
            }
        }

        await pipe.Writer.CompleteAsync();
        Assert.Equal(expected, await MessagesAsync(pipe.Reader));
    }

    [Fact]
    public async Task A_client_that_is_gone_ends_the_writing()
    {
        var pipe = new Pipe();
        var output = new WatchOutput(pipe.Writer);
        Assert.True(await output.FlushAsync(TestContext.Current.CancellationToken));
        output.Add(new WatchResponse { Created = true });
        await pipe.Reader.CompleteAsync();

        Assert.False(await output.FlushAsync(TestContext.Current.CancellationToken));
    }

    /// <summary>
    /// A new key, a changed one, one with a lease and an empty value, a large one, a deleted one, and one that was
    /// created again.
    /// </summary>
    private (IReadOnlyList<KeyVersion> Changes, KeySpaceView View) Changes()
    {
        _space.Apply(new LeaseGrantCommand(new LeaseId(77), 60));
        Put("a", "1");
        Put("a", "2");
        Put("leased", "", lease: 77);
        Put("large", new string('x', 20_000));
        _space.Apply(new WriteCommand(new DeleteOperation(KeyRange.Single(Encoding.UTF8.GetBytes("a")))));
        Put("a", "3");
        var view = _space.Publish();
        var changes = new List<KeyVersion>();
        view.ReadChanges(KeyRange.All, 1, 100, changes);
        Assert.Equal(6, changes.Count);
        return (changes, view);
    }

    private static WatchResponse ToAnswer(ResponseHeader header, WatchNotice.Events events, bool previousPairs) =>
        new()
        {
            Header = header,
            WatchId = events.WatchId,
            Events = { WatchAnswers.ToEvents(events, previousPairs) },
        };

    private void Put(string key, string value, long lease = 0) =>
        _space.Apply(
            new WriteCommand(
                new PutOperation(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value)) { Lease = new(lease) }
            )
        );

    private static async Task<List<byte[]>> MessagesAsync(PipeReader reader)
    {
        using var all = new MemoryStream();
        await reader.CopyToAsync(all, TestContext.Current.CancellationToken);
        var messages = new List<byte[]>();
        for (var rest = all.ToArray().AsMemory(); rest.Length > 0; )
        {
            Assert.Equal(0, rest.Span[0]);
            var size = BinaryPrimitives.ReadInt32BigEndian(rest.Span[1..]);
            messages.Add(rest.Slice(5, size).ToArray());
            rest = rest[(5 + size)..];
        }

        return messages;
    }

    /// <summary>Does something before the list is read for the given time.</summary>
    private sealed class ObservedChanges(IReadOnlyList<KeyVersion> changes, int read, Action before)
        : IReadOnlyList<KeyVersion>
    {
        private int _reads;

        public int Count => changes.Count;

        public KeyVersion this[int index]
        {
            get
            {
                if (++_reads == read)
                {
                    before();
                }

                return changes[index];
            }
        }

        public IEnumerator<KeyVersion> GetEnumerator() => changes.GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }

    /// <summary>Reports the size of each flush.</summary>
    private sealed class Flushes(PipeWriter inner, Action<long> flushed) : PipeWriter
    {
        public override void Advance(int bytes) => inner.Advance(bytes);

        public override Memory<byte> GetMemory(int sizeHint = 0) => inner.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => inner.GetSpan(sizeHint);

        public override void CancelPendingFlush() => inner.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            flushed(inner.UnflushedBytes);
            return inner.FlushAsync(cancellationToken);
        }
    }
}

using System.Text;
using Concord.Mvcc;
using Concord.Store;
using Concord.Tests.Client;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Replica;

public sealed class WatchHubTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly KeySpace _space = new();
    private readonly WatchHub _hub;

    public WatchHubTests() => _hub = new(_space.View, _time, TimeSpan.FromMinutes(10));

    private static CancellationToken Patience => new CancellationTokenSource(TimeSpan.FromSeconds(20)).Token;

    public void Dispose() => _hub.Dispose();

    [Fact]
    public async Task A_watch_is_confirmed_before_its_events_which_come_one_revision_at_a_time()
    {
        using var stream = _hub.OpenStream();
        Assert.Equal(0, stream.Create(new(KeyRange.Prefix("a"u8.ToArray()))));
        Put("a1");
        Put("b");
        Put("a2");

        Assert.Equal(new WatchNotice.Created(0, 1), await stream.ReadAsync(Patience));
        Assert.Equal([2L], await EventsAsync(stream));
        Assert.Equal([4L], await EventsAsync(stream));
        Assert.False(stream.TryRead(out _));
    }

    [Fact]
    public async Task Watches_that_share_a_notice_keep_their_own_number_state_and_view()
    {
        using var stream = _hub.OpenStream();
        for (var id = 0; id < 5; id++)
        {
            stream.Create(new(KeyRange.All) { State = $"state {id}", WithViews = id == 2 });
            await stream.ReadAsync(Patience);
        }

        Put("a");

        List<(long, string?, bool)> got = [];
        while (got.Count < 5)
        {
            var events = Assert.IsType<WatchNotice.Events>(await stream.ReadAsync(Patience));
            got.Add((events.WatchId, (string?)events.State, events.View is not null));
        }

        Assert.Equal(Enumerable.Range(0, 5).Select(id => ((long)id, (string?)$"state {id}", id == 2)), got.Order());
    }

    [Fact]
    public void A_shared_delivery_can_be_taken_in_parts_and_has_the_watches_of_its_revision()
    {
        using var hub = WatchHub.Stepped(_space.View, _time, TimeSpan.FromHours(1), 16, false);
        using var stream = hub.OpenStream();
        for (var id = 0; id < 5; id++)
        {
            stream.Create(new(KeyRange.All));
        }

        Put("a", hub);
        hub.Step();
        stream.Cancel(4);
        Put("a", hub);
        hub.Step();
        stream.Create(new(KeyRange.All), watchId: 9);
        Put("a", hub);
        hub.Step();

        List<WatchNotice> notices = [];
        for (var count = 3; count <= 21; count += 3)
        {
            stream.TryRead(notices, count);
            List<WatchNotice> waiting = [];
            stream.CopyWaiting(waiting);
            Assert.Equal((count, 21 - count), (notices.Count, waiting.Count));
        }

        Assert.Equal(
            ["2: 0 1 2 3 4", "3: 0 1 2 3", "4: 0 1 2 3 9"],
            notices
                .OfType<WatchNotice.Events>()
                .GroupBy(static one => one.Revision, static one => one.WatchId)
                .Select(static ids => $"{ids.Key}: {string.Join(' ', ids)}")
        );
    }

    [Fact]
    public async Task One_change_wakes_the_readers_of_many_streams()
    {
        var streams = Enumerable.Range(0, 1100).Select(_ => _hub.OpenStream()).ToList();
        foreach (var stream in streams)
        {
            stream.Create(new(KeyRange.All));
            Assert.True(stream.TryRead(out _));
        }

        var reads = streams.ConvertAll(EventsAsync);
        Put("a");

        // A read that the hub has promised to wake ignores its cancellation, so the test needs its own limit.
        var all = await Task.WhenAll(reads).WaitAsync(Patience);
        Assert.All(all, static revisions => Assert.Equal([2L], revisions));
    }

    [Fact]
    public void The_turn_of_the_replica_does_not_list_a_large_deletion()
    {
        const int Keys = 20_000;
        var space = new KeySpace();
        for (var i = 0; i < Keys; i++)
        {
            space.Apply(new WriteCommand(new PutOperation(BitConverter.GetBytes(i), default)));
        }

        using var hub = WatchHub.Stepped(space.Publish(), TimeProvider.System, TimeSpan.FromHours(1), 16, false);
        using var stream = hub.OpenStream();
        stream.Create(new(KeyRange.Single("other"u8.ToArray())));
        space.Apply(new WriteCommand(new DeleteOperation(KeyRange.All)));
        var view = space.Publish();

        var allocated = GC.GetAllocatedBytesForCurrentThread();
        hub.Notify(view);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, Keys);
        Assert.True(hub.Step());
        Assert.Equal(view.Revision, hub.Position);
    }

    [Fact]
    public void Cancelled_watches_leave_no_large_tables()
    {
        using var stream = _hub.OpenStream();
        var options = new WatchOptions(KeyRange.All);
        stream.Create(options);
        var ids = Enumerable.Range(0, 10_000).Select(_ => stream.Create(options)!.Value).ToList();
        ids.ForEach(id => stream.Cancel(id));
        while (stream.TryRead(out _)) { }

        Assert.InRange(stream.Capacity, 1, 500);
    }

    [Fact]
    public async Task Few_large_values_wait_for_a_slow_reader_and_the_others_come_from_the_history()
    {
        using var stream = _hub.OpenStream();
        stream.Create(new(KeyRange.All));
        for (var i = 0; i < 20; i++)
        {
            _space.Apply(new WriteCommand(new PutOperation("a"u8.ToArray(), new byte[1 << 20])));
        }

        Put("a");
        await Wait.UntilAsync(() => stream.State.Behind == 1, "the watch is behind");
        Assert.InRange(stream.State.Waiting, 2, 5);

        Assert.IsType<WatchNotice.Created>(await stream.ReadAsync(Patience));
        var revisions = new List<long>();
        while (revisions.Count < 21)
        {
            revisions.AddRange(await EventsAsync(stream));
        }

        Assert.Equal(Enumerable.Range(2, 21).Select(static i => (long)i), revisions);
    }

    [Fact]
    public async Task A_large_deletion_is_not_listed_for_all_ranges_at_once_and_each_watch_gets_it()
    {
        const int Keys = 10_000;
        const int Ranges = 100;
        for (var i = 0; i < Keys; i++)
        {
            _space.Apply(new WriteCommand(new PutOperation(Encoding.ASCII.GetBytes($"a{i}"), "v"u8.ToArray())));
        }

        using var hub = WatchHub.Stepped(_space.Publish(), _time, TimeSpan.FromMinutes(10), 10, skipsOnCatchUp: false);
        var streams = Enumerable.Range(0, Ranges).Select(_ => hub.OpenStream()).ToList();
        for (var i = 0; i < Ranges; i++)
        {
            streams[i].Create(new(new("a"u8.ToArray(), Encoding.ASCII.GetBytes($"b{i}"))));
            Assert.True(streams[i].TryRead(out _));
        }

        var reads = streams.ConvertAll(static stream => stream.ReadAsync(Patience).AsTask());
        _space.Apply(new WriteCommand(new DeleteOperation(KeyRange.Prefix("a"u8.ToArray()))));
        hub.Notify(_space.Publish());
        while (hub.Step()) { }

        var all = (await Task.WhenAll(reads)).Cast<WatchNotice.Events>().ToList();
        Assert.All(all, static events => Assert.Equal(Keys, events.Changes.Count));
        Assert.InRange(all.Count(static events => !events.IsFromHistory), 50, 60);
        Assert.All(streams, static stream => Assert.False(stream.TryRead(out _)));
    }

    [Fact]
    public void A_list_from_the_history_keeps_no_room_for_filtered_changes()
    {
        for (var i = 0; i < 500; i++)
        {
            _space.Apply(new WriteCommand(new PutOperation(Encoding.ASCII.GetBytes($"a{i}"), "v"u8.ToArray())));
        }

        _space.Apply(new WriteCommand(new DeleteOperation(KeyRange.Single("a0"u8.ToArray()))));
        _hub.Notify(_space.Publish());
        using var stream = _hub.OpenStream();
        stream.Create(new(KeyRange.All, StartRevision: 1, NoPut: true));

        List<WatchNotice> notices = [];
        stream.TryRead(notices, max: 100);

        var changes = Assert.Single(notices.OfType<WatchNotice.Events>()).Changes;
        Assert.InRange(Assert.IsType<List<KeyVersion>>(changes).Capacity, 1, 4);
    }

    [Fact]
    public void A_reader_takes_one_long_piece_of_history_at_a_time()
    {
        for (var i = 0; i < 5; i++)
        {
            _space.Apply(new WriteCommand(new PutOperation("a"u8.ToArray(), new byte[1 << 20])));
        }

        _hub.Notify(_space.Publish());
        using var stream = _hub.OpenStream();
        stream.Create(new(KeyRange.All, StartRevision: 1));

        List<WatchNotice> notices = [];
        stream.TryRead(notices, max: 100);

        Assert.Single(notices.OfType<WatchNotice.Events>());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Events_keep_their_state_of_the_store_only_if_the_watch_asks_for_it(bool withViews)
    {
        using var stream = _hub.OpenStream();
        stream.Create(new(KeyRange.All) { WithViews = withViews });
        Put("a");

        await stream.ReadAsync(Patience);

        Assert.Equal(withViews, Assert.IsType<WatchNotice.Events>(await stream.ReadAsync(Patience)).View is not null);
    }

    [Fact]
    public async Task A_number_that_is_taken_adds_nothing_and_the_lowest_free_one_is_given_again()
    {
        using var stream = _hub.OpenStream();
        Assert.Equal(0, stream.Create(new(KeyRange.All)));
        Assert.Equal(1, stream.Create(new(KeyRange.All)));
        Assert.Null(stream.Create(new(KeyRange.All), watchId: 1));
        Assert.True(stream.Cancel(0));
        Assert.False(stream.Cancel(0));
        Assert.Equal(0, stream.Create(new(KeyRange.All)));
        stream.Refuse("no");

        var ids = new List<string>();
        for (var i = 0; i < 5; i++)
        {
            var notice = await stream.ReadAsync(Patience);
            ids.Add($"{notice.GetType().Name} {notice.WatchId}");
        }

        Assert.Equal(["Created 0", "Created 1", "Canceled 0", "Created 0", "Refused -1"], ids);
        Assert.Equal(2, _hub.Count);
    }

    [Fact]
    public async Task A_watch_below_the_compaction_is_confirmed_and_then_cancelled_with_it()
    {
        for (var i = 0; i < 5; i++)
        {
            Put("a");
        }

        _space.Apply(new CompactCommand(4));
        _hub.Notify(_space.Publish());
        using var stream = _hub.OpenStream();
        stream.Create(new(KeyRange.All, StartRevision: 3));
        stream.Create(new(KeyRange.All, StartRevision: 4));

        Assert.IsType<WatchNotice.Created>(await stream.ReadAsync(Patience));
        Assert.IsType<WatchNotice.Created>(await stream.ReadAsync(Patience));
        Assert.Equal(new WatchNotice.Canceled(0, 6, 4), await stream.ReadAsync(Patience));
        Assert.Equal([4L, 5L, 6L], await EventsAsync(stream));
    }

    [Fact]
    public void A_compaction_that_is_faster_than_the_hub_takes_no_event_from_a_watch()
    {
        using var hub = WatchHub.Stepped(_space.View, _time, TimeSpan.FromMinutes(10), 10, skipsOnCatchUp: false);
        using var stream = hub.OpenStream();
        stream.Create(new(KeyRange.All));
        for (var i = 0; i < 3; i++)
        {
            _space.Apply(new WriteCommand(new PutOperation("a"u8.ToArray(), "b"u8.ToArray())));
        }

        hub.Notify(_space.Publish());
        _space.Apply(new CompactCommand(_space.Revision));
        hub.Notify(_space.Publish());
        while (hub.Step()) { }

        List<WatchNotice> notices = [];
        stream.TryRead(notices, max: 10);
        Assert.Equal([2L, 3, 4], notices.OfType<WatchNotice.Events>().Select(events => events.Revision));
    }

    [Fact]
    public async Task A_reader_that_falls_behind_gets_everything_from_history_and_then_goes_on_live()
    {
        using var stream = _hub.OpenStream();
        stream.Create(new(KeyRange.All));
        for (var i = 0; i < WatchHub.WaitingMaxDefault * 4; i++)
        {
            Put("a");
        }

        await Until(() => _hub.Position == _space.Revision);
        Assert.IsType<WatchNotice.Created>(await stream.ReadAsync(Patience));
        var seen = new List<long>();
        while (seen.Count < WatchHub.WaitingMaxDefault * 4)
        {
            seen.AddRange(await EventsAsync(stream));
        }

        Assert.Equal(Enumerable.Range(2, seen.Count).Select(revision => (long)revision), seen);
        Put("a");
        Assert.Equal([_space.Revision], await EventsAsync(stream));
    }

    /// <summary>
    /// Many clients accept messages of 4 MiB only. Such a client would connect again, get the same message again, and
    /// never get further.
    /// </summary>
    [Fact]
    public async Task History_of_large_values_comes_in_small_pieces()
    {
        const int Changes = 400;
        const int ValueBytes = 50_000;
        const int PieceBytesMax = 2 << 20;
        for (var i = 0; i < Changes; i++)
        {
            _space.Apply(new WriteCommand(new PutOperation("a"u8.ToArray(), new byte[ValueBytes])));
        }

        _hub.Notify(_space.Publish());
        using var stream = _hub.OpenStream();
        stream.Create(new(KeyRange.All, StartRevision: 2));
        await stream.ReadAsync(Patience);
        var seen = new List<long>();
        while (seen.Count < Changes)
        {
            var piece = await EventsAsync(stream);

            // An event may have the previous value too.
            Assert.InRange(2 * ValueBytes * piece.Count, 1, PieceBytesMax);
            seen.AddRange(piece);
        }

        Assert.Equal(Enumerable.Range(2, Changes).Select(revision => (long)revision), seen);
    }

    /// <summary>
    /// A watch that has read the whole history joins the others. A change at that moment must reach it in one of the
    /// two ways.
    /// </summary>
    [Fact]
    public async Task A_reader_that_catches_up_while_others_write_misses_nothing()
    {
        const int Changes = 40_000;
        using var hub = new WatchHub(_space.View, _time, TimeSpan.FromMinutes(10)) { WaitingMax = 2 };
        using var stream = hub.OpenStream();
        stream.Create(new(KeyRange.All, StartRevision: 2));
        var writing = Task.Run(() =>
        {
            for (var i = 0; i < Changes; i++)
            {
                _space.Apply(new WriteCommand(new PutOperation("a"u8.ToArray(), "1"u8.ToArray())));
                hub.Notify(_space.Publish());

                // The writer is sometimes faster than the reader and sometimes slower, because an event could be lost
                // at each transition.
                Thread.SpinWait(i % 300);
            }
        });

        var (last, patience) = (1L, Patience);
        while (last <= Changes)
        {
            if (await stream.ReadAsync(patience) is WatchNotice.Events events)
            {
                Assert.All(events.Changes, change => Assert.Equal(++last, change.ModRevision));
            }
        }

        await writing;
    }

    [Fact]
    public async Task A_watch_of_the_future_says_nothing_before_its_start_not_even_progress()
    {
        using var stream = _hub.OpenStream();
        stream.Create(new(KeyRange.All, StartRevision: 4));
        stream.RequestProgress();
        Put("a");
        Put("a");
        stream.RequestProgress();
        Put("a");

        Assert.IsType<WatchNotice.Created>(await stream.ReadAsync(Patience));
        var first = await stream.ReadAsync(Patience);
        if (first is WatchNotice.Progress progress)
        {
            // The watch starts after revision 3, so the progress may be 3.
            Assert.Equal(3, progress.Revision);
            first = await stream.ReadAsync(Patience);
        }

        Assert.Equal(4, Assert.IsType<WatchNotice.Events>(first).Changes[0].ModRevision);
    }

    [Fact]
    public async Task Progress_has_the_revision_of_the_request_and_follows_earlier_events()
    {
        using var stream = _hub.OpenStream();
        stream.Create(new(KeyRange.Single("a"u8.ToArray())));
        Put("a");
        Put("b");
        stream.RequestProgress();

        Assert.IsType<WatchNotice.Created>(await stream.ReadAsync(Patience));
        Assert.Equal([2L], await EventsAsync(stream));
        Assert.Equal(new WatchNotice.Progress(WatchNotice.WholeStream, 3), await stream.ReadAsync(Patience));
    }

    [Fact]
    public async Task Progress_requested_during_a_read_of_history_is_sent_after_it()
    {
        Put("a");
        Put("a");
        using var stream = _hub.OpenStream();
        stream.Create(new(KeyRange.All, StartRevision: 2));
        var ended = stream.Create(new(KeyRange.All, StartRevision: 2));
        stream.RequestProgress();
        stream.Cancel(ended!.Value);

        Assert.IsType<WatchNotice.Created>(await stream.ReadAsync(Patience));
        Assert.IsType<WatchNotice.Created>(await stream.ReadAsync(Patience));
        Assert.IsType<WatchNotice.Canceled>(await stream.ReadAsync(Patience));
        Assert.Equal([2L, 3L], await EventsAsync(stream));
        Assert.Equal(new WatchNotice.Progress(WatchNotice.WholeStream, 3), await stream.ReadAsync(Patience));
    }

    /// <summary>
    /// Before a compaction, the hub first distributes the previous view. A watch that reads the history may already be
    /// further. A requested progress notice must then not have a lower revision, and it must not be forgotten.
    /// </summary>
    [Fact]
    public void Progress_is_sent_although_a_watch_has_read_further_than_the_hub()
    {
        using var hub = WatchHub.Stepped(
            _space.View,
            _time,
            Timeout.InfiniteTimeSpan,
            waitingMax: 100,
            skipsOnCatchUp: false
        );
        using var other = hub.OpenStream();
        other.Create(new(KeyRange.All));
        using var stream = hub.OpenStream();
        Put("a", hub);
        Assert.True(hub.Step());
        stream.Create(new(KeyRange.All, StartRevision: 2));
        Put("a", hub);
        stream.RequestProgress();
        _space.Apply(new CompactCommand(2));
        Put("a", hub);

        var notices = new List<WatchNotice>();
        stream.TryRead(notices, 100);
        while (hub.Step())
        {
            stream.TryRead(notices, 100);
        }

        Assert.Equal(
            [2L, 3L, 4L],
            notices.OfType<WatchNotice.Events>().SelectMany(one => one.Changes).Select(change => change.ModRevision)
        );
        Assert.Equal(new WatchNotice.Progress(WatchNotice.WholeStream, 4), notices[^1]);
    }

    /// <summary>
    /// While there is no watch, the hub delivers nothing. With the next watch it starts at the present revision, and
    /// nothing else may happen for a long time.
    /// </summary>
    [Fact]
    public void Progress_is_sent_although_the_only_watch_was_replaced_meanwhile()
    {
        using var hub = WatchHub.Stepped(
            _space.View,
            _time,
            Timeout.InfiniteTimeSpan,
            waitingMax: 100,
            skipsOnCatchUp: false
        );
        using var stream = hub.OpenStream();
        stream.Create(new(KeyRange.All));
        Put("a", hub);
        stream.RequestProgress();
        stream.Cancel(0);
        stream.Create(new(KeyRange.All));
        while (hub.Step()) { }

        var notices = new List<WatchNotice>();
        stream.TryRead(notices, 100);
        Assert.Equal(new WatchNotice.Progress(WatchNotice.WholeStream, 2), notices[^1]);
    }

    [Fact]
    public async Task An_idle_watch_that_asked_for_progress_gets_it_and_a_busy_one_does_not()
    {
        using var stream = _hub.OpenStream();
        stream.Create(new(KeyRange.Single("quiet"u8.ToArray()), ProgressNotify: true));
        stream.Create(new(KeyRange.Single("busy"u8.ToArray()), ProgressNotify: true));
        stream.Create(new(KeyRange.Single("quiet"u8.ToArray())));
        _time.Advance(TimeSpan.FromMinutes(10));
        Put("busy");
        await Until(() => _hub.Position == 2);
        _time.Advance(TimeSpan.FromMinutes(10));

        for (var i = 0; i < 3; i++)
        {
            Assert.IsType<WatchNotice.Created>(await stream.ReadAsync(Patience));
        }

        Assert.Equal([2L], await EventsAsync(stream));
        Assert.Equal(new WatchNotice.Progress(0, 2), await stream.ReadAsync(Patience));
        Assert.False(stream.TryRead(out _));
    }

    [Fact]
    public async Task Watches_of_one_range_share_one_list_of_changes()
    {
        using var one = _hub.OpenStream();
        using var other = _hub.OpenStream();
        one.Create(new(KeyRange.Single("a"u8.ToArray())));
        other.Create(new(KeyRange.Single("a"u8.ToArray())));
        Put("a");
        await one.ReadAsync(Patience);
        await other.ReadAsync(Patience);

        var first = (WatchNotice.Events)await one.ReadAsync(Patience);
        var second = (WatchNotice.Events)await other.ReadAsync(Patience);
        Assert.Same(first.Changes, second.Changes);
    }

    [Fact]
    public async Task A_waiting_reader_is_woken_by_an_event_by_its_cancellation_and_by_the_end()
    {
        using var stream = _hub.OpenStream();
        stream.Create(new(KeyRange.All));
        await stream.ReadAsync(Patience);

        var waiting = stream.ReadAsync(Patience);
        Assert.False(waiting.IsCompleted);
        Put("a");
        Assert.IsType<WatchNotice.Events>(await waiting);

        using var cancellation = new CancellationTokenSource();
        waiting = stream.ReadAsync(cancellation.Token);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await waiting);

        waiting = stream.ReadAsync(Patience);
        _hub.Close();
        var stopped = await Assert.ThrowsAsync<StoreException>(async () => await waiting);
        Assert.Equal(StoreFailure.Stopped, stopped.Failure);
        Assert.Throws<StoreException>(() => _hub.OpenStream());
    }

    [Fact]
    public async Task Creating_watches_waits_until_the_reader_catches_up()
    {
        using var stream = _hub.OpenStream();
        for (var i = 0; i < WatchHub.WaitingMaxDefault; i++)
        {
            stream.Create(new(KeyRange.All), watchId: 7);
            stream.Cancel(7);
        }

        var room = stream.WaitForRoomAsync(Patience);
        Assert.False(room.IsCompleted);
        while (stream.TryRead(out _)) { }

        await room;
        await stream.WaitForRoomAsync(Patience);
    }

    [Fact]
    public void A_disposed_stream_leaves_nothing_behind()
    {
        var stream = _hub.OpenStream();
        stream.Create(new(KeyRange.All));
        stream.Dispose();

        Assert.Equal(0, _hub.Count);
        Assert.Throws<ObjectDisposedException>(() => stream.TryRead(out _));
        Assert.Throws<ObjectDisposedException>(() => stream.Create(new(KeyRange.All)));
    }

    private static async Task<List<long>> EventsAsync(WatchStream stream) =>
        [
            .. Assert
                .IsType<WatchNotice.Events>(await stream.ReadAsync(Patience))
                .Changes.Select(change => change.ModRevision),
        ];

    private static async Task Until(Func<bool> condition)
    {
        var patience = Patience;
        while (!condition())
        {
            patience.ThrowIfCancellationRequested();
            await Task.Yield();
        }
    }

    private void Put(string key, WatchHub? hub = null)
    {
        _space.Apply(new WriteCommand(new PutOperation(System.Text.Encoding.UTF8.GetBytes(key), new byte[] { 1 })));
        (hub ?? _hub).Notify(_space.Publish());
    }
}

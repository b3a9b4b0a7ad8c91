using Concord.Mvcc;
using Concord.Store;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Replica;

/// <summary>Equal watches of one stream, which get their events in one delivery.</summary>
public sealed class WatchShareTests : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);

    private readonly FakeTimeProvider _time = new();
    private readonly KeySpace _space = new();
    private readonly WatchHub _hub;
    private readonly WatchStream _stream;

    public WatchShareTests()
    {
        _hub = WatchHub.Stepped(_space.View, _time, Interval, waitingMax: 1, skipsOnCatchUp: false);
        _stream = _hub.OpenStream();
    }

    public void Dispose() => _hub.Dispose();

    [Fact]
    public void A_busy_watch_gets_progress_again_after_a_quiet_interval()
    {
        _stream.Create(new(KeyRange.All, ProgressNotify: true));
        Put();
        _time.Advance(Interval);
        Assert.Empty(ReadAll().OfType<WatchNotice.Progress>());

        _time.Advance(Interval);

        Assert.Equal([new WatchNotice.Progress(0, 2)], ReadAll());
    }

    [Fact]
    public void A_watch_gets_an_event_from_the_history_if_only_the_others_had_room_for_it()
    {
        for (var id = 0; id < 3; id++)
        {
            _stream.Create(new(KeyRange.All));
        }

        ReadAll();

        // The queue has room for seven notices.
        Put();
        Put();
        Put();

        Assert.Equal(
            ["0: 2", "1: 2", "2: 2", "0: 3", "1: 3", "2: 3", "0: 4", "1: 4 from history", "2: 4 from history"],
            ReadAll()
                .Cast<WatchNotice.Events>()
                .Select(static one =>
                    $"{one.WatchId}: {one.Changes.Single().ModRevision}{(one.IsFromHistory ? " from history" : "")}"
                )
        );
    }

    [Fact]
    public void A_watch_with_the_number_of_the_whole_stream_gets_its_state()
    {
        _stream.Create(new(KeyRange.All) { State = "mine" }, WatchNotice.WholeStream);

        Put();

        Assert.Equal("mine", Assert.Single(ReadAll().OfType<WatchNotice.Events>()).State);
    }

    [Fact]
    public void Events_that_were_read_no_longer_count_towards_the_bytes_that_may_wait()
    {
        _stream.Create(new(KeyRange.All));

        for (var i = 0; i < 6; i++)
        {
            Put(bytes: 1 << 20);
            Assert.False(Assert.Single(ReadAll().OfType<WatchNotice.Events>()).IsFromHistory);
        }
    }

    private List<WatchNotice> ReadAll()
    {
        List<WatchNotice> notices = [];
        _stream.TryRead(notices, int.MaxValue);
        return notices;
    }

    private void Put(int bytes = 1)
    {
        _space.Apply(new WriteCommand(new PutOperation("a"u8.ToArray(), new byte[bytes])));
        _hub.Notify(_space.Publish());
        _hub.Step();
    }
}

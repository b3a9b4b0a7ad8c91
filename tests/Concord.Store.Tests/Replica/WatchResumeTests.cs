using System.Text;
using Concord.Mvcc;
using Concord.Store;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Replica;

/// <summary>Watches resume from an old revision while other keys are written.</summary>
public sealed class WatchResumeTests : IDisposable
{
    private readonly KeySpace _space = new();
    private readonly FakeTimeProvider _time = new();
    private readonly WatchHub _hub;
    private readonly WatchStream _stream;
    private readonly List<WatchNotice> _notices = [];

    public WatchResumeTests()
    {
        _hub = WatchHub.Stepped(_space.View, _time, TimeSpan.FromMinutes(10), 10_000, false);
        _stream = _hub.OpenStream();
    }

    public void Dispose() => _hub.Dispose();

    /// <summary>Each read does a limited amount of work. So the reads stand for the time.</summary>
    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(500, true)]
    public void Many_watches_of_quiet_keys_catch_up_under_steady_writes(int keysEach, bool isPrefix)
    {
        const int Watches = 100;
        for (var watch = 0; watch < Watches; watch++)
        {
            Put($"quiet/{watch}/", keysEach);
        }

        var from = _space.Revision + 1;
        for (var watch = 0; watch < Watches; watch++)
        {
            Put("busy/", 200);
            Put($"quiet/{watch}/", 1);
        }

        for (var watch = 0; watch < Watches; watch++)
        {
            var range = isPrefix
                ? KeyRange.Prefix(Bytes($"quiet/{watch}/"))
                : KeyRange.Single(Bytes($"quiet/{watch}/0"));
            _stream.Create(new(range, from), watch);
        }

        for (var reads = 0; reads < 100; reads++)
        {
            _stream.TryRead(_notices, int.MaxValue);
            Put("busy/", 200);
        }

        Assert.Equal(0, _hub.State.Behind);
        Assert.Equal(
            Enumerable.Range(0, Watches).Select(watch => ((long)watch, from + (2 * watch) + 1)),
            _notices.OfType<WatchNotice.Events>().Select(static one => (one.WatchId, one.Changes.Single().ModRevision))
        );
    }

    /// <summary>The prefix gets a tenth of the writes, which is too much for a search.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(37)]
    [InlineData(199)]
    public void Thousands_of_watches_of_a_busy_prefix_scan_the_log_once(int stride)
    {
        var range = KeyRange.Prefix(Bytes("own/"));
        for (var i = 0; i < 200; i++)
        {
            Put("own/", 10);
            Put("other/", 90);
        }

        for (var watch = 1; watch <= 2_000; watch++)
        {
            var from = 2 + (watch * stride % 200);
            using var stream = _hub.OpenStream();
            stream.Create(new(range, from));
            Put(watch % 10 == 0 ? "own/" : "other/", 1);
            List<KeyVersion> received = [];
            while (stream.TryRead(out var notice))
            {
                received.AddRange((notice as WatchNotice.Events)?.Changes ?? []);
            }

            Assert.Equal(0, _hub.State.Behind);
            if (watch % 41 == 1)
            {
                List<KeyVersion> expected = [];
                _space.View.ReadChanges(range, from, int.MaxValue, expected);
                Assert.True(expected.SequenceEqual(received), $"Watch {watch} got other changes.");
            }
        }

        Assert.InRange(_hub.History.MissedWork, 1, 2 * _space.View.CountChanges(1, _space.Revision + 1));
    }

    [Fact]
    public void Shared_history_is_dropped_after_a_few_seconds()
    {
        Put("own/", 100);
        Assert.NotEqual(0, Resume());
        Assert.Equal(0, Resume());
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.NotEqual(0, Resume());

        long Resume()
        {
            var before = _hub.History.MissedWork;
            _stream.Create(new(KeyRange.All, StartRevision: 2));
            ReadAll();
            return _hub.History.MissedWork - before;
        }
    }

    /// <summary>The first case needs only searches, and the last one begins with the log.</summary>
    [Theory]
    [InlineData(100)]
    [InlineData(700)]
    [InlineData(1_400)]
    public void A_watch_gets_each_change_once_and_in_order_however_it_is_found(int revisions)
    {
        for (var i = 0; i < revisions; i++)
        {
            Put("own/", 3);
            Put("other/", 250);
        }

        List<KeyVersion> expected = [];
        _space.View.ReadChanges(KeyRange.Prefix(Bytes("own/")), 1, int.MaxValue, expected);
        _stream.Create(new(KeyRange.Prefix(Bytes("own/")), StartRevision: 1));
        ReadAll();

        var pieces = _notices.OfType<WatchNotice.Events>().ToList();
        Assert.Equal(3 * revisions, expected.Count);
        Assert.Equal(expected, pieces.SelectMany(static one => one.Changes));
        Assert.All(pieces, static one => Assert.InRange(one.Changes.Count, 3, 1_002));
    }

    /// <summary>These watches must read the log, because their own range has too many changes for a search.</summary>
    [Fact]
    public void Watches_finish_one_after_the_other_but_none_keeps_its_turn_for_ever()
    {
        for (var i = 0; i < 20; i++)
        {
            Put("own/", 1_000);
        }

        _stream.Create(new(KeyRange.All, StartRevision: 2), 1);
        _stream.Create(new(KeyRange.All, StartRevision: 19), 2);
        _stream.Create(new(KeyRange.All, StartRevision: 20), 3);
        ReadAll();

        Assert.Equal(
            [.. Enumerable.Repeat(1L, 16), 2, 2, 2, 3, 3, 1, 1, 1, 1],
            _notices.OfType<WatchNotice.Events>().Select(static one => one.WatchId)
        );
        Assert.Equal(0, _hub.State.Behind);
    }

    [Fact]
    public async Task A_reader_does_not_wait_between_the_pieces_of_a_watch_and_gets_none_after_its_end()
    {
        Put("own/", 1_000);
        Put("own/", 1_000);
        _stream.Create(new(KeyRange.All, StartRevision: 2), 1);
        Assert.IsType<WatchNotice.Created>(await _stream.ReadAsync(default));
        Assert.IsType<WatchNotice.Events>(await _stream.ReadAsync(default));

        Assert.True(_stream.WaitToReadAsync(default).AsTask().IsCompleted);
        _stream.Cancel(1);
        ReadAll();

        Assert.IsType<WatchNotice.Canceled>(Assert.Single(_notices));
        Assert.False(_stream.WaitToReadAsync(default).AsTask().IsCompleted);
    }

    private void ReadAll()
    {
        while (_stream.TryRead(out var notice))
        {
            _notices.Add(notice);
        }
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>One revision. Its keys are in descending order, so a list in the order of the keys is wrong.</summary>
    private void Put(string prefix, int count)
    {
        var puts = Enumerable.Range(0, count).Reverse().Select(i => new PutOperation(Bytes($"{prefix}{i}"), default));
        Assert.True(_space.Apply(new WriteCommand(new TransactionOperation([], [.. puts], []))).IsOk);
        _hub.Notify(_space.Publish());
        while (_hub.Step()) { }
    }
}

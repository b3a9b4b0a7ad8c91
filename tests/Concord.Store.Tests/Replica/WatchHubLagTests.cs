using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Replica;

/// <summary>What can make the hub fall behind the store, and what it keeps then.</summary>
public sealed class WatchHubLagTests : IDisposable
{
    private readonly KeySpace _space = new();
    private readonly WatchHub _hub;
    private readonly WatchStream _stream;

    public WatchHubLagTests()
    {
        _hub = WatchHub.Stepped(_space.View, new FakeTimeProvider(), TimeSpan.FromMinutes(10), 10_000, false);
        _stream = _hub.OpenStream();
    }

    public void Dispose() => _hub.Dispose();

    [Fact]
    public void A_change_that_no_filter_admits_is_no_work_for_the_hub()
    {
        _stream.Create(new(KeyRange.All, NoPut: true));
        _stream.Create(new(KeyRange.All, NoPut: true, NoDelete: true));

        Put();
        Assert.False(_hub.Step());

        Apply(new WriteCommand(new DeleteOperation(KeyRange.All)));
        Assert.True(_hub.Step());
        Assert.Equal([3L], Notices().OfType<WatchNotice.Events>().Select(static one => one.Revision));
    }

    [Fact]
    public void A_watch_is_no_work_for_the_hub_before_its_first_revision()
    {
        _stream.Create(new(KeyRange.All, StartRevision: 3));
        _stream.Cancel(_stream.Create(new(KeyRange.All, StartRevision: 3))!.Value);

        Put();
        Assert.False(_hub.Step());

        Put();
        Assert.True(_hub.Step());
        Assert.Equal([3L], Notices().OfType<WatchNotice.Events>().Select(static one => one.Revision));
    }

    [Fact]
    public void A_hub_that_is_a_little_behind_loses_no_event_to_compactions()
    {
        _stream.Create(new(KeyRange.All));

        PutAndCompact(times: 500);
        while (_hub.Step()) { }

        Assert.Equal(500, Notices().OfType<WatchNotice.Events>().Count());
    }

    [Fact]
    public void A_hub_that_is_far_behind_keeps_a_limited_number_of_views_and_reports_the_gap()
    {
        _stream.Create(new(KeyRange.All));

        PutAndCompact(times: 5000);
        var views = 0;
        for (; _hub.Step(); views++) { }

        Assert.InRange(views, 1, 2500);
        var notices = Notices();
        Assert.Equal(_space.View.Revision, Assert.IsType<WatchNotice.Canceled>(notices[^1]).CompactedRevision);
        var revisions = notices.OfType<WatchNotice.Events>().Select(static one => (int)one.Revision).ToList();
        Assert.Equal(Enumerable.Range(2, revisions.Count), revisions);
    }

    [Theory]
    [InlineData(1, 101, 101)]
    [InlineData(1000, 5, 30)]
    public void The_copies_of_a_role_count_for_the_views_that_the_hub_keeps(int permissions, int least, int most)
    {
        Apply(new AuthCommand(new AddRole("r")));
        for (var i = 0; i < permissions; i++)
        {
            Grant(i);
        }

        _stream.Create(new(KeyRange.All));
        for (var i = 0; i < 100; i++)
        {
            Grant(0);
            PutAndCompact(times: 1);
        }

        var views = 0;
        for (; _hub.Step(); views++) { }

        Assert.InRange(views, least, most);

        void Grant(int key) =>
            Apply(
                new AuthCommand(new GrantPermission("r", new(Access.Read, KeyRange.Prefix(BitConverter.GetBytes(key)))))
            );
    }

    [Fact]
    public void A_group_without_room_is_no_work_for_the_rest_of_a_revision()
    {
        Put();
        var change = _space.View.Get("a"u8)!;
        var groups = new WatchGroups();
        groups.Join(new(_stream, 1, new(KeyRange.All), next: 2), position: 1);

        var room = 0L;
        groups.Collect(change, ref room);
        Assert.False(groups.WantAny([change]));

        Assert.Null(Assert.Single(groups.TakeCollected().ToList()).Changes);
        Assert.True(groups.WantAny([change]));
    }

    private void PutAndCompact(int times)
    {
        for (var i = 0; i < times; i++)
        {
            Put();
            Apply(new CompactCommand(_space.View.Revision));
        }
    }

    private void Put() => Apply(new WriteCommand(new PutOperation("a"u8.ToArray(), new byte[] { 1 })));

    private void Apply(Command command)
    {
        _space.Apply(command);
        _hub.Notify(_space.Publish());
    }

    private List<WatchNotice> Notices()
    {
        List<WatchNotice> notices = [];
        while (_stream.TryRead(out var notice))
        {
            notices.Add(notice);
        }

        return notices;
    }
}

using Concord.Api.Etcd;
using Concord.Http.Calls;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Etcd;

public sealed class WatchGrantsTests : IDisposable
{
    private readonly WatchHub _hub = new(new KeySpace().View, new FakeTimeProvider(), TimeSpan.FromMinutes(10));

    public void Dispose() => _hub.Dispose();

    [Fact]
    public void A_watch_shares_the_bytes_of_another_only_while_it_is_known_to_be_allowed()
    {
        var space = new KeySpace();
        var view = space.View;
        WatchGrant Checked(Caller? caller = null, bool fragments = false)
        {
            var grant = new WatchGrant(caller, KeyRange.All, previousPairs: false, fragments);
            Assert.Equal(StoreError.None, grant.Check(view));
            return grant;
        }

        var (first, refused) = (Checked(), Checked());
        refused.Refusal = "denied";
        space.Apply(new AuthCommand(new AddRole("r")));

        Assert.True(Checked().GetsSameAs(first, view.Auth));
        Assert.False(Checked().GetsSameAs(first, space.Publish().Auth));
        Assert.False(Checked(new("alice", 1)).GetsSameAs(first, view.Auth));
        Assert.False(refused.GetsSameAs(first, view.Auth));
        Assert.False(Checked(fragments: true).GetsSameAs(first, view.Auth));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(7)]
    public void A_cancelled_watch_counts_until_its_cancellation_is_written(long watchId)
    {
        using var stream = _hub.OpenStream();
        using var call = new RequestMemory(new(7_000_000), "here");
        var grants = new WatchGrants(stream, call);
        var range = new KeyRange(new byte[1_000_000], default);
        long? Create() => grants.Create(new(range), new(null, range, false, false), watchId);

        for (var i = 0; i < 3; i++)
        {
            Assert.True(stream.Cancel(Assert.NotNull(Create())));
        }

        Assert.Null(Create());
        while (stream.TryRead(out var notice))
        {
            if (notice is WatchNotice.Canceled canceled)
            {
                grants.Remove(canceled.WatchId, (WatchGrant)canceled.State!);
            }
        }

        Assert.NotNull(Create());
    }
}

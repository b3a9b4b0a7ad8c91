using Concord.Mvcc;
using Concord.Server.Calls;
using Concord.Server.Etcd;
using Concord.Store;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Etcd;

public sealed class WatchGrantsTests : IDisposable
{
    private readonly WatchHub _hub = new(new KeySpace().View, new FakeTimeProvider(), TimeSpan.FromMinutes(10));

    public void Dispose() => _hub.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(7)]
    public void A_cancelled_watch_counts_until_its_cancellation_is_written(long watchId)
    {
        using var stream = _hub.OpenStream();
        using var call = new CallReservation(new(7_000_000), "here");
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

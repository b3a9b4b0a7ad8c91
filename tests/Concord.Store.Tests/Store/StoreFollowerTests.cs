using System.Threading.Channels;
using Concord.Mvcc;
using Concord.Store;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Store;

public sealed class StoreFollowerTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly BareStore _store;
    private readonly Channel<WatchNotice> _notices = Channel.CreateUnbounded<WatchNotice>();
    private readonly List<string> _failures = [];
    private readonly StoreFollower _follower;
    private bool _isBroken;

    public StoreFollowerTests()
    {
        _store = new(_time);
        _follower = new(_store, _time, error => _failures.Add(error.Message));
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task No_exception_ends_a_loop_and_a_stopped_store_does()
    {
        var steps = 0;
        var loop = _follower.TickAsync(
            TimeSpan.FromSeconds(1),
            _ =>
                Task.FromException(
                    ++steps < 3
                        ? new FormatException($"step {steps}")
                        : new StoreException(StoreFailure.Stopped, "stopped")
                ),
            Stop
        );

        await Client.Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(1));
                return loop.IsCompleted;
            },
            "the loop ends"
        );

        await loop;
        Assert.Equal(["step 1", "step 2"], _failures);
    }

    [Fact]
    public async Task After_a_failure_it_begins_again()
    {
        _isBroken = true;
        var following = FollowAsync(Stop);
        Put("a/1");
        _isBroken = false;

        Assert.IsType<WatchNotice.Created>(await NextAsync());
        Assert.All(_failures, static message => Assert.Equal("broken", message));
        Assert.NotEmpty(_failures);

        Put("a/2");
        while (Assert.IsType<WatchNotice.Events>(await NextAsync()).Changes[^1].ModRevision < _store.View.Revision)
        {
            // The watch may have begun before the first key.
        }

        Assert.False(following.IsCompleted);
    }

    [Fact]
    public async Task After_a_compaction_of_what_it_has_not_read_it_begins_again()
    {
        var again = new TaskCompletionSource();
        var beginnings = 0;
        var following = _follower.FollowAsync([new(KeyRange.All)], FallBehindOnce, Stop);

        Assert.Same(again.Task, await Task.WhenAny(again.Task, following));

        void FallBehindOnce(WatchNotice notice)
        {
            if (notice is not WatchNotice.Created)
            {
                return;
            }

            if (++beginnings > 1)
            {
                again.TrySetResult();
                return;
            }

            while (_store.Watches.State.Behind == 0)
            {
                Put("a/1");
            }

            Put("a/1");
            _store.Apply(new CompactCommand(_store.Keys.Revision));
        }
    }

    [Fact]
    public async Task It_ends_with_the_server_and_with_the_store()
    {
        using var server = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var first = FollowAsync(server.Token);
        var second = FollowAsync(Stop);
        await server.CancelAsync();
        await first.WaitAsync(Stop);
        Assert.False(second.IsCompleted);

        _store.Dispose();
        await second.WaitAsync(Stop);
        Assert.Empty(_failures);
    }

    [Fact]
    public async Task A_change_of_permissions_during_a_check_is_not_missed()
    {
        var checks = 0;
        var enough = new TaskCompletionSource();
        var following = _follower.FollowAuthAsync(
            () =>
            {
                if (++checks == 1)
                {
                    _store.TellAuthChange();
                }
                else
                {
                    enough.SetResult();
                }
            },
            Stop
        );

        await enough.Task.WaitAsync(Stop);
        Assert.Equal(2, checks);
        Assert.False(following.IsCompleted);
    }

    private Task FollowAsync(CancellationToken stopping) =>
        _follower.FollowAsync([new(KeyRange.Prefix("a/"u8.ToArray()))], Take, stopping);

    private void Take(WatchNotice notice)
    {
        if (_isBroken)
        {
            throw new InvalidOperationException("broken");
        }

        _notices.Writer.TryWrite(notice);
    }

    private void Put(string key) =>
        _store.Apply(new WriteCommand(new PutOperation(System.Text.Encoding.UTF8.GetBytes(key), default)));

    private async Task<WatchNotice> NextAsync()
    {
        WatchNotice? notice;
        while (!_notices.Reader.TryRead(out notice))
        {
            Stop.ThrowIfCancellationRequested();
            _time.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
        }

        return notice;
    }
}

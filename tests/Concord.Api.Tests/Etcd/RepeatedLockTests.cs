using Concord.Api.Etcd;
using Concord.Mvcc;
using Concord.Tests.Client;
using Concord.Tests.Store;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using static Concord.Tests.Etcd.EtcdServer;

namespace Concord.Tests.Etcd;

/// <summary>A client abandons a call for a lock or a leadership, and repeats it with the same lease.</summary>
public sealed class RepeatedLockTests : IDisposable
{
    private const long Own = 1;

    private readonly SlowStore _store = new();
    private readonly CancellationTokenSource _abandon = new();

    public RepeatedLockTests()
    {
        for (var lease = Own; lease <= 3; lease++)
        {
            _store.Apply(new LeaseGrantCommand(new(lease), 60));
        }
    }

    public static TheoryData<bool> LockAndElection => [false, true];

    private bool HasPlace => _store.Keys.Get("q/1"u8) is not null;

    public void Dispose()
    {
        _store.Dispose();
        _abandon.Dispose();
    }

    [Theory]
    [MemberData(nameof(LockAndElection))]
    public async Task A_call_that_is_abandoned_during_its_write_frees_the_lock(bool isElection)
    {
        _store.AfterWrite = _abandon.CancelAsync;
        await EndsAsync(EnterAsync(isElection, Own, _abandon.Token));
        Assert.False(HasPlace);
    }

    [Theory]
    [MemberData(nameof(LockAndElection))]
    public async Task An_abandoned_call_does_not_free_the_lock_of_its_retry(bool isElection)
    {
        _store.AfterWrite = () => Task.WhenAll(_abandon.CancelAsync(), EnterAsync(isElection, Own));
        await EndsAsync(EnterAsync(isElection, Own, _abandon.Token));
        Assert.True(HasPlace);
    }

    [Theory]
    [MemberData(nameof(LockAndElection))]
    public async Task An_abandoned_call_that_arrives_after_its_retry_does_not_free_the_lock(bool isElection)
    {
        await EnterAsync(isElection, Own);
        _store.AfterWrite = _abandon.CancelAsync;
        await EndsAsync(EnterAsync(isElection, Own, _abandon.Token));
        Assert.Equal(1, _store.Keys.Get("q/1"u8)?.Version);
    }

    [Theory]
    [MemberData(nameof(LockAndElection))]
    public async Task A_retry_enters_again_if_the_abandoned_call_leaves_just_after_it_has_found_the_key(bool isElection)
    {
        await EnterAsync(isElection, Own);
        var leave = new WriteCommand(new DeleteOperation(KeyRange.Single(Bytes("q/1").Memory)));
        _store.AfterWrite = () => Task.FromResult(_store.Apply(leave));
        await EnterAsync(isElection, Own);
        Assert.True(HasPlace);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task The_last_waiting_call_leaves_the_queue_unless_its_turn_comes_first(bool isElection, bool getsTurn)
    {
        await EnterAsync(isElection, 2);
        _store.Apply(new WriteCommand(new PutOperation(Bytes("q/3").Memory, default) { Lease = new(3) }));
        using var last = new CancellationTokenSource();
        var first = EnterAsync(isElection, Own, _abandon.Token);
        await Wait.UntilAsync(() => HasPlace, "the first call waits");
        var second = EnterAsync(isElection, Own, last.Token);
        await Wait.UntilAsync(() => _store.Keys.Get("q/1"u8)!.Version == 2, "the second call waits");
        await _abandon.CancelAsync();
        await EndsAsync(first);
        Assert.True(HasPlace);

        _store.BeforeApply = () =>
        {
            _store.Apply(new LeaseRevokeCommand(new(3)));
            if (getsTurn)
            {
                _store.Apply(new LeaseRevokeCommand(new(2)));
            }
        };
        await last.CancelAsync();
        await EndsAsync(second);

        Assert.Equal(getsTurn, HasPlace);
    }

    private static Task<OperationCanceledException> EndsAsync(Task call) =>
        Assert.ThrowsAnyAsync<OperationCanceledException>(() => call.WaitAsync(Wait.Bound));

    private Task EnterAsync(bool isElection, long lease, CancellationToken cancellation = default)
    {
        var store = new EtcdStore(TestAdmission.Create(), _store, new(new()));
        var lifetime = new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance);
        var call = new TestCallContext(cancellation: cancellation)
        {
            UserState = { ["__HttpContext"] = new DefaultHttpContext() },
        };
        return isElection
            ? new ElectionService(store, streams: null!, lifetime).Campaign(
                new() { Name = Bytes("q"), Lease = lease },
                call
            )
            : new LockService(store, lifetime).Lock(new() { Name = Bytes("q"), Lease = lease }, call);
    }

    private sealed class SlowStore() : BareStore(TimeProvider.System)
    {
        /// <summary>Awaited once, between a write and its answer.</summary>
        public Func<Task>? AfterWrite { get; set; }

        public override async ValueTask<CommandResult> ProposeAsync(Command command, CancellationToken cancellation)
        {
            var result = Apply(command);
            (var after, AfterWrite) = (AfterWrite, null);
            await (after?.Invoke() ?? Task.CompletedTask);
            return result;
        }
    }
}

using System.Collections.Concurrent;
using System.Threading.Channels;
using Concord.Api.Native.Registry.Rpc;
using Concord.Mvcc;
using Concord.Protocol.V1;
using Concord.Registry.Expiry;
using Concord.Registry.Streams;
using Concord.Store;
using Concord.Tests.Client;
using Concord.Tests.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Registry;

/// <summary>
/// Tests one registration stream with a fake clock, and what happens to it when the leader is not reachable.
/// </summary>
public sealed partial class RegistrationSessionTests : IAsyncDisposable
{
    private static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(9);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    private readonly DistantStore _store;
    private readonly RegistryCentre _centre;
    private readonly RegistrationSessions _member;

    public RegistrationSessionTests()
    {
        DistantStore? store = null;
        _centre = new(store: time => store = new(time));
        _store = store!;
        _member = NewMember();
    }

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task A_member_that_cannot_reach_the_leader_gives_its_clients_up_before_their_time_is_over()
    {
        await using var call = new Call(this);
        await call.PutAsync();
        await call.RenewAsync(4);

        _store.IsCutOff = true;
        await call.RenewAsync(1);
        Assert.False(call.Ended.IsCompleted);

        // Two thirds of the time to live have passed since the last renewal that succeeded.
        _centre.Time.Advance(TimeToLive / 3);
        Assert.Equal(
            StoreFailure.NoLeader,
            (await Assert.ThrowsAsync<StoreException>(() => call.Ended.WaitAsync(Wait.Bound))).Failure
        );

        // The state of the instance does not change, because another member will take it over.
        Assert.Equal(Concord.Registry.Model.InstanceState.Passing, _centre.Find("orders", "a")!.State);
    }

    [Fact]
    public async Task A_client_that_comes_to_a_member_without_a_leader_is_sent_on()
    {
        _store.IsCutOff = true;
        await using var call = new Call(this);
        call.Send(Put);
        await Assert.ThrowsAsync<StoreException>(() => call.Ended.WaitAsync(Wait.Bound));
    }

    [Fact]
    public async Task A_client_that_comes_to_a_member_with_a_full_disk_is_sent_on()
    {
        _store.IsAlone = false;
        _store.BeforeApply = static () => throw StoreFailures.DiskFull();
        await using var call = new Call(this);
        call.Send(Put);
        Assert.Equal(
            StoreFailure.NoLeader,
            (await Assert.ThrowsAsync<StoreException>(() => call.Ended.WaitAsync(Wait.Bound))).Failure
        );
    }

    [Fact]
    public async Task A_client_that_has_a_change_for_a_stalled_member_is_sent_on()
    {
        await using var call = new Call(this);
        await call.PutAsync();
        _store.IsStalled = true;
        call.Send(Put);
        Assert.Equal(
            StoreFailure.NoLeader,
            (await Assert.ThrowsAsync<StoreException>(() => call.Ended.WaitAsync(Wait.Bound))).Failure
        );
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task A_full_disk_ends_no_stream_of_a_single_server_and_none_with_instances(bool isAlone, bool holds)
    {
        _store.IsAlone = isAlone;
        await using var call = new Call(this);
        if (holds)
        {
            await call.PutAsync();
        }

        _store.BeforeApply = static () => throw StoreFailures.DiskFull();
        call.Send(Put);
        await Wait.UntilAsync(() => !call.Refusals.IsEmpty, "it is refused");
        Assert.Equal("disk_full", Assert.Single(call.Refusals).Code);
        await call.PutAsync();
    }

    [Fact]
    public async Task A_heartbeat_long_after_a_renewal_renews_the_lease_with_the_next_tick()
    {
        await using var call = new Call(this);
        await call.PutAsync();
        await call.RenewAsync(2);
        var renewals = _store.Renewals;

        _centre.Time.Advance(TimeToLive / 4);
        await call.HeartbeatAsync();
        _centre.Time.Advance(Tick);
        await Wait.UntilAsync(() => _store.Renewals > renewals, "it is renewed");
    }

    [Fact]
    public async Task An_instance_that_registers_again_on_its_stream_does_not_supersede_itself()
    {
        await using var call = new Call(this);
        var first = await call.PutAsync();

        // The session checks whether it still owns the instance between the write of the new registration and its
        // answer.
        var looked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _store.AfterWrite = () => looked.Task;
        call.Send(Put);
        await Wait.UntilAsync(() => _centre.Find("orders", "a")!.Record.Generation > first, "it is written");
        await call.RenewAsync(4, answers: false);
        looked.SetResult();
        var answer = await call.NextAsync();
        Assert.Equal(_centre.Find("orders", "a")!.Record.Generation, answer.Registered?.Generation);
        await call.RenewAsync(4);
        Assert.False(call.Ended.IsCompleted);
        Assert.Empty(call.Refusals);
    }

    [Fact]
    public async Task A_stream_that_the_client_has_left_neither_changes_nor_removes_the_instance()
    {
        await using var left = new Call(this);
        await using var present = new Call(this);
        await present.PutAsync(await left.PutAsync());

        left.Send(Critical);
        await Wait.UntilAsync(() => !left.Refusals.IsEmpty, "it is answered");
        await left.LeaveAsync();

        Assert.Equal("expired", Assert.Single(left.Refusals)?.Code);
        Assert.Equal(Concord.Registry.Model.InstanceState.Passing, _centre.Find("orders", "a")?.State);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_write_that_arrives_after_the_client_has_moved_changes_nothing(bool isReport)
    {
        await using var left = new Call(this);
        await using var present = new Call(this);
        var again = Put;
        again.Put.Generation = await left.PutAsync();
        var delayed = _store.DelayedWrite = new(TaskCreationOptions.RunContinuationsAsynchronously);
        left.Send(isReport ? Critical : again);
        var write = await delayed.Task.WaitAsync(Wait.Bound);
        await present.PutAsync(again.Put.Generation);
        var revision = _store.Keys.Revision;

        _store.Apply(write);

        Assert.Equal(revision, _store.Keys.Revision);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_late_put_does_not_take_the_instance_from_a_later_stream(bool hasGeneration)
    {
        await using var present = new Call(this);
        var generation = await present.PutAsync(nonce: 7, attempt: 10);
        var before = _centre.Find("orders", "a")!;
        await using var late = new Call(this);
        var request = Put;
        (request.Put.Generation, request.Put.Nonce, request.Put.Attempt) = (hasGeneration ? generation : 0, 7, 9);

        late.Send(request);

        await Wait.UntilAsync(() => !late.Refusals.IsEmpty, "the put is refused");
        Assert.Equal(before.Lease, _centre.Find("orders", "a")!.Lease);
        await using var next = new Call(this);
        Assert.Equal(generation, await next.PutAsync(generation, nonce: 7, attempt: 11));
        Assert.Equal(before.Revision, _centre.Find("orders", "a")!.Revision);
        await using var successor = new Call(this);
        Assert.True(await successor.PutAsync(nonce: 8, attempt: 1) > generation);
    }

    [Fact]
    public async Task A_late_first_attempt_does_not_supersede_its_retry_which_takes_the_instance_back()
    {
        await using var present = new Call(this);
        var generation = await present.PutAsync(nonce: 7);
        var lease = _centre.Find("orders", "a")!.Lease;
        await using (var late = new Call(this))
        {
            Assert.Equal(generation, await late.PutAsync(nonce: 7));
        }

        await present.RenewAsync(2);
        Assert.Equal("expired", present.Refusals.First().Code);
        Assert.Equal(generation, await present.PutAsync(generation, nonce: 7));
        Assert.Equal(lease, _centre.Find("orders", "a")!.Lease);

        await using var successor = new Call(this);
        Assert.True(await successor.PutAsync(nonce: 8) > generation);
    }

    private static RegisterRequest Critical =>
        new()
        {
            Report = new()
            {
                Service = "orders",
                Id = "a",
                State = InstanceState.Critical,
            },
        };

    private static RegisterRequest Put =>
        new()
        {
            Put = new()
            {
                TtlSeconds = (int)TimeToLive.TotalSeconds,
                Instance = new()
                {
                    Service = "orders",
                    Id = "a",
                    Endpoints =
                    {
                        new ServiceEndpoint
                        {
                            Scheme = "http",
                            Host = "10.0.0.1",
                            Port = 80,
                        },
                    },
                },
            },
        };

    /// <summary>Another member of the same cluster, or the same one after a restart.</summary>
    private RegistrationSessions NewMember()
    {
        var grace = new LeaseGrace(_store, _centre.Time, NullLogger<LeaseGrace>.Instance);
        return new(new(_centre.Store, _centre.Signals, grace, _centre.Time, NullLogger<InstanceHolder>.Instance));
    }

    private sealed class Call : IRegisterCall, IAsyncDisposable
    {
        private readonly Channel<RegisterRequest> _requests = Channel.CreateUnbounded<RegisterRequest>();
        private readonly Channel<RegisterResponse> _responses = Channel.CreateUnbounded<RegisterResponse>();
        private readonly CancellationTokenSource _stop = new();
        private readonly RegistrationSessionTests _test;
        private readonly RegistrationSession _session;
        private int _heard;

        public Call(RegistrationSessionTests test, RegistrationSessions? member = null)
        {
            _test = test;
            _session = new(test._centre.Writer, member ?? test._member, this, _stop);
            Ended = RunAsync();
        }

        public Task Ended { get; }

        public ConcurrentQueue<ErrorDetail> Refusals { get; } = [];

        public void Send(RegisterRequest request) => _requests.Writer.TryWrite(request);

        public Task LeaveAsync() => _session.LeaveAsync();

        /// <summary>The stream breaks. Completes when the member has drawn its conclusion.</summary>
        public Task LoseAsync(bool isClosed) => _session.LoseAsync("broke", new(isClosed), CancellationToken.None);

        public async Task<long> PutAsync(long generation = 0, long nonce = 0, long attempt = 0)
        {
            var request = Put;
            (request.Put.Generation, request.Put.Nonce, request.Put.Attempt) = (generation, nonce, attempt);
            Send(request);
            return (await NextAsync()).Registered.Generation;
        }

        public async Task<RegisterResponse> NextAsync() =>
            await _responses.Reader.ReadAsync().AsTask().WaitAsync(Wait.Bound);

        /// <summary>
        /// Advances the time and sends heartbeats, until the session has renewed its lease several times, or has tried
        /// to.
        /// </summary>
        /// <param name="answers">Whether the session reads the answers.</param>
        public async Task RenewAsync(int times, bool answers = true)
        {
            for (var n = 0; n < times; n++)
            {
                var renewals = _test._store.Renewals;
                await HeartbeatAsync(answers);
                _test._centre.Time.Advance(TimeToLive / 3);
                await Wait.UntilAsync(() => _test._store.Renewals > renewals, "it is renewed");
            }
        }

        public Task HeartbeatAsync(bool answers = true)
        {
            var heard = Volatile.Read(ref _heard);
            Send(new() { Heartbeat = new() });
            return Wait.UntilAsync(() => !answers || Volatile.Read(ref _heard) > heard, "it is heard");
        }

        public async ValueTask<RegisterRequest?> ReadAsync() => await _requests.Reader.ReadAsync(_stop.Token);

        public ValueTask WriteAsync(RegisterResponse message)
        {
            if (message.EventCase == RegisterResponse.EventOneofCase.Registered)
            {
                _responses.Writer.TryWrite(message);
            }
            else if (message.EventCase == RegisterResponse.EventOneofCase.Heartbeat)
            {
                Interlocked.Increment(ref _heard);
            }
            else
            {
                Refusals.Enqueue(message.Refused);
            }

            return default;
        }

        public async ValueTask DisposeAsync()
        {
            await _stop.CancelAsync();
            await Ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _session.Dispose();
            _stop.Dispose();
        }

        private async Task RunAsync()
        {
            await Task.Yield();
            await _session.RunAsync();
        }
    }

    /// <summary>
    /// A store whose leader can be unreachable. It can also delay the answer to a write that it has applied.
    /// </summary>
    private sealed class DistantStore(TimeProvider time) : BareStore(time)
    {
        private int _renewals;

        public bool IsCutOff { get; set; }

        public long SecondsLeft { get; set; } = 8;

        public int Deferrals { get; private set; }

        public int Renewals => Volatile.Read(ref _renewals);

        /// <summary>Awaited once, between a write and its answer.</summary>
        public Func<Task>? AfterWrite { get; set; }

        /// <summary>Gets the next write, which fails for its caller and can still be applied.</summary>
        public TaskCompletionSource<Command>? DelayedWrite { get; set; }

        public override StoreStatus Status => IsCutOff ? base.Status with { LeaderId = 0 } : base.Status;

        public override ValueTask<KeySpaceView> ReadAsync(CancellationToken cancellation) =>
            IsCutOff ? throw StoreFailures.NoLeaderInTime() : base.ReadAsync(cancellation);

        public override async ValueTask<CommandResult> ProposeAsync(Command command, CancellationToken cancellation)
        {
            if (command is WriteCommand && DelayedWrite?.TrySetResult(command) == true)
            {
                throw new StoreException(StoreFailure.TimedOut, "The write is delayed.");
            }

            var result = IsCutOff
                ? throw StoreFailures.NoLeaderInTime()
                : await base.ProposeAsync(command, cancellation);
            if (command is WriteCommand && AfterWrite is { } wait)
            {
                AfterWrite = null;
                await wait();
            }

            return result;
        }

        public override ValueTask<(long? SecondsLeft, KeySpaceView View)> TimeToLiveAsync(
            LeaseId lease,
            CancellationToken cancellation
        ) => new((SecondsLeft, Keys));

        public override ValueTask DeferLeaseExpiryAsync(CancellationToken cancellation)
        {
            Deferrals++;
            return default;
        }

        public override async ValueTask<long> KeepAliveAsync(LeaseId lease, CancellationToken cancellation)
        {
            Interlocked.Increment(ref _renewals);

            // The answer never comes, as with a leader that is cut off.
            await (IsCutOff ? new TaskCompletionSource().Task.WaitAsync(cancellation) : Task.CompletedTask);
            return await base.KeepAliveAsync(lease, cancellation);
        }
    }
}

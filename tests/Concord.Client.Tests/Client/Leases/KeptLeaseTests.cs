using Concord.Client;
using Concord.Client.Leases;
using Concord.Tests.Cli;
using Concord.Tests.Tls;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Client.Leases;

/// <summary>Tests the guarantees of a lease. The test controls the clock and the server's answers.</summary>
public sealed class KeptLeaseTests : IAsyncLifetime
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(60);

    /// <summary>A lease of one minute counts as kept until five seconds before it can end.</summary>
    private static readonly TimeSpan Kept = TimeSpan.FromSeconds(55);

    private readonly FakeTimeProvider _time = new();
    private FakeConcord _server = null!;
    private ConcordClient _client = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _server = await FakeConcord.StartAsync();
        _client = new(TestClients.Options(new Uri(_server.Endpoint)) with { TimeProvider = _time });
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task A_lease_of_a_year_is_renewed()
    {
        _server.Leases.Renew = static _ => Task.FromResult<long?>(365 * TimeSpan.SecondsPerDay);
        var lease = await _client.Leases.GrantAsync(TimeSpan.FromDays(365), Stop);

        _time.Advance(TimeSpan.FromDays(122));

        await Wait.UntilAsync(() => lease.Remaining > TimeSpan.FromDays(350), "the renewal counts");
        Assert.Equal(1, _server.Leases.Streams);
    }

    [Fact]
    public async Task A_lease_is_renewed_after_a_third_of_its_time_to_live()
    {
        var lease = await _client.Leases.GrantAsync(Ttl, Stop);
        Assert.Equal((Ttl, Kept), (lease.Ttl, lease.Remaining));
        for (var round = 1; round <= 10; round++)
        {
            _time.Advance(Ttl / 3);
            await Wait.UntilAsync(() => lease.Remaining == Kept, $"the renewal of round {round} counts");
        }

        Assert.False(lease.Lost.IsCancellationRequested);
        Assert.Equal((10, 1), (_server.Leases.Renewals, _server.Leases.Streams));
    }

    [Fact]
    public async Task Without_an_answer_it_counts_as_lost_before_the_server_can_end_it()
    {
        _server.Leases.Renew = _ => Task.FromResult<long?>(null);
        var lease = await _client.Leases.GrantAsync(Ttl, Stop);
        var lost = new TaskCompletionSource();
        lease.Lost.Register(lost.SetResult);

        _time.Advance(Kept - TimeSpan.FromMilliseconds(1));
        Assert.False(lease.Lost.IsCancellationRequested);
        Assert.Equal(TimeSpan.FromMilliseconds(1), lease.Remaining);
        _time.Advance(TimeSpan.FromMilliseconds(1));

        await lost.Task.WaitAsync(Wait.Bound, Stop);
        Assert.IsType<ConcordUnavailableException>(lease.LostReason);
        Assert.Equal(TimeSpan.Zero, lease.Remaining);
    }

    /// <summary>
    /// The server may have handled the renewal as soon as it was sent: the time that the answer took does not extend
    /// the lease.
    /// </summary>
    [Fact]
    public async Task An_answer_that_takes_its_time_counts_from_the_sending()
    {
        var answer = new TaskCompletionSource<long?>();
        _server.Leases.Renew = _ => answer.Task;
        var lease = await _client.Leases.GrantAsync(Ttl, Stop);
        _time.Advance(Ttl / 3);
        await Wait.UntilAsync(() => _server.Leases.Renewals == 1, "the renewal is under way");
        _time.Advance(TimeSpan.FromSeconds(4));

        answer.SetResult(60);

        await Wait.UntilAsync(
            () => lease.Remaining == Kept - TimeSpan.FromSeconds(4),
            "the renewal counts from when it was sent"
        );
    }

    [Fact]
    public async Task All_leases_share_one_stream_and_each_has_its_own_fate()
    {
        KeptLease[] leases =
        [
            .. await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => _client.Leases.GrantAsync(Ttl, Stop))),
        ];
        _server.Leases.Renew = id => Task.FromResult<long?>(id == leases[7].Id ? 0 : 60);

        _time.Advance(Ttl / 3);

        await Wait.UntilAsync(
            () => leases.All(lease => lease.Lost.IsCancellationRequested || lease.Remaining == Kept),
            "all are answered"
        );
        Assert.Equal([leases[7]], leases.Where(lease => lease.Lost.IsCancellationRequested));
        Assert.Equal("lease_ended", Assert.IsType<ConcordServerException>(leases[7].LostReason).Code);
        Assert.Equal((100, 1), (_server.Leases.Renewals, _server.Leases.Streams));
    }

    /// <summary>Further requests to a silent server do not extend the time that the client waits for it.</summary>
    [Fact]
    public async Task A_silent_server_is_left_in_time_though_more_renewals_become_due()
    {
        var first = await _client.Leases.GrantAsync(Ttl, Stop);
        _time.Advance(TimeSpan.FromSeconds(8));
        var second = await _client.Leases.GrantAsync(Ttl, Stop);
        _server.Leases.Renew = _ => Task.FromResult<long?>(null);

        _time.Advance(TimeSpan.FromSeconds(12));
        await Wait.UntilAsync(() => _server.Leases.Renewals == 1, "the first renewal is under way");
        _time.Advance(TimeSpan.FromSeconds(8));
        await Wait.UntilAsync(() => _server.Leases.Renewals == 2, "the second renewal is under way");
        _server.Leases.Renew = _ => Task.FromResult<long?>(60);
        _time.Advance(TimeSpan.FromSeconds(2));

        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(1));
                return _server.Leases.Streams == 2;
            },
            "another stream is opened"
        );
        await Wait.UntilAsync(
            () => first.Remaining > TimeSpan.FromSeconds(50) && second.Remaining > TimeSpan.FromSeconds(50),
            "both are renewed"
        );
        Assert.InRange(_time.GetUtcNow() - _time.Start, TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(31));
    }

    [Fact]
    public async Task A_broken_stream_is_opened_again_and_what_was_unanswered_is_sent_first()
    {
        var broken = false;
        _server.Leases.Renew = _ =>
        {
            if (broken)
            {
                return Task.FromResult<long?>(60);
            }

            broken = true;
            throw new RpcException(new Status(StatusCode.Unavailable, "etcdserver: no leader"));
        };
        var lease = await _client.Leases.GrantAsync(Ttl, Stop);

        _time.Advance(Ttl / 3);

        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(1));
                return lease.Remaining > Kept - TimeSpan.FromSeconds(15);
            },
            "the renewal came through the second stream"
        );
        Assert.Equal(2, _server.Leases.Streams);
    }

    [Fact]
    public async Task A_server_that_falls_silent_is_left_in_time_for_another_one()
    {
        await using var other = await FakeConcord.StartAsync();
        await using var client = new ConcordClient(
            TestClients.Options(new Uri(_server.Endpoint), new Uri(other.Endpoint)) with
            {
                TimeProvider = _time,
                ConnectTimeout = TimeSpan.FromHours(2),
            }
        );
        _server.Leases.Renew = _ => new TaskCompletionSource<long?>().Task;
        var lease = await client.Leases.GrantAsync(Ttl, Stop);
        _time.Advance(Ttl / 3);
        await Wait.UntilAsync(() => _server.Leases.Renewals == 1, "the silent server has the renewal");

        _time.Advance(LeaseTerm.TimeLimit(Ttl));

        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(1));
                return other.Leases.Renewals == 1;
            },
            "the other server is asked"
        );
        Assert.False(lease.Lost.IsCancellationRequested);
    }

    /// <summary>
    /// The silent server may take minutes for the long lease. The short lease does not have this time.
    /// </summary>
    [Fact]
    public async Task A_short_lease_does_not_wait_for_a_silent_server_as_long_as_a_long_one_can()
    {
        await using var other = await FakeConcord.StartAsync();
        await using var client = new ConcordClient(
            TestClients.Options(new Uri(_server.Endpoint), new Uri(other.Endpoint)) with
            {
                TimeProvider = _time,
                ConnectTimeout = TimeSpan.FromHours(2),
            }
        );
        _server.Leases.Renew = _ => Task.FromResult<long?>(null);
        await client.Leases.GrantAsync(TimeSpan.FromHours(1), Stop);
        _time.Advance(TimeSpan.FromMinutes(20));
        await Wait.UntilAsync(() => _server.Leases.Renewals == 1, "the long lease's renewal is under way");
        var lease = await client.Leases.GrantAsync(Ttl, Stop);
        _time.Advance(Ttl / 3);
        await Wait.UntilAsync(() => _server.Leases.Renewals == 2, "the short one's too");

        _time.Advance(LeaseTerm.TimeLimit(Ttl));

        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(1));
                return other.Leases.Renewals == 2;
            },
            "the other server is asked"
        );
        Assert.False(lease.Lost.IsCancellationRequested);
    }

    /// <summary>
    /// A lock that is taken and released again and again. Its holder wants to be able to keep it for an hour.
    /// </summary>
    [Fact]
    public async Task Leases_that_have_ended_do_not_pile_up_until_their_renewals_would_have_been_due()
    {
        var options = TestClients.Options(new Uri("http://10.0.0.1:2379")) with { TimeProvider = _time };
        var id = 0L;
        await using var stream = new LeaseStream(
            MemoryEndpoint.Invoker(options, request =>
                [
                    request is Protocol.Etcd.LeaseGrantRequest
                        ? new Protocol.Etcd.LeaseGrantResponse { ID = ++id, TTL = 3600 }
                        : new Protocol.Etcd.LeaseRevokeResponse(),
                ]
            ),
            options
        );
        await using var held = await stream.GrantAsync(3600, Stop);

        for (var turn = 0; turn < 5000; turn++)
        {
            await (await stream.GrantAsync(3600, Stop)).DisposeAsync();
        }

        Assert.InRange(stream.Planned, 1, 2000);
    }

    [Fact]
    public async Task Disposing_it_tells_the_holder_first_and_revokes_it_once()
    {
        var lease = await _client.Leases.GrantAsync(Ttl, Stop);
        var revokedBefore = -1;
        lease.Lost.Register(() => revokedBefore = _server.Leases.Revoked.Count);

        await Task.WhenAll(lease.DisposeAsync().AsTask(), lease.DisposeAsync().AsTask());

        Assert.Equal(0, revokedBefore);
        Assert.Null(lease.LostReason);
        Assert.Equal([lease.Id], _server.Leases.Revoked);
    }

    [Fact]
    public async Task A_new_lease_ends_the_pause_after_an_outage()
    {
        var log = new RecordedLog();
        using var logging = new LoggerFactory([log]);
        var pause = TimeSpan.FromHours(1);
        await using var client = new ConcordClient(
            TestClients.Options(new Uri(_server.Endpoint)) with
            {
                TimeProvider = _time,
                BackoffMin = pause,
                BackoffMax = pause,
                LoggerFactory = logging,
            }
        );
        _server.Leases.Renew = static _ => throw new RpcException(new(StatusCode.Unavailable, "gone"));
        await client.Leases.GrantAsync(TimeSpan.FromDays(3), Stop);
        _time.Advance(TimeSpan.FromDays(1));
        await Wait.UntilAsync(
            () => log.Warnings.Any(static line => line.Contains("lease", StringComparison.Ordinal)),
            "the stream is lost"
        );
        _server.Leases.Renew = static _ => Task.FromResult<long?>(60);

        await client.Leases.GrantAsync(Ttl, Stop);

        await Wait.UntilAsync(() => _server.Leases.Streams == 2, "the stream is open again");
    }

    [Fact]
    public async Task A_client_that_ends_waits_for_a_revocation_and_revokes_a_late_grant()
    {
        var (leases, answer) = (_client.Leases, new TaskCompletionSource());
        var lease = await leases.GrantAsync(Ttl, Stop);
        _server.Leases.Revoke = id => id == lease.Id ? answer.Task.WaitAsync(Wait.Bound, Stop) : Task.CompletedTask;
        var revoking = lease.DisposeAsync().AsTask();
        await Wait.UntilAsync(() => !_server.Leases.Revoked.IsEmpty, "the revocation has arrived");

        var ending = _client.DisposeAsync().AsTask();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => leases.GrantAsync(Ttl, Stop));
        Assert.Equal((false, 2), (ending.IsCompleted, _server.Leases.Revoked.Count));
        answer.SetResult();
        await Task.WhenAll(revoking, ending);
    }

    [Fact]
    public async Task A_client_that_ends_leaves_no_lease_behind()
    {
        var leases = new[] { await _client.Leases.GrantAsync(Ttl, Stop), await _client.Leases.GrantAsync(Ttl, Stop) };

        await _client.DisposeAsync();

        Assert.Equal(leases.Select(lease => lease.Id), _server.Leases.Revoked.Order());
        Assert.All(leases, lease => Assert.True(lease.Lost.IsCancellationRequested));
    }

    [Theory]
    [InlineData(2, 1.6)]
    [InlineData(25, 20)]
    [InlineData(60, 55)]
    [InlineData(100_000, 99_900)]
    public void The_margin_is_time_to_stop_and_never_less_than_clocks_drift(double ttl, double kept) =>
        Assert.Equal(
            TimeSpan.FromSeconds(kept),
            TimeSpan.FromSeconds(ttl) - LeaseTerm.Margin(TimeSpan.FromSeconds(ttl))
        );
}

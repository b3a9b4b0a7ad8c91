using Concord.Mvcc;
using Concord.Registry.Expiry;
using Concord.Registry.Model;
using Concord.Registry.Records;
using Concord.Tests.Client;

namespace Concord.Tests.Registry;

// Streams that continue an instance after a restart, at another member, or under overload.
public sealed partial class RegistrationSessionTests
{
    private RegistryInstance? Stored => _centre.Find("orders", "a");

    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 1)]
    [InlineData(false, 1)]
    public async Task An_unchanged_registration_resumes_again_and_again_without_a_write(bool isAlone, int numbered)
    {
        _store.IsAlone = isAlone;
        var generation = 0L;
        for (var attempt = 1; attempt <= 3; attempt++)
        {
            await using var call = new Call(this, NewMember());
            generation = await call.PutAsync(generation, nonce: 7 * numbered, attempt * numbered);
            _store.BeforeApply = static () => Assert.Fail("Nothing may be written.");
            await call.RenewAsync(2);
            Assert.Empty(call.Refusals);
        }

        Assert.NotNull(_store.BeforeApply);
        Assert.Equal(generation, _store.Keys.Revision);
    }

    [Theory]
    [InlineData("another instance on the lease")]
    [InlineData("another time to live")]
    [InlineData("another version")]
    [InlineData("written by an earlier server")]
    public async Task A_registration_that_cannot_be_resumed_gets_a_new_lease(string reason)
    {
        await using var first = new Call(this);
        var again = Put;
        again.Put.Generation = await first.PutAsync();
        var lease = new LeaseId(Stored!.Lease);
        switch (reason)
        {
            case "another instance on the lease":
                await _centre.Writer.RegisterAsync(RegistryCentre.Instance("orders", "b"), 0, lease, 9, default);
                break;
            case "another time to live":
                again.Put.TtlSeconds++;
                break;
            case "another version":
                again.Put.Instance.Version = "2";
                break;
            default:
                var beat = new PutOperation(RegistryKeys.Beat("orders", "a"), "1"u8.ToArray()) { Lease = lease };
                _store.Apply(new WriteCommand(beat));
                break;
        }

        await using var second = new Call(this, NewMember());
        second.Send(again);
        await second.NextAsync();

        Assert.NotEqual(lease.Value, Stored.Lease);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_end_of_a_stream_does_not_affect_an_instance_that_another_member_has_resumed(bool leaves)
    {
        _store.IsAlone = false;
        await using var left = new Call(this);
        await using var present = new Call(this, NewMember());
        var generation = await present.PutAsync(await left.PutAsync(0, 7, attempt: 1), 7, attempt: 2);
        var revision = Stored!.Revision;

        var ending = leaves ? left.LeaveAsync() : left.LoseAsync(isClosed: false);
        await ExpectExpiredAsync(present);
        await present.PutAsync(generation, 7, attempt: 2);
        _centre.Time.Advance(TimeSpan.FromSeconds(2));
        await ending.WaitAsync(Wait.Bound);

        Assert.Equal((revision, false), (Stored.Revision, Stored.IsExpired));
    }

    [Fact]
    public async Task A_stream_learns_of_a_changed_heartbeat_key_before_its_next_renewal()
    {
        await _centre.StartHubAsync();
        await using var call = new Call(this);
        var request = Put;
        request.Put.TtlSeconds = 3600;
        call.Send(request);
        await call.NextAsync();
        _centre.Time.Advance(Tick);
        await call.HeartbeatAsync();

        await Wait.UntilAsync(
            () =>
            {
                _store.Apply(new WriteCommand(new PutOperation(RegistryKeys.Beat("orders", "a"), default)));
                _centre.Time.Advance(Tick);
                return !call.Refusals.IsEmpty;
            },
            "the client is told"
        );

        Assert.Equal(0, _store.Renewals);
    }

    [Fact]
    public async Task An_instance_that_nobody_claims_after_a_reset_becomes_critical()
    {
        _store.IsAlone = false;
        await using var call = new Call(this);
        await call.PutAsync(0, 7, attempt: 1);

        var ending = call.LoseAsync(isClosed: false);
        Assert.Equal(InstanceState.Passing, Stored!.State);
        _centre.Time.Advance(TimeSpan.FromSeconds(2));
        await ending.WaitAsync(Wait.Bound);

        Assert.Equal(InstanceState.Critical, Stored.State);
    }

    [Fact]
    public async Task A_resumed_stream_repairs_a_late_write_of_its_predecessor_and_then_fences_it()
    {
        _store.IsAlone = false;
        await using var left = new Call(this);
        await using var present = new Call(this, NewMember());
        var generation = await present.PutAsync(await left.PutAsync(0, 7, attempt: 1), 7, attempt: 2);

        left.Send(Critical);
        await Wait.UntilAsync(() => Stored!.State == InstanceState.Critical, "the report is applied");
        await ExpectExpiredAsync(present);
        await present.PutAsync(generation, 7, attempt: 2);
        await left.LoseAsync(isClosed: true);

        Assert.Equal(InstanceState.Passing, Stored!.State);
    }

    [Theory]
    [InlineData(0, InstanceState.Critical)]
    [InlineData(7, InstanceState.Passing)]
    public async Task An_overloaded_member_believes_a_closed_connection_only_if_it_has_answered_in_time(
        int secondsUnanswered,
        InstanceState expected
    )
    {
        await using var call = new Call(this);
        await call.PutAsync();
        await call.RenewAsync(2);
        await ProbeAsync(10, hasRun: false, answered: call);
        await ProbeAsync(2 * secondsUnanswered, hasRun: false);

        // A heartbeat that is read only now does not show that the client is still there.
        await call.HeartbeatAsync();
        await call.LoseAsync(isClosed: true);

        Assert.Equal(expected, Stored!.State);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(4, 8)]
    [InlineData(100, 129)]
    public async Task Expiry_is_deferred_during_an_overload_and_for_a_limited_time_after_it(int probes, int deferrals)
    {
        await ProbeAsync(probes, hasRun: false);
        await ProbeAsync(100, hasRun: true);

        Assert.Equal(deferrals, _store.Deferrals);
        Assert.False(_member.Services.Grace.IsOverloaded);
    }

    [Theory]
    [InlineData(6, 0)]
    [InlineData(1, 1)]
    public async Task A_client_that_returns_late_defers_the_expiry_of_the_others(int secondsLeft, int deferrals)
    {
        await using var before = new Call(this, NewMember());
        await using var after = new Call(this);
        _store.SecondsLeft = secondsLeft;

        await after.PutAsync(await before.PutAsync());
        await ProbeAsync(4, hasRun: true);

        Assert.Equal(deferrals, _store.Deferrals);
    }

    private async Task ExpectExpiredAsync(Call call)
    {
        _centre.Time.Advance(Tick);
        await Wait.UntilAsync(() => !call.Refusals.IsEmpty, "the client is asked to register again");
        Assert.Equal("expired", call.Refusals.First().Code);
    }

    private async Task ProbeAsync(int times, bool hasRun, Call? answered = null)
    {
        for (var n = 0; n < times; n++)
        {
            _centre.Time.Advance(LeaseGrace.ProbeInterval);
            await _member.Services.Grace.ObserveAsync(hasRun);
            await (answered?.HeartbeatAsync() ?? Task.CompletedTask);
        }
    }
}

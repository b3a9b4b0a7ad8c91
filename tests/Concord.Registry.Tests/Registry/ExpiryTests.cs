using System.Text;
using Concord.Mvcc;
using Concord.Registry.Expiry;
using Concord.Registry.Model;
using Concord.Registry.Records;
using Concord.Store;
using Concord.Tests.Client;
using Concord.Tests.Store;
using Concord.Tests.Tls;
using Microsoft.Extensions.Logging;

namespace Concord.Tests.Registry;

public sealed class ExpiryTests : IAsyncDisposable
{
    private static readonly ExpiryRules Rules = new(20);

    private readonly RegistryCentre _centre = new(Rules);

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task A_service_does_not_wait_for_the_write_of_another_one()
    {
        await using var centre = new RegistryCentre(Rules, static time => new SlowStore(time));
        var store = (SlowStore)centre.Bare;
        store.Answers.SetResult();
        foreach (var service in (string[])["orders", "stock"])
        {
            await centre.RegisterAsync(service, "a");
            centre.EndLeases(service, "a");
        }

        store.Answers = new();
        var before = store.Proposed;
        var round = centre.Sweeper.RunOnceAsync(default);

        await Wait.UntilAsync(() => store.Proposed == before + 2, "both writes are proposed");
        store.Answers.SetResult();
        await round;
    }

    [Fact]
    public async Task Persistent_instances_that_stay_critical_for_their_time_are_removed_within_the_share()
    {
        foreach (var (id, seconds) in new[] { ("a", 60), ("b", 60), ("kept", 0) })
        {
            var instance = RegistryCentre.Instance("orders", id) with
            {
                Persistent = true,
                State = InstanceState.Critical,
                RemoveAfterSeconds = seconds,
            };
            await _centre.Writer.RegisterAsync(instance, 0, 0, default);
        }

        foreach (var (seconds, left) in new[] { (50, "a b kept"), (10, "b kept"), (30, "kept"), (3600, "kept") })
        {
            _centre.Time.Advance(TimeSpan.FromSeconds(seconds));
            await _centre.Sweeper.RunOnceAsync(default);
            Assert.Equal(left, _centre.Ids(RegistryCentre.Query("orders")));
        }
    }

    [Fact]
    public async Task A_write_that_times_out_counts_towards_the_share()
    {
        await RegisterAsync(5);
        _centre.EndLeases("orders", "i0", "i1");
        _centre.BeforeApply = static () => throw StoreFailures.TimedOut(isDiskFull: false);
        await Assert.ThrowsAsync<StoreException>(() => _centre.Sweeper.RunOnceAsync(default));
        var revision = _centre.View.Revision;

        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(revision, _centre.View.Revision);

        _centre.Time.Advance(Rules.Interval);
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(InstanceState.Critical, _centre.Find("orders", "i0")!.State);
    }

    [Fact]
    public async Task A_silent_instance_becomes_critical_first_and_is_removed_later()
    {
        await RegisterAsync(5);
        _centre.EndLeases("orders", "i0");
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(InstanceState.Critical, _centre.Find("orders", "i0")!.State);

        _centre.Time.Advance(Rules.RemoveAfter - TimeSpan.FromSeconds(1));
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.NotNull(_centre.Find("orders", "i0"));

        _centre.Time.Advance(TimeSpan.FromSeconds(1));
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Null(_centre.Find("orders", "i0"));
        Assert.Equal(4, _centre.Resolve(RegistryCentre.Query("orders")).Instances.Count);
    }

    [Fact]
    public async Task A_critical_instance_is_removed_as_soon_as_its_time_is_over()
    {
        await RegisterAsync(5);
        await _centre.Writer.SetStateAsync("orders", "i0", 0, InstanceState.Critical, "its connection broke", default);
        _centre.EndLeases("orders", "i0");
        await _centre.Sweeper.RunOnceAsync(default);

        Assert.Null(_centre.Find("orders", "i0"));
    }

    [Fact]
    public async Task Draining_instances_are_removed_without_a_limit()
    {
        await RegisterAsync(5);
        foreach (var id in (string[])["i0", "i1", "i2"])
        {
            await _centre.Writer.SetStateAsync("orders", id, 0, InstanceState.Draining, "", default, isOwn: true);
        }

        _centre.EndLeases("orders", "i0", "i1", "i2");
        await _centre.Sweeper.RunOnceAsync(default);

        Assert.Equal("i3 i4", _centre.Ids(RegistryCentre.Query("orders")));
    }

    [Fact]
    public async Task An_instance_that_an_operator_has_drained_may_return_late_and_stays_drained()
    {
        await RegisterAsync(5);
        var generation = _centre.Find("orders", "i0")!.Record.Generation;
        foreach (var id in (string[])["i0", "i1", "i2"])
        {
            await _centre.Writer.SetStateAsync("orders", id, 0, InstanceState.Draining, "", default);
        }

        _centre.EndLeases("orders", "i0", "i1", "i2");
        await _centre.Sweeper.RunOnceAsync(default);
        _centre.Time.Advance(Rules.RemoveAfter - TimeSpan.FromSeconds(1));
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal("i0 i1 i2 i3 i4", _centre.Ids(RegistryCentre.Query("orders")));

        await _centre.Writer.RegisterAsync(RegistryCentre.Instance("orders", "i0"), generation, 10, default);
        _centre.Time.Advance(TimeSpan.FromSeconds(1));
        await _centre.Sweeper.RunOnceAsync(default);

        Assert.Equal("i0 i3 i4", _centre.Ids(RegistryCentre.Query("orders")));
        Assert.Equal(InstanceState.Draining, _centre.Find("orders", "i0")!.State);
    }

    [Fact]
    public void A_service_is_evaluated_until_nothing_is_left_to_remember_about_it()
    {
        var plan = new ExpiryPlan(Rules);
        var expired = new RegistryInstance("job", "a", new(1, InstanceState.Critical, "", 0, 0), 1, 0, 0, null);
        Assert.Single(plan.Evaluate("job", [expired], static _ => false, TimeSpan.Zero, 0).Gone);
        plan.Charge("job", TimeSpan.Zero, gone: 1);

        plan.Evaluate("job", [], static _ => false, TimeSpan.Zero, 0);
        Assert.Equal("job", Assert.Single(plan.Open));
        plan.Evaluate("job", [], static _ => false, Rules.Interval, 0);
        Assert.Empty(plan.Open);
    }

    [Fact]
    public async Task Not_more_than_the_share_goes_at_once_and_the_others_are_marked()
    {
        await RegisterAsync(10);
        _centre.EndLeases("orders", [.. Enumerable.Range(0, 10).Select(n => $"i{n}")]);
        await _centre.Sweeper.RunOnceAsync(default);

        // That is 20 % of ten instances.
        var found = _centre.Resolve(RegistryCentre.Query("orders"));
        Assert.Equal(
            (2, 8),
            (found.Instances.Count(one => one.State == InstanceState.Critical), found.Services[0].Held)
        );
        Assert.Equal(8, found.Instances.Count(one => one.IsHeld));

        // No further instance follows in this interval, however often the leader checks.
        _centre.Time.Advance(Rules.Interval - TimeSpan.FromSeconds(1));
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(8, _centre.Resolve(RegistryCentre.Query("orders")).Services[0].Held);

        _centre.Time.Advance(TimeSpan.FromSeconds(1));
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(6, _centre.Resolve(RegistryCentre.Query("orders")).Services[0].Held);
    }

    [Fact]
    public async Task Held_ones_that_come_back_were_never_gone()
    {
        await RegisterAsync(10);
        _centre.EndLeases("orders", [.. Enumerable.Range(0, 10).Select(n => $"i{n}")]);
        await _centre.Sweeper.RunOnceAsync(default);
        foreach (var one in _centre.Resolve(RegistryCentre.Query("orders")).Instances)
        {
            await _centre.Writer.RegisterAsync(
                RegistryCentre.Instance("orders", one.Id),
                one.Record.Generation,
                10,
                default
            );
        }

        var found = _centre.Resolve(RegistryCentre.Query("orders"));
        Assert.Equal((10, 0), (found.Services[0].Healthy, found.Services[0].Held));
        _centre.Time.Advance(TimeSpan.FromHours(1));
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(10, _centre.Resolve(RegistryCentre.Query("orders")).Services[0].Healthy);
    }

    [Fact]
    public async Task Only_the_member_that_leads_cleans_up_and_one_that_takes_over_finds_what_is_open()
    {
        await RegisterAsync(5);
        _centre.Leads = false;
        _centre.EndLeases("orders", "i0");
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(InstanceState.Passing, _centre.Find("orders", "i0")!.State);

        _centre.Leads = true;
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(InstanceState.Critical, _centre.Find("orders", "i0")!.State);
    }

    [Fact]
    public async Task An_instance_that_returns_during_the_sweep_stays()
    {
        await RegisterAsync(5);
        _centre.EndLeases("orders", "i0");
        var generation = _centre.Find("orders", "i0")!.Record.Generation;
        _centre.BeforeApply = () =>
            _centre
                .Writer.RegisterAsync(RegistryCentre.Instance("orders", "i0"), generation, 10, default)
                .GetAwaiter()
                .GetResult();
        await _centre.Sweeper.RunOnceAsync(default);

        Assert.Equal(InstanceState.Passing, _centre.Find("orders", "i0")!.State);
    }

    [Fact]
    public async Task A_new_leader_does_not_expire_instances_earlier()
    {
        await RegisterAsync(10);
        _centre.EndLeases("orders", [.. Enumerable.Range(0, 10).Select(n => $"i{n}")]);
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal((10, 2), Count());

        _centre.Time.Advance(TimeSpan.FromSeconds(1));
        await ChangeLeaderAsync();
        Assert.Equal((10, 2), Count());

        // The time counts from when they turned critical (half a minute), not from the change of the leader. No more
        // than the allowed share is removed.
        _centre.Time.Advance(Rules.Interval - TimeSpan.FromSeconds(2));
        await ChangeLeaderAsync();
        Assert.Equal((10, 2), Count());
        _centre.Time.Advance(TimeSpan.FromSeconds(1));
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal((10, 4), Count());

        // A new leader cannot know how many instances were removed recently, so it waits for a whole interval.
        _centre.Time.Advance(Rules.Interval);
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(8, Count().All);
    }

    [Fact]
    public async Task The_share_holds_for_any_interval_not_only_for_one_that_begins_with_the_first()
    {
        await RegisterAsync(20);
        _centre.EndLeases("orders", "i0");
        await _centre.Sweeper.RunOnceAsync(default);
        _centre.Time.Advance(Rules.Interval - TimeSpan.FromSeconds(2));
        _centre.EndLeases("orders", [.. Enumerable.Range(1, 19).Select(n => $"i{n}")]);
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal((20, 4), Count());

        // Only the time of the first instance has run out.
        _centre.Time.Advance(TimeSpan.FromSeconds(2));
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal((19, 4), Count());
    }

    [Fact]
    public async Task A_failed_write_is_logged_uses_no_expiry_share_and_does_not_block_other_services()
    {
        await RegisterAsync(5);
        await _centre.RegisterAsync("billing", "x");
        var log = new RecordedLog();
        using var factory = new LoggerFactory([log]);
        using var sweeper = new ExpirySweeper(
            _centre.Store,
            _centre.Signals,
            Rules,
            _centre.Time,
            new Logger<ExpirySweeper>(factory),
            new(() => _centre.Hosts)
        );
        _centre.EndLeases("orders", "i0");
        _centre.EndLeases("billing", "x");
        foreach (
            var (failure, said) in ((Exception, string)[])
                [
                    (StoreFailures.NoSpace(1000), "quota of 1000 bytes"),
                    (new InvalidOperationException(), "looking for expired instances failed"),
                ]
        )
        {
            // The write fails for one service, whichever comes first.
            _centre.BeforeApply = () => throw failure;
            await sweeper.RunOnceAsync(default);
            Assert.Contains(log.Warnings, line => line.Contains(said, StringComparison.Ordinal));
            Assert.Equal(
                1,
                new[] { _centre.Find("orders", "i0"), _centre.Find("billing", "x") }.Count(static one =>
                    one!.State == InstanceState.Critical
                )
            );
            await sweeper.RunOnceAsync(default);
            Assert.All([_centre.Find("orders", "i0"), _centre.Find("billing", "x")], static one =>
                Assert.Equal(InstanceState.Critical, one!.State)
            );

            // Both are registered again after their time has run out.
            foreach (var one in new[] { _centre.Find("orders", "i0")!, _centre.Find("billing", "x")! })
            {
                await _centre.Writer.RegisterAsync(
                    RegistryCentre.Instance(one.Service, one.Id),
                    one.Record.Generation,
                    10,
                    default
                );
            }

            _centre.Time.Advance(Rules.Interval);
            await sweeper.RunOnceAsync(default);
            _centre.EndLeases("orders", "i0");
            _centre.EndLeases("billing", "x");
            _centre.Time.Advance(TimeSpan.FromSeconds(10));
        }
    }

    [Fact]
    public async Task A_key_that_holds_no_instance_hides_no_other_one_and_gives_way_to_a_registration()
    {
        await RegisterAsync(2);
        foreach (
            var value in (string[])
                [
                    "not json",
                    "null",
                    "{}",
                    """{"generation": 1, "state": "Happy"}""",
                    """{"generation": 1, "state": "Passing", "reason": "", "endpoints": [null]}""",
                ]
        )
        {
            await _centre.Bare.ProposeAsync(
                new WriteCommand(
                    new PutOperation(RegistryKeys.Instance("orders", "bad"), Encoding.UTF8.GetBytes(value))
                ),
                default
            );
            Assert.Equal("i0 i1", _centre.Ids(RegistryCentre.Query("orders")));
        }

        _centre.EndLeases("orders", "i1");
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(InstanceState.Critical, _centre.Find("orders", "i1")!.State);

        await _centre.RegisterAsync("orders", "bad");
        Assert.Equal("bad i0 i1", _centre.Ids(RegistryCentre.Query("orders")));
    }

    private (int All, int Critical) Count()
    {
        var instances = _centre.Resolve(RegistryCentre.Query("orders")).Instances;
        return (instances.Count, instances.Count(static one => one.State == InstanceState.Critical));
    }

    private async Task ChangeLeaderAsync()
    {
        _centre.Leads = false;
        await _centre.Sweeper.RunOnceAsync(default);
        _centre.Leads = true;
        await _centre.Sweeper.RunOnceAsync(default);
    }

    private async Task RegisterAsync(int count)
    {
        for (var n = 0; n < count; n++)
        {
            await _centre.RegisterAsync("orders", $"i{n}");
        }
    }
}

using Concord.Registry;
using Concord.Registry.Expiry;
using Concord.Registry.Model;

namespace Concord.Tests.Registry;

/// <summary>The gossip group reports a dead host long before the leases end.</summary>
public sealed class HostLossTests : IAsyncDisposable
{
    private static readonly ExpiryRules Rules = new(20);

    private readonly RegistryCentre _centre = new(Rules);

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task Instances_of_a_dead_host_are_critical_and_those_of_others_are_not()
    {
        await RegisterAsync("orders", "a1", "host-a");
        await RegisterAsync("users", "a1", "host-a");
        await RegisterAsync("orders", "b1", "host-b");
        await RegisterAsync("orders", "c1", null);
        _centre.SayOfHosts(dead: "host-a", alive: "host-b");
        await _centre.Sweeper.RunOnceAsync(default);

        Assert.Equal(InstanceState.Critical, _centre.Find("orders", "a1")!.State);
        Assert.Contains("host-a is dead", _centre.Find("orders", "a1")!.Reason, StringComparison.Ordinal);
        Assert.Equal(InstanceState.Critical, _centre.Find("users", "a1")!.State);
        Assert.Equal(InstanceState.Passing, _centre.Find("orders", "b1")!.State);
        Assert.Equal(InstanceState.Passing, _centre.Find("orders", "c1")!.State);
    }

    [Fact]
    public async Task Instances_of_a_dead_host_are_removed_when_their_leases_end()
    {
        await RegisterAsync("orders", "a1", "host-a");
        _centre.SayOfHosts(dead: "host-a");
        await _centre.Sweeper.RunOnceAsync(default);
        _centre.Time.Advance(TimeSpan.FromHours(1));
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.NotNull(_centre.Find("orders", "a1"));

        _centre.EndLeases("orders", "a1");
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Null(_centre.Find("orders", "a1"));
    }

    [Fact]
    public async Task A_host_that_is_back_gives_its_instances_back_what_they_were()
    {
        await RegisterAsync("orders", "a1", "host-a");
        await _centre.Writer.SetStateAsync("orders", "a1", 0, InstanceState.Warning, "slow", default);
        await RegisterAsync("users", "a1", "host-a");
        _centre.SayOfHosts(dead: "host-a");
        await _centre.Sweeper.RunOnceAsync(default);

        // A state that was reported meanwhile counts.
        await _centre.Writer.SetStateAsync("users", "a1", 0, InstanceState.Critical, "it says so itself", default);
        _centre.SayOfHosts(alive: "host-a");
        await _centre.Sweeper.RunOnceAsync(default);

        Assert.Equal(InstanceState.Warning, _centre.Find("orders", "a1")!.State);
        Assert.Equal("it says so itself", _centre.Find("users", "a1")!.Reason);
    }

    /// <summary>An agent that is back reports its checks just when the leader writes that the host is back.</summary>
    [Fact]
    public async Task A_report_at_the_return_of_a_host_delays_it_by_one_round()
    {
        await RegisterAsync("orders", "a1", "host-a");
        _centre.SayOfHosts(dead: "host-a");
        await _centre.Sweeper.RunOnceAsync(default);
        _centre.SayOfHosts(alive: "host-a");
        _centre.BeforeApply = () =>
            _centre
                .Writer.SetStateAsync("orders", "a1", 0, InstanceState.Warning, "slow", default)
                .GetAwaiter()
                .GetResult();
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(InstanceState.Critical, _centre.Find("orders", "a1")!.State);

        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(InstanceState.Warning, _centre.Find("orders", "a1")!.State);
    }

    [Fact]
    public async Task Not_more_than_the_share_of_a_service_is_lost_at_once()
    {
        for (var n = 0; n < 10; n++)
        {
            await RegisterAsync("orders", $"i{n}", n < 6 ? "host-a" : "host-b");
        }

        _centre.SayOfHosts(dead: "host-a", alive: "host-b");
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(2, Critical());

        _centre.Time.Advance(Rules.Interval);
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(4, Critical());

        int Critical() =>
            _centre
                .Resolve(RegistryCentre.Query("orders"))
                .Instances.Count(static one => one.State == InstanceState.Critical);
    }

    [Fact]
    public async Task A_draining_instance_is_not_changed_and_a_suspected_host_is_not_dead()
    {
        await RegisterAsync("orders", "a1", "host-a");
        await _centre.Writer.SetStateAsync("orders", "a1", 0, InstanceState.Draining, "", default);
        await RegisterAsync("orders", "b1", "host-b");
        _centre.SayOfHosts(dead: "host-a");
        await _centre.Sweeper.RunOnceAsync(default);

        Assert.Equal(InstanceState.Draining, _centre.Find("orders", "a1")!.State);
        Assert.Equal(InstanceState.Passing, _centre.Find("orders", "b1")!.State);
    }

    [Fact]
    public async Task Signs_of_life_and_good_words_do_not_contradict_those_who_gossip_in_turns()
    {
        var check = HealthCheck.From(HealthCheckKind.Ttl, "", "", "", 5, 0, 0, 0, 0, [], "check");
        var writer = new RegistryWriter(_centre.Store, _centre.Time) { Node = "host-a" };
        var one = await writer.RegisterAsync(
            RegistryCentre.Instance("batch", "n", persistent: true, check: check),
            0,
            0,
            default
        );
        _centre.SayOfHosts(dead: "host-a");
        await _centre.Sweeper.RunOnceAsync(default);
        var revision = _centre.Find("batch", "n")!.Revision;
        for (var n = 0; n < 3; n++)
        {
            await _centre.Writer.RenewAsync("batch", "n", one.Generation, default);
            await _centre.Writer.SetStateAsync("batch", "n", 0, InstanceState.Passing, "", default);
            _centre.Time.Advance(Rules.Interval);
            await _centre.Sweeper.RunOnceAsync(default);
            Assert.Equal(
                (InstanceState.Critical, revision),
                (_centre.Find("batch", "n")!.State, _centre.Find("batch", "n")!.Revision)
            );
        }

        _centre.SayOfHosts(alive: "host-a");
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(InstanceState.Passing, _centre.Find("batch", "n")!.State);
    }

    [Fact]
    public async Task After_a_restart_of_the_host_a_checked_instance_waits_for_its_check()
    {
        await RegisterCheckedAsync("a");
        await RegisterAsync("orders", "unchecked", "host-a");
        SayRun(1, dead: true);
        await _centre.Sweeper.RunOnceAsync(default);
        SayRun(2, dead: false);
        await _centre.Sweeper.RunOnceAsync(default);

        Assert.Equal(InstanceState.Starting, _centre.Find("web", "a")!.State);
        Assert.Contains("started anew", _centre.Find("web", "a")!.Reason, StringComparison.Ordinal);
        Assert.Equal(InstanceState.Passing, _centre.Find("orders", "unchecked")!.State);
    }

    [Fact]
    public async Task When_a_host_returns_its_instances_get_the_latest_check_results()
    {
        var (well, failing) = (await RegisterCheckedAsync("a"), await RegisterCheckedAsync("b"));
        SayRun(1, dead: true);
        _centre.Time.Advance(Rules.Interval);
        await _centre.Sweeper.RunOnceAsync(default);
        _centre.Time.Advance(Rules.Interval);
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.NotNull(
            await _centre.Writer.CheckedAsync(
                "web",
                "b",
                failing.Generation,
                InstanceState.Critical,
                "refused",
                isHostForgotten: false,
                default
            )
        );

        // The agent is alive and reaches the servers, but the servers cannot reach the target of its checks. So the
        // agent's result counts.
        var agent = new RegistryWriter(_centre.Store, _centre.Time) { Node = "host-a" };
        await agent.ReportAsync("web", "a", well.Generation, InstanceState.Warning, "slow", default);
        Assert.Null(
            await _centre.Writer.CheckedAsync(
                "web",
                "a",
                well.Generation,
                InstanceState.Critical,
                "refused",
                isHostForgotten: false,
                default
            )
        );

        SayRun(1, dead: false);
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(InstanceState.Warning, _centre.Find("web", "a")!.State);
        Assert.Equal(
            (InstanceState.Critical, "refused"),
            (_centre.Find("web", "b")!.State, _centre.Find("web", "b")!.Reason)
        );
    }

    [Fact]
    public async Task Of_a_host_that_is_forgotten_only_what_shows_itself_comes_back()
    {
        await RegisterCheckedAsync("a");
        await new RegistryWriter(_centre.Store, _centre.Time) { Node = "host-a" }.RegisterAsync(
            RegistryCentre.Instance("db", "a", persistent: true),
            0,
            0,
            default
        );
        _centre.SayOfHosts(dead: "host-a");
        await _centre.Sweeper.RunOnceAsync(default);

        // A leader that hears no other member cannot know which hosts are dead.
        _centre.SayOfHosts();
        _centre.Hosts = _centre.Hosts with { IsCutOff = true };
        await WaitAsync();
        Assert.Equal(InstanceState.Critical, _centre.Find("web", "a")!.State);

        _centre.SayOfHosts();
        await WaitAsync();
        Assert.Equal(
            (InstanceState.Passing, InstanceState.Critical),
            (_centre.Find("web", "a")!.State, _centre.Find("db", "a")!.State)
        );

        // Now a reported state is accepted.
        await _centre.Writer.SetStateAsync("db", "a", 0, InstanceState.Passing, "", default);
        Assert.Equal(InstanceState.Passing, _centre.Find("db", "a")!.State);

        async Task WaitAsync()
        {
            for (var n = 0; n < 10; n++)
            {
                await _centre.Sweeper.RunOnceAsync(default);
                _centre.Time.Advance(TimeSpan.FromSeconds(10));
            }
        }
    }

    [Fact]
    public async Task A_forgotten_host_that_returns_gives_instances_without_a_check_their_state_back()
    {
        var writer = new RegistryWriter(_centre.Store, _centre.Time) { Node = "host-a" };
        await writer.RegisterAsync(RegistryCentre.Instance("db", "a", persistent: true), 0, 0, default);
        await writer.RegisterAsync(RegistryCentre.Instance("mail", "a", persistent: true), 0, 0, default);
        _centre.SayOfHosts(dead: "host-a");
        await _centre.Sweeper.RunOnceAsync(default);
        _centre.SayOfHosts();
        await _centre.Sweeper.RunOnceAsync(default);
        _centre.Time.Advance(TimeSpan.FromMinutes(2));
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Null(_centre.Find("db", "a")!.Record.BeforeLoss);
        await _centre.Writer.SetStateAsync("mail", "a", 0, InstanceState.Critical, "moved", default);

        _centre.SayOfHosts(alive: "host-a");
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal((InstanceState.Passing, ""), (_centre.Find("db", "a")!.State, _centre.Find("db", "a")!.Reason));
        Assert.Equal("moved", _centre.Find("mail", "a")!.Reason);
    }

    private void SayRun(long run, bool dead)
    {
        _centre.SayOfHosts(dead ? "host-a" : "", dead ? "" : "host-a");
        _centre.Hosts = _centre.Hosts with { Runs = new Dictionary<string, long> { ["host-a"] = run } };
    }

    private Task<Registered> RegisterCheckedAsync(string id)
    {
        var check = HealthCheck.From(HealthCheckKind.Tcp, "10.0.0.1:80", "", "", 0, 1000, 500, 2, 3, [], "check");
        return new RegistryWriter(_centre.Store, _centre.Time) { Node = "host-a" }.RegisterAsync(
            RegistryCentre.Instance("web", id, persistent: true, check: check),
            0,
            0,
            default
        );
    }

    private Task<Registered> RegisterAsync(string service, string id, string? node) =>
        new RegistryWriter(_centre.Store, _centre.Time) { Node = node }.RegisterAsync(
            RegistryCentre.Instance(service, id),
            0,
            10,
            default
        );
}

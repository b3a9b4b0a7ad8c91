using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Concord.Admission;
using Concord.Checks;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;
using Concord.Registry;
using Concord.Registry.Checks;
using Concord.Registry.Model;
using Concord.Registry.Push;
using Concord.Registry.Records;
using Concord.Store;
using Concord.Tests.Client;
using Concord.Tests.Store;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using InstanceState = Concord.Registry.Model.InstanceState;

namespace Concord.Tests.Registry;

/// <summary>
/// Tests which checks an agent runs and which the servers run, and what an agent receives and may report.
/// </summary>
public sealed class AgentChecksTests : IAsyncDisposable
{
    private static readonly IPNetwork Loopback = IPNetwork.Parse("127.0.0.0/8");

    private readonly RegistryCentre _centre = new(store: static time => new FullStore(time));
    private readonly AgentCheckIndex _board = new();
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly HealthProbes _probes = new(TestAdmission.Create(), new([Loopback], []));
    private readonly CheckRunner _runner;
    private int _looks;
    private Task _serving = Task.CompletedTask;

    public AgentChecksTests() =>
        _runner = new(
            _centre.Store,
            _centre.Signals,
            _board,
            _probes,
            _centre.Time,
            NullLogger<CheckRunner>.Instance,
            new(() => _centre.Hosts)
        );

    /// <summary>Some server sends the instance to an agent of the host.</summary>
    private bool IsAgentLooking(string service) =>
        _centre.Store.State().AgentsOf("host-a").Any(may => may.MayRegister(service, "a"));

    private HealthCheck Target =>
        HealthCheck.From(
            HealthCheckKind.Tcp,
            _listener.LocalEndpoint.ToString()!,
            "",
            "",
            0,
            1000,
            5000,
            2,
            3,
            [],
            "check"
        );

    public async ValueTask DisposeAsync()
    {
        await _runner.StopAsync(default);
        _runner.Dispose();
        _probes.Dispose();
        _listener.Dispose();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _centre.DisposeAsync();
    }

    [Fact]
    public async Task The_servers_leave_checks_to_an_agent_and_take_them_over_when_it_is_gone()
    {
        await StartAsync();
        Say(checking: "host-a");
        await RegisterAsync("a", "host-a");
        var own = await RegisterAsync("own", null);

        // The servers keep checking their own instance, but not the agent's.
        await UntilAsync(() => _centre.Find("web", "own")!.State == InstanceState.Passing);
        await PassAsync(TimeSpan.FromMinutes(1));
        Assert.Equal((1, InstanceState.Starting), (_runner.RunningCount, _centre.Find("web", "a")!.State));
        await _centre.Writer.DeregisterAsync("web", "own", own.Generation, default);
        await UntilAsync(() => _runner.RunningCount == 0);
        Assert.Empty(_centre.Store.State().Checkers());

        // The agent is gone, perhaps only for a restart. For a while, nobody runs the check.
        Say();
        var looks = Volatile.Read(ref _looks);
        var left = _centre.Time.GetTimestamp();
        await UntilAsync(() => _centre.Find("web", "a")!.State == InstanceState.Passing);
        Assert.True(
            _centre.Time.GetElapsedTime(left) >= CheckOwnership.TimeLimit,
            $"after {_centre.Time.GetElapsedTime(left)}"
        );
        Assert.True(Volatile.Read(ref _looks) > looks);

        // The agent is back.
        Say(checking: "host-a");
        await UntilAsync(() => _runner.RunningCount == 0);
    }

    [Fact]
    public async Task The_list_of_an_agent_counts_for_its_call()
    {
        await StartAsync();
        await RegisterAsync("a", "host-a");
        await UntilAsync(() => _board.Count == 1);
        var memory = new MemoryBudget(1 << 20);
        using var share = TestAdmission.Request(memory, "agent");

        using var stream = new CheckStream(new("host-a", _board, _centre.Store.For(share), _centre.Time), () => { });
        await stream.NextAsync();

        Assert.InRange(memory.Used, 1, MemoryBudget.BytesPerCall);
    }

    /// <summary>A wait that stays registered for a change of rights also keeps the signal of its host.</summary>
    [ResourceTest]
    [Fact]
    public async Task A_stream_leaves_none_of_its_waits_in_memory()
    {
        _board.Set([]);
        WeakReference signal;
        using (var stream = Watch("host-a"))
        {
            await stream.NextAsync();
            signal = SignalOf("host-a");
            await stream.SignOfLifeAsync();
        }

        await Wait.UntilAsync(
            () =>
            {
                GC.Collect();
                return !signal.IsAlive;
            },
            "the signal has left the memory"
        );
    }

    [Fact]
    public async Task After_a_restart_the_servers_run_checks_even_if_the_store_is_full()
    {
        await RegisterAsync("own", null);
        ((FullStore)_centre.Bare).IsFull = true;
        await StartAsync();

        await UntilAsync(() => _centre.Find("web", "own")!.State == InstanceState.Passing);
    }

    [Fact]
    public async Task Without_gossip_the_servers_start_all_checks_at_once()
    {
        _ = AcceptAsync();
        await _centre.StartHubAsync();
        using var runner = new CheckRunner(
            _centre.Store,
            _centre.Signals,
            new(),
            _probes,
            _centre.Time,
            NullLogger<CheckRunner>.Instance
        );
        await runner.StartAsync(default);
        var begun = _centre.Time.GetTimestamp();
        await RegisterAsync("a", "host-a");
        await UntilAsync(() => runner.RunningCount == 1);
        Assert.True(_centre.Time.GetElapsedTime(begun) < CheckOwnership.TimeLimit);
        await runner.StopAsync(default);
    }

    [Fact]
    public async Task A_server_that_does_not_gossip_or_hears_no_agent_leaves_to_an_agent_what_another_server_tells_it()
    {
        await StartAsync();
        Say(checking: "host-a");
        var news = new RegistrySignals();
        using var mute = new CheckRunner(
            _centre.Store,
            news,
            new(),
            _probes,
            _centre.Time,
            NullLogger<CheckRunner>.Instance
        );
        using var deaf = new CheckRunner(
            _centre.Store,
            new(),
            new(),
            _probes,
            _centre.Time,
            NullLogger<CheckRunner>.Instance,
            new(() => new(1, new HashSet<string>(), new HashSet<string>()))
        );
        using var presence = new AgentPresence(
            _centre.Store,
            _centre.Time,
            NullLogger<AgentPresence>.Instance,
            new(() => _centre.Hosts)
        );
        await presence.StartAsync(default);
        await RegisterAsync("a", "host-a");
        await UntilAsync(() => _board.Count == 1);
        Assert.False(IsAgentLooking("web"));
        using (
            var stream = new CheckStream(new AgentChecks("host-a", _board, _centre.Store, _centre.Time, presence), () =>
                _centre.Time.Advance(TimeSpan.FromMilliseconds(50))
            )
        )
        {
            await stream.NextAsync();
            await UntilAsync(() => IsAgentLooking("web"));
            await Task.WhenAll(mute.StartAsync(default), deaf.StartAsync(default));
            await PassAsync(TimeSpan.FromMinutes(1));
            Assert.Equal(
                (0, 0, InstanceState.Starting),
                (mute.RunningCount, deaf.RunningCount, _centre.Find("web", "a")!.State)
            );
        }

        // The agent is gone, and so is its entry in the gossip group.
        await UntilAsync(() => !IsAgentLooking("web"));
        news.AgentsChanged();
        await UntilAsync(() => mute.RunningCount == 1);
        await Task.WhenAll(mute.StopAsync(default), deaf.StopAsync(default), presence.StopAsync(default));
    }

    /// <summary>
    /// The agent announces by gossip that it runs checks, but its user may not register all instances of the host. No
    /// server sends it those instances, so the servers have to check them. If they trusted the gossip, nobody would
    /// check them.
    /// </summary>
    [Fact]
    public async Task The_servers_check_what_the_agent_of_the_host_may_not()
    {
        _centre.Change(
            new AddUser("root", "hash", HasNoPassword: false),
            new GrantRole("root", "root"),
            new AddUser("agent", "hash", HasNoPassword: false),
            new AddRole("a"),
            new GrantRole("agent", "a"),
            new EnableAuth(new byte[32], 1)
        );
        using var presence = new AgentPresence(_centre.Store, _centre.Time, NullLogger<AgentPresence>.Instance);
        await presence.StartAsync(default);
        await StartAsync();
        Say(checking: "host-a");
        await RegisterAsync("a", "host-a");
        await UntilAsync(() => _board.Count == 1);
        var agent = _centre.Store.For(new(TestAdmission.Create()) { Caller = new("agent", long.MaxValue) });
        using var stream = new CheckStream(new AgentChecks("host-a", _board, agent, _centre.Time, presence), () =>
            _centre.Time.Advance(TimeSpan.FromMilliseconds(50))
        );
        Assert.Empty((await stream.NextAsync()).Set);

        await UntilAsync(() => _centre.Find("web", "a")!.State == InstanceState.Passing);

        // Now the agent's user has the permission, and the servers stop checking.
        _centre.Change(new GrantPermission("a", new(Access.ReadWrite, RegistryKeys.Instances("web"))));
        Assert.Equal("a", Assert.Single((await stream.NextAsync()).Set).Id);
        await UntilAsync(() => _runner.RunningCount == 0);
    }

    /// <summary>
    /// Any caller can name a host. A user who may register one instance there must not stop the servers from checking
    /// the others.
    /// </summary>
    [Fact]
    public async Task A_caller_that_claims_to_be_an_agent_reports_only_on_what_it_may_register()
    {
        _centre.Change(
            new AddUser("root", "hash", HasNoPassword: false),
            new GrantRole("root", "root"),
            new AddUser("mallory", "hash", HasNoPassword: false),
            new AddRole("m"),
            new GrantRole("mallory", "m"),
            new GrantPermission("m", new(Access.ReadWrite, RegistryKeys.Instances("hers"))),
            new EnableAuth(new byte[32], 1)
        );
        _listener.Start();
        using var presence = new AgentPresence(_centre.Store, _centre.Time, NullLogger<AgentPresence>.Instance);
        await Task.WhenAll(_centre.StartHubAsync(), presence.StartAsync(default));
        var mallory = _centre.Store.For(new(TestAdmission.Create()) { Caller = new("mallory", long.MaxValue) });
        await new RegistryWriter(mallory, _centre.Time) { Node = "host-a" }.RegisterAsync(
            RegistryCentre.Instance("hers", "a", state: InstanceState.Starting, persistent: true, check: Target),
            0,
            0,
            default
        );
        _serving = AcceptAsync();
        await _runner.StartAsync(default);
        await UntilAsync(() => _board.Count == 1);
        using var stream = new CheckStream(new AgentChecks("host-a", _board, mallory, _centre.Time, presence), () =>
            _centre.Time.Advance(TimeSpan.FromMilliseconds(50))
        );
        await stream.NextAsync();
        await UntilAsync(() => IsAgentLooking("hers"));

        await RegisterAsync("a", "host-a");
        await UntilAsync(() => _centre.Find("web", "a")!.State == InstanceState.Passing);
        Assert.Equal(InstanceState.Starting, _centre.Find("hers", "a")!.State);
    }

    [Fact]
    public async Task A_member_without_a_leader_sends_no_list()
    {
        _board.Set([]);
        _centre.Bare.IsWithoutLeader = true;
        using var patience = new CancellationTokenSource(Wait.Bound);
        var checks = new AgentChecks("host-a", _board, _centre.Store, _centre.Time);

        // A write to the missing output would throw another exception.
        var refusal = await Assert.ThrowsAsync<StoreException>(() => checks.RunAsync(null!, patience.Token));

        Assert.Equal(StoreFailure.NoLeader, refusal.Failure);
    }

    /// <summary>The agent may have no rights at all, and then nobody would check its instances.</summary>
    [Fact]
    public async Task Gossip_without_a_user_counts_only_while_access_control_is_off()
    {
        await StartAsync();
        Say(checking: "host-a");
        await RegisterAsync("a", "host-a");
        await UntilAsync(() => _board.Count == 1);
        await PassAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(0, _runner.RunningCount);

        _centre.Change(
            new AddUser("root", "hash", HasNoPassword: false),
            new GrantRole("root", "root"),
            new EnableAuth(new byte[32], 1)
        );

        await UntilAsync(() => _runner.RunningCount == 1);
    }

    /// <summary>Otherwise it could fill the history by opening and closing streams.</summary>
    [Fact]
    public async Task A_user_who_may_check_nothing_on_the_host_gets_no_key()
    {
        _centre.Change(
            new AddUser("root", "hash", HasNoPassword: false),
            new GrantRole("root", "root"),
            new AddUser("mallory", "hash", HasNoPassword: false),
            new EnableAuth(new byte[32], 1)
        );
        using var presence = new AgentPresence(_centre.Store, _centre.Time, NullLogger<AgentPresence>.Instance);
        await presence.StartAsync(default);
        await StartAsync();
        await RegisterAsync("a", "host-a");
        await UntilAsync(() => _board.Count == 1);

        using var stranger = Open("mallory");
        await stranger.NextAsync();
        await PassAsync(TimeSpan.FromSeconds(5));
        using var agent = Open("root");
        await agent.NextAsync();
        await UntilAsync(() => HasKey("root"));

        Assert.False(HasKey("mallory"));

        bool HasKey(string user) => _centre.View.Get(RegistryKeys.Agent("host-a", user).Span) is not null;

        CheckStream Open(string user) =>
            new(
                new AgentChecks(
                    "host-a",
                    _board,
                    _centre.Store.For(new(TestAdmission.Create()) { Caller = new(user, long.MaxValue) }),
                    _centre.Time,
                    presence
                ),
                () => _centre.Time.Advance(TimeSpan.FromMilliseconds(50))
            );
    }

    /// <summary>The agent gossips but reaches no server, so the only stream is that of the other user.</summary>
    [Fact]
    public async Task A_user_without_rights_cannot_take_checks_from_an_agent_that_has_no_stream()
    {
        _centre.Change(
            new AddUser("root", "hash", HasNoPassword: false),
            new GrantRole("root", "root"),
            new AddUser("mallory", "hash", HasNoPassword: false),
            new EnableAuth(new byte[32], 1)
        );
        using var presence = new AgentPresence(_centre.Store, _centre.Time, NullLogger<AgentPresence>.Instance);
        await presence.StartAsync(default);
        await RegisterAsync("a", "host-a");
        using var stream = presence.Begin("host-a", "mallory");
        stream.Looks(true);
        await UntilAsync(() => _centre.Store.State().AgentsOf("host-a").Count == 1);
        Say(checking: "host-a");
        _centre.Hosts = _centre.Hosts with { Users = new Dictionary<string, string> { ["host-a"] = "root" } };
        await StartAsync();
        await RegisterAsync("own", null);
        await UntilAsync(() => _centre.Find("web", "own")!.State == InstanceState.Passing);

        await PassAsync(TimeSpan.FromMinutes(1));
        Assert.Equal((1, InstanceState.Starting), (_runner.RunningCount, _centre.Find("web", "a")!.State));

        // The user alone does not count when its agent has left.
        _centre.Hosts = _centre.Hosts with { Version = _centre.Hosts.Version + 1, Checking = new HashSet<string>() };
        await UntilAsync(() => _centre.Find("web", "a")!.State == InstanceState.Passing);
    }

    [Fact]
    public async Task Checks_by_the_servers_do_not_bring_back_the_instances_of_a_dead_host()
    {
        await StartAsync();
        Say(dead: "host-a");
        await RegisterAsync("a", "host-a", InstanceState.Passing);
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(InstanceState.Critical, _centre.Find("web", "a")!.State);

        // The servers can reach the instance. Only its agent is gone.
        await UntilAsync(() => Volatile.Read(ref _looks) >= 5);
        Assert.Equal(InstanceState.Critical, _centre.Find("web", "a")!.State);

        // The gossip group has forgotten the host, so the instance is treated like any other.
        Say();
        await UntilAsync(() => _centre.Find("web", "a")!.State == InstanceState.Passing);
    }

    [Fact]
    public async Task An_agent_gets_its_own_checks_and_every_change_of_them()
    {
        await StartAsync();
        Say(checking: "host-a");
        var first = await RegisterAsync("a", "host-a");
        await RegisterAsync("other", "host-b");
        await RegisterAsync("nobody", null);
        await Agent("host-a")
            .RegisterAsync(RegistryCentre.Instance("web", "unchecked", persistent: true), 0, 0, default);
        await UntilAsync(() => _board.Count == 3);
        using var stream = Watch("host-a");

        var all = await stream.NextAsync();
        var one = Assert.Single(all.Set);
        Assert.Equal(
            (true, "a", first.Generation, Protocol.V1.InstanceState.Starting),
            (all.Full, one.Id, one.Generation, one.State)
        );
        Assert.Equal(Target.Target, one.Check.Tcp.Address);

        await _centre.Writer.SetStateAsync("web", "a", 0, InstanceState.Draining, "", default);
        Assert.Equal(Protocol.V1.InstanceState.Draining, Assert.Single((await stream.NextAsync()).Set).State);
        await RegisterAsync("b", "host-a");
        Assert.Equal("b", Assert.Single((await stream.NextAsync()).Set).Id);

        // The instance is registered again on another host, and then removed.
        await RegisterAsync("a", "host-b");
        var moved = await stream.NextAsync();
        Assert.Equal("a", Assert.Single(moved.Removed).Id);
        await _centre.Writer.DeregisterAsync("web", "b", 0, default);
        Assert.Equal("b", Assert.Single((await stream.NextAsync()).Removed).Id);

        // The host is lost. The agent still gets the state that it has reported, not the critical one.
        await RegisterAsync("c", "host-a", InstanceState.Passing);
        Assert.Equal("c", Assert.Single((await stream.NextAsync()).Set).Id);
        Say(dead: "host-a");
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(Protocol.V1.InstanceState.Passing, Assert.Single((await stream.NextAsync()).Set).State);
        Assert.Equal(InstanceState.Critical, _centre.Find("web", "c")!.State);
    }

    [Fact]
    public async Task A_long_list_comes_in_parts_and_silence_is_broken_by_a_sign_of_life()
    {
        await StartAsync();
        Say(checking: "host-a");
        for (var n = 0; n < 1100; n++)
        {
            await RegisterAsync($"i{n}", "host-a");
        }

        await UntilAsync(() => _board.Count == 1100);
        using var stream = Watch("host-a");
        List<WatchChecksResponse> parts =
        [
            await stream.NextAsync(),
            await stream.NextAsync(),
            await stream.NextAsync(),
        ];
        Assert.Equal(
            [(true, true, 500), (false, true, 500), (false, false, 100)],
            parts.Select(static one => (one.Full, one.More, one.Set.Count))
        );
        Assert.Equal(1100, parts.SelectMany(static one => one.Set).Select(static one => one.Id).Distinct().Count());
        await stream.SignOfLifeAsync();
    }

    /// <summary>Any caller can name a host. Its checks must not keep the agent from learning the others.</summary>
    [Fact]
    public async Task A_list_of_long_checks_needs_room_for_only_one_message()
    {
        const int Count = 400;
        _listener.Start();
        var check = Target with { Kind = HealthCheckKind.Http, Target = $"http://127.0.0.1/{new string('a', 18_000)}" };
        for (var n = 0; n < Count; n++)
        {
            var instance = RegistryCentre.Instance("web", $"i{n}", persistent: true, check: check);
            await Agent("host-a").RegisterAsync(instance, 0, 0, default);
        }

        _board.Set(Enumerable.Range(0, Count).Select(n => _centre.Find("web", $"i{n}")!));
        using var call = TestAdmission.Request(new(4 << 20), "here");
        using var stream = new CheckStream(new("host-a", _board, _centre.Store.For(call), _centre.Time), () => { });
        List<WatchChecksResponse> parts = [await stream.NextAsync()];
        while (parts[^1].More)
        {
            parts.Add(await stream.NextAsync());
        }

        Assert.Equal(Count, parts.SelectMany(static one => one.Set).DistinctBy(static one => one.Id).Count());
    }

    [Fact]
    public async Task An_agent_reports_only_on_its_own_instances_and_their_current_generation()
    {
        var old = await RegisterAsync("a", "host-a");
        var now = await RegisterAsync("a", "host-a");
        await RegisterAsync("other", "host-b");

        Assert.NotNull(await ReportAsync("a", now.Generation, InstanceState.Critical, "HTTP 500"));
        Assert.Equal(
            (InstanceState.Critical, "HTTP 500"),
            (_centre.Find("web", "a")!.State, _centre.Find("web", "a")!.Reason)
        );
        Assert.Null(await ReportAsync("a", now.Generation, InstanceState.Critical, "HTTP 500"));
        Assert.Equal(
            RegistryErrorCode.Superseded,
            (await RefusedAsync("a", old.Generation, InstanceState.Passing)).Code
        );
        Assert.Equal(
            "id",
            (await RefusedAsync("other", _centre.Find("web", "other")!.Record.Generation, InstanceState.Passing)).Field
        );
        Assert.Equal("generation", (await RefusedAsync("a", 0, InstanceState.Passing)).Field);
        Assert.Equal("state", (await RefusedAsync("a", now.Generation, InstanceState.Draining)).Field);
        var nobody = await Assert.ThrowsAsync<RegistryException>(() =>
            _centre.Writer.ReportAsync("web", "a", now.Generation, InstanceState.Passing, "", default)
        );
        Assert.Equal("Concord-Node", nobody.Error.Field);

        await _centre.Writer.SetStateAsync("web", "a", 0, InstanceState.Draining, "", default);
        Assert.Null(await ReportAsync("a", now.Generation, InstanceState.Passing, ""));
        Assert.Equal(InstanceState.Draining, _centre.Find("web", "a")!.State);
    }

    [Fact]
    public async Task Gossip_decides_about_a_host_and_its_agent_about_what_it_gets_back()
    {
        var one = await RegisterAsync("a", "host-a", InstanceState.Passing);
        Say(dead: "host-a");
        await _centre.Sweeper.RunOnceAsync(default);

        // The agent is alive and reaches the servers, but the gossip group does not hear it.
        Assert.Null(await ReportAsync("a", one.Generation, InstanceState.Passing, ""));
        Assert.NotNull(await ReportAsync("a", one.Generation, InstanceState.Warning, "slow"));
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(InstanceState.Critical, _centre.Find("web", "a")!.State);
        Say(alive: "host-a");
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(InstanceState.Warning, _centre.Find("web", "a")!.State);

        // An instance whose check fails does not become healthy when the host is back.
        Say(dead: "host-a");
        await _centre.Sweeper.RunOnceAsync(default);
        await ReportAsync("a", one.Generation, InstanceState.Critical, "HTTP 500");
        Say(alive: "host-a");
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(
            (InstanceState.Critical, "HTTP 500"),
            (_centre.Find("web", "a")!.State, _centre.Find("web", "a")!.Reason)
        );
    }

    [Fact]
    public async Task A_long_list_of_checks_waits_for_a_place_and_a_stream_without_room_ends_before_that()
    {
        await RegisterAsync("a", "host-a");
        var instance = _centre.Find("web", "a")!;
        _board.Set([instance, .. Enumerable.Range(0, ListScheduler.FewInstances).Select(Numbered)]);
        var places = _centre.Store.Lists.OfManyServices;
        for (var i = 0; i < WorkClass.ServiceList.Concurrency; i++)
        {
            await places.OccupyAsync("other", default);
        }

        using var stream = Watch("host-a");
        await Wait.UntilAsync(() => places.HasWaitingBesides("other"), "the stream waits for a place");

        using var call = TestAdmission.Request(new(100_000), "here");
        var crowded = new AgentChecks("host-a", _board, _centre.Store.For(call), _centre.Time);
        var refusal = await Assert.ThrowsAsync<StoreException>(() =>
            crowded.RunAsync(stream, default).WaitAsync(Wait.Bound)
        );
        Assert.Equal(StoreFailure.TooManyRequests, refusal.Failure);

        places.Vacate();
        Assert.Equal("a", Assert.Single((await stream.NextAsync()).Set).Id);

        RegistryInstance Numbered(int number) => instance with { Id = $"i{number}" };
    }

    private Task StartAsync()
    {
        _listener.Start();
        _serving = AcceptAsync();
        return Task.WhenAll(_centre.StartHubAsync(), _runner.StartAsync(default));
    }

    private async Task AcceptAsync()
    {
        _listener.Start();
        while (true)
        {
            using var client = await _listener.AcceptTcpClientAsync();
            Interlocked.Increment(ref _looks);
        }
    }

    private void Say(string dead = "", string alive = "", string checking = "")
    {
        _centre.SayOfHosts(dead, $"{alive} {checking}");
        _centre.Hosts = _centre.Hosts with
        {
            Checking = new HashSet<string>(checking.Split(' ', StringSplitOptions.RemoveEmptyEntries)),
        };
    }

    private RegistryWriter Agent(string? node) => new(_centre.Store, _centre.Time) { Node = node };

    private Task<Registered> RegisterAsync(string id, string? node, InstanceState state = InstanceState.Starting)
    {
        _listener.Start();
        return Agent(node)
            .RegisterAsync(
                RegistryCentre.Instance("web", id, state: state, persistent: true, check: Target),
                0,
                0,
                default
            );
    }

    private Task<long?> ReportAsync(string id, long generation, InstanceState state, string reason) =>
        Agent("host-a").ReportAsync("web", id, generation, state, reason, default);

    private async Task<RegistryError> RefusedAsync(string id, long generation, InstanceState state) =>
        (await Assert.ThrowsAsync<RegistryException>(() => ReportAsync(id, generation, state, ""))).Error;

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference SignalOf(string node)
    {
        using var following = _board.Follow(node);
        return new(following.Look().Changed);
    }

    private CheckStream Watch(string node) =>
        new(new AgentChecks(node, _board, _centre.Store, _centre.Time), () =>
            _centre.Time.Advance(TimeSpan.FromMilliseconds(50))
        );

    private Task UntilAsync(Func<bool> condition) =>
        Wait.UntilAsync(
            () =>
            {
                _centre.Time.Advance(TimeSpan.FromMilliseconds(200));
                return condition();
            },
            "the servers have looked"
        );

    private Task PassAsync(TimeSpan time)
    {
        var begun = _centre.Time.GetTimestamp();
        return UntilAsync(() => _centre.Time.GetElapsedTime(begun) >= time);
    }

    private sealed class CheckStream : IServerStreamWriter<WatchChecksResponse>, IDisposable
    {
        private readonly Channel<WatchChecksResponse> _messages = Channel.CreateUnbounded<WatchChecksResponse>();
        private readonly CancellationTokenSource _stop = new();
        private readonly Action _tick;
        private readonly Task _running;

        public CheckStream(AgentChecks checks, Action tick)
        {
            _tick = tick;
            _running = checks.RunAsync(this, _stop.Token);
        }

        public WriteOptions? WriteOptions { get; set; }

        /// <summary>The next message that is not empty.</summary>
        public Task<WatchChecksResponse> NextAsync() => NextAsync(isSign: false);

        public Task<WatchChecksResponse> SignOfLifeAsync() => NextAsync(isSign: true);

        private async Task<WatchChecksResponse> NextAsync(bool isSign)
        {
            WatchChecksResponse? next = null;
            await Wait.UntilAsync(
                () =>
                {
                    _tick();
                    Assert.False(_running.IsFaulted, _running.Exception?.ToString());
                    return _messages.Reader.TryRead(out next)
                        && isSign == (!next.Full && next.Set.Count + next.Removed.Count == 0);
                },
                "the agent is told"
            );
            return next!;
        }

        public Task WriteAsync(WatchChecksResponse message)
        {
            _messages.Writer.TryWrite(message);
            return Task.CompletedTask;
        }

        public Task WriteAsync(WatchChecksResponse message, CancellationToken cancellationToken) => WriteAsync(message);

        public void Dispose()
        {
            _stop.Cancel();
            _stop.Dispose();
        }
    }
}

using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Registry.Records;
using Concord.Store;
using Concord.Tests.Store;

namespace Concord.Tests.Registry;

public sealed class RegistrationTests : IAsyncDisposable
{
    private readonly RegistryCentre _centre = new();

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Theory]
    [InlineData('a', 16_000, 1_000_000)]
    [InlineData('€', 2_000, 2_100)]
    public void The_path_of_a_check_is_limited_as_it_is_sent(char letter, int accepted, int refused)
    {
        InstanceEndpoint[] endpoints = [new("default", "http", "127.0.0.1", 80)];

        Check(accepted);
        var error = Assert.Throws<RegistryException>(() => Check(refused)).Error;

        Assert.Equal((RegistryErrorCode.TooLarge, "check.http.path"), (error.Code, error.Field));

        void Check(int length) =>
            HealthCheck.From(HealthCheckKind.Http, "", new(letter, length), "", 0, 0, 0, 0, 0, endpoints, "check");
    }

    [Fact]
    public async Task An_instance_is_there_as_it_was_registered()
    {
        var registered = await _centre.RegisterAsync("orders", "a", zone: "eu-1", version: "2.1", tags: ["blue"]);

        var found = _centre.Find("orders", "a")!;
        Assert.Equal(
            (registered.Generation, InstanceState.Passing, "eu-1", "2.1"),
            (found.Record.Generation, found.State, found.Record.Zone, found.Record.Version)
        );
        Assert.Equal(["blue"], found.Record.Tags);
        Assert.Equal("http://10.0.0.1:8080", found.Record.Endpoints[0].Url);
        Assert.False(found.IsExpired);
        Assert.Equal(10, registered.TtlSeconds);
    }

    [Fact]
    public async Task Generations_grow_also_over_a_deregistration()
    {
        var first = await _centre.RegisterAsync("orders", "a");
        var second = await _centre.RegisterAsync("orders", "a");
        await _centre.Writer.DeregisterAsync("orders", "a", second.Generation, default);
        var third = await _centre.RegisterAsync("orders", "a");

        Assert.True(
            first.Generation < second.Generation && second.Generation < third.Generation,
            $"{first} {second} {third}"
        );
    }

    [Fact]
    public async Task Two_that_register_at_once_get_different_generations()
    {
        Registered? other = null;
        _centre.BeforeApply = () => { };
        var first = await _centre.RegisterAsync("orders", "a");

        // The second plan is made, and before it is written a third one is.
        var registration = RegistryCentre.Instance("orders", "a", persistent: true);
        var otherMember = new RegistryWriter(new(_centre.Store.Admission, _centre.Bare), _centre.Time);
        _centre.BeforeApply = () =>
            other = otherMember.RegisterAsync(registration, 0, 0, default).GetAwaiter().GetResult();
        var late = await _centre.Writer.RegisterAsync(registration, 0, 0, default);

        Assert.True(first.Generation < other!.Generation && other.Generation < late.Generation);
        Assert.Equal(late.Generation, _centre.Find("orders", "a")!.Record.Generation);
    }

    [Fact]
    public async Task A_zombie_cannot_renew_report_or_deregister_its_successor()
    {
        var zombie = await _centre.RegisterAsync("orders", "a");
        var successor = await _centre.RegisterAsync("orders", "a");

        foreach (
            var call in (Func<Task>[])
                [
                    () => _centre.Writer.RenewAsync("orders", "a", zombie.Generation, default),
                    () =>
                        _centre.Writer.SetStateAsync(
                            "orders",
                            "a",
                            zombie.Generation,
                            InstanceState.Critical,
                            "",
                            default
                        ),
                    () => _centre.Writer.DeregisterAsync("orders", "a", zombie.Generation, default),
                    () =>
                        _centre.Writer.RegisterAsync(
                            RegistryCentre.Instance("orders", "a"),
                            zombie.Generation,
                            10,
                            default
                        ),
                ]
        )
        {
            var error = (await Assert.ThrowsAsync<RegistryException>(call)).Error;
            Assert.Equal((RegistryErrorCode.Superseded, "generation"), (error.Code, error.Field));
        }

        Assert.Equal(
            (successor.Generation, InstanceState.Passing),
            (_centre.Find("orders", "a")!.Record.Generation, _centre.Find("orders", "a")!.State)
        );
    }

    /// <summary>Callers must learn which instances are dead and which are back, also when the store is full.</summary>
    [Fact]
    public async Task In_a_full_store_known_instances_change_and_new_ones_are_refused()
    {
        FullStore? store = null;
        await using var centre = new RegistryCentre(store: time => store = new(time));
        var known = await centre.RegisterAsync("orders", "a");
        store!.IsFull = true;

        await centre.Writer.SetStateAsync("orders", "a", known.Generation, InstanceState.Critical, "", default);
        Assert.Equal(InstanceState.Critical, centre.Find("orders", "a")!.State);
        await centre.Writer.RegisterAsync(RegistryCentre.Instance("orders", "a"), known.Generation, 10, default);
        Assert.Equal(InstanceState.Passing, centre.Find("orders", "a")!.State);
        var next = await centre.RegisterAsync("orders", "a");
        Assert.True(next.Generation > known.Generation);

        var refusal = await Assert.ThrowsAsync<StoreException>(() => centre.RegisterAsync("orders", "b"));
        Assert.Equal(StoreFailure.NoSpace, refusal.Failure);
        await centre.Writer.DeregisterAsync("orders", "a", next.Generation, default);
        Assert.Null(centre.Find("orders", "a"));
    }

    /// <summary>
    /// The store was restored from a copy that is older than the registration. The client is told that there is no such
    /// instance, and registers again.
    /// </summary>
    [Fact]
    public async Task A_generation_that_the_store_does_not_know_is_an_unknown_instance()
    {
        var copied = await _centre.RegisterAsync("orders", "a");
        var lost = copied.Generation + 100;

        foreach (
            var call in new Func<Task>[]
            {
                () => _centre.Writer.RegisterAsync(RegistryCentre.Instance("orders", "a"), lost, 10, default),
                () => _centre.Writer.RenewAsync("orders", "a", lost, default),
            }
        )
        {
            var refusal = await Assert.ThrowsAsync<RegistryException>(call);
            Assert.Equal(RegistryErrorCode.UnknownInstance, refusal.Error.Code);
        }
    }

    [Fact]
    public async Task A_renewal_after_the_time_is_over_is_refused_and_the_same_generation_takes_the_instance_up()
    {
        var registered = await _centre.RegisterAsync("orders", "a");
        Assert.Equal(10, await _centre.Writer.RenewAsync("orders", "a", registered.Generation, default));
        _centre.EndLeases("orders", "a");

        var error = await Assert.ThrowsAsync<RegistryException>(() =>
            _centre.Writer.RenewAsync("orders", "a", registered.Generation, default)
        );
        Assert.Equal(RegistryErrorCode.Expired, error.Error.Code);

        var again = await _centre.Writer.RegisterAsync(
            RegistryCentre.Instance("orders", "a"),
            registered.Generation,
            10,
            default
        );
        Assert.Equal(registered.Generation, again.Generation);
        Assert.False(_centre.Find("orders", "a")!.IsExpired);
    }

    [Fact]
    public async Task Nothing_leaves_a_lease_behind_when_it_is_refused()
    {
        await _centre.RegisterAsync("orders", "a");
        var leases = _centre.View.Leases().Count;

        await Assert.ThrowsAsync<RegistryException>(() =>
            _centre.Writer.RegisterAsync(RegistryCentre.Instance("orders", "b"), 77, 10, default)
        );

        Assert.Equal(leases, _centre.View.Leases().Count);
    }

    [Fact]
    public async Task A_lost_connection_makes_critical_unless_another_stream_took_the_instance_up()
    {
        var (one, two) = (await _centre.Store.GrantAsync(10, default), await _centre.Store.GrantAsync(10, default));
        var instance = RegistryCentre.Instance("orders", "a");
        var registered = await _centre.Writer.RegisterAsync(instance, 0, one, 10, default);

        await _centre.Writer.LoseAsync(
            "orders",
            "a",
            new(registered.Generation, one, registered.Revision),
            "lost",
            default
        );
        Assert.Equal(
            (InstanceState.Critical, "lost"),
            (_centre.Find("orders", "a")!.State, _centre.Find("orders", "a")!.Reason)
        );

        await _centre.Writer.RegisterAsync(instance, registered.Generation, two, 10, default);
        Assert.Equal(InstanceState.Passing, _centre.Find("orders", "a")!.State);

        // The first stream's server notices only now that the connection is gone.
        Assert.Null(
            await _centre.Writer.LoseAsync(
                "orders",
                "a",
                new(registered.Generation, one, registered.Revision),
                "lost",
                default
            )
        );
        Assert.Equal(InstanceState.Passing, _centre.Find("orders", "a")!.State);
    }

    [Theory]
    [InlineData(MaintenanceRecord.UntilRemoved + "test", null, null)]
    [InlineData(MaintenanceRecord.UntilRemoved + "test", "new disk", "new disk")]
    [InlineData("new disk", null, "new disk")]
    public async Task An_expiry_ends_only_a_maintenance_that_is_bound_to_the_instance(
        string reason,
        string? meanwhile,
        string? left
    )
    {
        await _centre.RegisterAsync("orders", "a");
        await _centre.Writer.MaintainAsync("orders", "a", true, reason, "", default);
        var plan = RegistryPlanner.Expire([], [_centre.Find("orders", "a")!], 0);
        await _centre.Writer.MaintainAsync("orders", "a", true, meanwhile ?? reason, "", default);

        Assert.NotNull(await _centre.Store.TryWriteAsync(plan, default));

        var kept = _centre.View.Get("/concord/registry/maintenance/instances/orders/a"u8);
        Assert.Equal(left, kept is null ? null : RegistryRecords.DecodeMaintenance(kept.ValueSpan).Reason);
    }

    [Fact]
    public async Task A_bound_maintenance_that_an_earlier_version_left_behind_ends_with_the_next_registration()
    {
        await _centre.RegisterAsync("orders", "a");
        var removal = RegistryPlanner.Expire([], [_centre.Find("orders", "a")!], 0);
        await _centre.Writer.MaintainAsync("orders", "a", true, MaintenanceRecord.UntilRemoved + "test", "", default);
        await _centre.Store.TryWriteAsync(removal, default);

        await _centre.RegisterAsync("orders", "a");

        Assert.Equal(InstanceState.Passing, _centre.Find("orders", "a")!.State);
    }

    [Fact]
    public async Task Maintenance_goes_over_the_state_and_outlives_a_registration()
    {
        await _centre.RegisterAsync("orders", "a");
        await _centre.Writer.MaintainAsync("orders", "a", true, "new disk", "ann", default);
        await _centre.RegisterAsync("orders", "a");
        var registered = await _centre.RegisterAsync("orders", "a");
        await _centre.Writer.SetStateAsync(
            "orders",
            "a",
            registered.Generation,
            InstanceState.Warning,
            "slow",
            default
        );

        Assert.Equal(
            (InstanceState.Maintenance, "new disk"),
            (_centre.Find("orders", "a")!.State, _centre.Find("orders", "a")!.Reason)
        );
        Assert.Null(await _centre.Writer.MaintainAsync("orders", "a", true, "new disk", "bob", default));

        Assert.NotNull(await _centre.Writer.MaintainAsync("orders", "a", false, "", "ann", default));
        Assert.Equal(
            (InstanceState.Warning, "slow"),
            (_centre.Find("orders", "a")!.State, _centre.Find("orders", "a")!.Reason)
        );
    }

    [Fact]
    public async Task A_zone_in_maintenance_takes_its_instances_with_it()
    {
        await _centre.RegisterAsync("orders", "a", zone: "eu-1");
        await _centre.RegisterAsync("orders", "b", zone: "eu-2");
        await _centre.Writer.MaintainZoneAsync("eu-1", true, "power", "ann", default);

        Assert.Equal("a", _centre.Ids(RegistryCentre.Query("orders", states: InstanceState.Maintenance)));
        Assert.Equal("b", _centre.Ids(RegistryCentre.Query("orders", healthy: true)));

        await _centre.Writer.MaintainZoneAsync("eu-1", false, "", "ann", default);
        Assert.Equal("a b", _centre.Ids(RegistryCentre.Query("orders", healthy: true)));
    }

    [Fact]
    public async Task Queries_take_all_their_conditions_together()
    {
        await _centre.RegisterAsync("orders", "a", "eu-1", "1", tags: ["blue", "fast"]);
        await _centre.RegisterAsync("orders", "b", "eu-1", "2", tags: ["blue"]);
        await _centre.RegisterAsync("orders", "c", "eu-2", "2", InstanceState.Critical);
        await _centre.RegisterAsync("orders-api", "d", "eu-1", "2", tags: ["blue"]);

        Assert.Equal("a b", _centre.Ids(RegistryCentre.Query("orders", tag: "blue")));
        Assert.Equal("b", _centre.Ids(RegistryCentre.Query("orders", zone: "eu-1", version: "2")));
        Assert.Equal("a b c d", _centre.Ids(RegistryCentre.Query(prefix: "orders")));
        Assert.Equal("a b d", _centre.Ids(RegistryCentre.Query(tag: "blue")));
        Assert.Equal("c", _centre.Ids(RegistryCentre.Query("orders", states: InstanceState.Critical)));

        // Two services are different even if one name is a prefix of the other.
        Assert.Equal("a b c", _centre.Ids(RegistryCentre.Query("orders")));
    }

    /// <summary>Followers with equal queries get the same instances.</summary>
    [Fact]
    public void Queries_that_differ_in_one_condition_are_not_equal() =>
        Assert.Distinct(
            new[]
            {
                RegistryCentre.Query(),
                RegistryCentre.Query("a"),
                RegistryCentre.Query(prefix: "a"),
                RegistryCentre.Query(tag: "a"),
                RegistryCentre.Query(zone: "a"),
                RegistryCentre.Query(version: "a"),
                RegistryCentre.Query(healthy: true),
                RegistryCentre.Query(states: InstanceState.Critical),
            }
        );

    [Fact]
    public async Task When_too_few_are_healthy_all_are_returned_with_the_panic_flag()
    {
        foreach (var id in (string[])["a", "b", "c", "d"])
        {
            await _centre.RegisterAsync(
                "orders",
                id,
                state: id == "a" ? InstanceState.Passing : InstanceState.Critical
            );
        }

        // 25 % are healthy, and 30 % is the usual threshold.
        var found = _centre.Resolve(RegistryCentre.Query("orders", healthy: true));
        Assert.Equal(4, found.Instances.Count);
        Assert.True(found.Services[0].IsPanic);

        await _centre.Writer.ConfigureAsync("orders", 25, default);
        found = _centre.Resolve(RegistryCentre.Query("orders", healthy: true));
        Assert.Equal("a", Assert.Single(found.Instances).Id);
        Assert.False(found.Services[0].IsPanic);

        // Instances that drain or are in maintenance are not expected to serve, so they do not count as missing.
        await _centre.Writer.SetStateAsync("orders", "d", 0, InstanceState.Draining, "", default);
        await _centre.Writer.ConfigureAsync("orders", 33, default);
        Assert.Equal("a", _centre.Ids(RegistryCentre.Query("orders", healthy: true)));
    }

    [Fact]
    public void An_invalid_registration_is_refused_with_field_and_remedy()
    {
        foreach (
            var (call, field) in ((Action, string)[])
                [
                    (() => RegistryNames.Service("Or ders", "service"), "service"),
                    (() => RegistryNames.Id("a/b", "id"), "id"),
                    (() => RegistryNames.Id("", "id"), "id"),
                    (() => InstanceEndpoint.From("", "http", "0.0.0.0", 80, "endpoints[0]"), "endpoints[0].host"),
                    (() => InstanceEndpoint.From("", "http", "a", 0, "endpoints[0]"), "endpoints[0].port"),
                    (() => InstanceStates.Said(InstanceState.Maintenance, "state"), "state"),
                    (() => Registration.CheckTags([.. Enumerable.Range(0, 33).Select(n => $"t{n}")], "tags"), "tags"),
                    (() => Registration.CheckMetadata([new("k", "a\nb")], "metadata"), "metadata.k"),
                    (() => InstanceQuery.From("a", "b", [], "", "", [], false, ""), "prefix"),
                    (
                        () => HealthCheck.From(HealthCheckKind.Http, "ftp://x", "", "", 0, 0, 0, 0, 0, [], "check"),
                        "check.http.url"
                    ),
                    (() => HealthCheck.From(HealthCheckKind.Tcp, "", "", "", 0, 0, 0, 0, 0, [], "check"), "check"),
                    (
                        () => HealthCheck.From(HealthCheckKind.Tcp, "a:1", "", "", 0, 5, 0, 0, 0, [], "check"),
                        "check.interval_ms"
                    ),
                ]
        )
        {
            var error = Assert.Throws<RegistryException>(call).Error;
            Assert.Equal(field, error.Field);
            Assert.NotEmpty(error.Remedy);
        }
    }

    [Fact]
    public async Task A_ttl_check_is_passing_from_its_first_renewal_on()
    {
        var check = HealthCheck.From(HealthCheckKind.Ttl, "", "", "", 5, 0, 0, 0, 0, [], "check");
        var registered = await _centre.Writer.RegisterAsync(
            RegistryCentre.Instance("batch", "n", state: InstanceState.Starting, persistent: true, check: check),
            0,
            0,
            default
        );
        Assert.Equal(5, registered.TtlSeconds);

        Assert.Equal(5, await _centre.Writer.RenewAsync("batch", "n", registered.Generation, default));
        Assert.Equal(InstanceState.Passing, _centre.Find("batch", "n")!.State);

        _centre.EndLeases("batch", "n");
        await _centre.Sweeper.RunOnceAsync(default);
        Assert.Equal(InstanceState.Critical, _centre.Find("batch", "n")!.State);

        // It is persistent: it stays, and comes back with its next renewal.
        _centre.Time.Advance(TimeSpan.FromMinutes(5));
        await _centre.Sweeper.RunOnceAsync(default);
        await _centre.Writer.RenewAsync("batch", "n", registered.Generation, default);
        Assert.Equal(InstanceState.Passing, _centre.Find("batch", "n")!.State);
    }

    [Fact]
    public async Task A_drained_instance_stays_drained_when_its_client_moves_to_another_server()
    {
        var instance = RegistryCentre.Instance("orders", "a");
        var one = await _centre.Writer.RegisterAsync(instance, 0, 10, default);
        await _centre.Writer.SetStateAsync("orders", "a", 0, InstanceState.Draining, "new version", default);
        await _centre.Writer.RegisterAsync(instance, one.Generation, 10, default);
        Assert.Equal(
            (InstanceState.Draining, "new version"),
            (_centre.Find("orders", "a")!.State, _centre.Find("orders", "a")!.Reason)
        );

        // The client has reported a new state while it was away.
        await _centre.Writer.RegisterAsync(
            instance with
            {
                State = InstanceState.Warning,
            },
            one.Generation,
            10,
            default
        );
        Assert.Equal(InstanceState.Draining, _centre.Find("orders", "a")!.State);

        // Only its recovery ends the drain, as on a stream.
        await _centre.Writer.RegisterAsync(instance, one.Generation, 10, default);
        Assert.Equal(InstanceState.Passing, _centre.Find("orders", "a")!.State);

        // The instance has drained itself, and then decides to continue.
        await _centre.Writer.SetStateAsync("orders", "a", 0, InstanceState.Draining, "", default, isOwn: true);
        await _centre.Writer.RegisterAsync(instance, one.Generation, 10, default);
        Assert.Equal(InstanceState.Passing, _centre.Find("orders", "a")!.State);

        // A new registration is another process.
        await _centre.Writer.SetStateAsync("orders", "a", 0, InstanceState.Draining, "", default);
        await _centre.Writer.RegisterAsync(instance, 0, 10, default);
        Assert.Equal(InstanceState.Passing, _centre.Find("orders", "a")!.State);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_drain_outlasts_a_move_after_the_instance_has_reported_by_a_call(bool namesGeneration)
    {
        var instance = RegistryCentre.Instance("orders", "a");
        var one = await _centre.Writer.RegisterAsync(instance with { State = InstanceState.Starting }, 0, 10, default);
        await _centre.Writer.SetStateAsync("orders", "a", one.Generation, InstanceState.Passing, "", default);
        var generation = namesGeneration ? one.Generation : 0;
        await _centre.Writer.SetStateAsync("orders", "a", generation, InstanceState.Draining, "", default);

        await _centre.Writer.RegisterAsync(instance, one.Generation, 10, default);
        Assert.Equal(InstanceState.Draining, _centre.Find("orders", "a")!.State);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Of_the_reports_of_an_instance_only_passing_ends_an_operators_drain(bool isOwn)
    {
        var instance = RegistryCentre.Instance("orders", "a");
        var one = await _centre.Writer.RegisterAsync(instance, 0, 10, default);
        Task ReportAsync(InstanceState state, string reason) =>
            _centre.Writer.SetStateAsync("orders", "a", one.Generation, state, reason, default, isOwn);
        (InstanceState, string) Shown() => (_centre.Find("orders", "a")!.State, _centre.Find("orders", "a")!.Reason);

        await ReportAsync(InstanceState.Warning, "slow: 230 ms");
        await _centre.Writer.SetStateAsync("orders", "a", 0, InstanceState.Draining, "new version", default);
        await ReportAsync(InstanceState.Warning, "slow: 240 ms");
        Assert.Equal((InstanceState.Draining, "new version"), Shown());

        await ReportAsync(InstanceState.Critical, "database is gone");
        await _centre.Writer.RegisterAsync(
            instance with
            {
                State = InstanceState.Critical,
            },
            one.Generation,
            10,
            default
        );
        Assert.Equal((InstanceState.Draining, "new version"), Shown());

        await ReportAsync(InstanceState.Passing, "");
        Assert.Equal((InstanceState.Passing, ""), Shown());

        // An operator may set any state.
        await _centre.Writer.SetStateAsync("orders", "a", 0, InstanceState.Draining, "", default);
        await _centre.Writer.SetStateAsync("orders", "a", 0, InstanceState.Warning, "on trial", default);
        Assert.Equal((InstanceState.Warning, "on trial"), Shown());
    }

    [Fact]
    public async Task A_renewal_lifts_nothing_but_silence()
    {
        var check = HealthCheck.From(HealthCheckKind.Ttl, "", "", "", 5, 0, 0, 0, 0, [], "check");
        var one = await _centre.Writer.RegisterAsync(
            RegistryCentre.Instance("batch", "n", state: InstanceState.Starting, persistent: true, check: check),
            0,
            0,
            default
        );
        await _centre.Writer.RenewAsync("batch", "n", one.Generation, default);
        foreach (var reason in (string[])["database is gone", ""])
        {
            await _centre.Writer.SetStateAsync("batch", "n", 0, InstanceState.Critical, reason, default);
            await _centre.Writer.RenewAsync("batch", "n", one.Generation, default);
            Assert.Equal(
                (InstanceState.Critical, reason),
                (_centre.Find("batch", "n")!.State, _centre.Find("batch", "n")!.Reason)
            );
        }

        // This also holds if its time to live has ended meanwhile.
        _centre.EndLeases("batch", "n");
        await _centre.Sweeper.RunOnceAsync(default);
        await _centre.Writer.RenewAsync("batch", "n", one.Generation, default);
        Assert.Equal(
            (InstanceState.Critical, false),
            (_centre.Find("batch", "n")!.State, _centre.Find("batch", "n")!.IsExpired)
        );
        await _centre.Writer.SetStateAsync("batch", "n", 0, InstanceState.Passing, "", default);

        // An instance that was registered with this check waits for its first renewal.
        one = await _centre.Writer.RegisterAsync(
            RegistryCentre.Instance("batch", "n", state: InstanceState.Critical, persistent: true, check: check),
            0,
            0,
            default
        );
        await _centre.Writer.RenewAsync("batch", "n", one.Generation, default);
        Assert.Equal(InstanceState.Passing, _centre.Find("batch", "n")!.State);
    }

    [Fact]
    public void A_check_says_nothing_about_an_instance_that_drains()
    {
        var state = _centre.Store.State();
        Assert.Null(RegistryPlanner.CheckResult(state, "orders", "a", 1, InstanceState.Critical, "", 0));
    }
}

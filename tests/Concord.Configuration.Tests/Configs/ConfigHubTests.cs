using System.Threading.Channels;
using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Store;
using Concord.Tests.Client;

namespace Concord.Tests.Configs;

public sealed class ConfigHubTests
{
    private static CancellationToken Patience => new CancellationTokenSource(TimeSpan.FromSeconds(30)).Token;

    [Fact]
    public async Task First_the_view_then_deltas_and_nothing_for_no_change()
    {
        await using var centre = await StartAsync("a=1\nb=2\n");
        var client = new Client(centre);
        await client.SubscribeAsync("orders", "prod");

        Assert.Equal("view a=1 b=2", await client.NextAsync());
        await centre.ReleaseAsync("orders/prod", "# text only\na=1\nb=2\n");
        await centre.ReleaseAsync("other/prod", "x=1\n");
        await centre.ReleaseAsync("orders/prod", "a=1\nc=3\n");
        Assert.Equal("delta +c=3 -b", await client.NextAsync());
    }

    [Fact]
    public async Task A_change_of_defaults_imports_or_a_new_overlay_reaches_those_concerned()
    {
        await using var centre = await StartAsync("a=1\n");
        await centre.ReleaseAsync("shared/default", "s=1\n");
        var (eu, us) = (new Client(centre), new Client(centre));
        await eu.SubscribeAsync("orders", "prod", "zone=eu,host=1");
        await us.SubscribeAsync("orders", "prod", "zone=us,host=2");
        Assert.Equal("view a=1", await eu.NextAsync());
        Assert.Equal("view a=1", await us.NextAsync());
        Assert.Equal(1, centre.Hub.ViewCount);

        await centre.ReleaseAsync("orders/default", "d=1\n");
        Assert.Equal("delta +d=1", await eu.NextAsync());
        Assert.Equal("delta +d=1", await us.NextAsync());

        await centre.ReleaseAsync("orders/prod@zone=eu", "a=2\n");
        Assert.Equal("delta +a=2", await eu.NextAsync());
        await Wait.UntilAsync(() => centre.Hub.ViewCount == 2, "the overlay has divided the view");

        await centre.PutAsync("orders/default/imports", ConfigFormat.Text, "shared");
        await centre.PublishAsync("orders/default");
        Assert.Equal("delta +s=1", await eu.NextAsync());
        Assert.Equal("delta +s=1", await us.NextAsync());
        await centre.ReleaseAsync("shared/default", "s=2\n");
        Assert.Equal("delta +s=2", await eu.NextAsync());

        await centre.Drafts.PutAsync(ConfigCentre.Path("orders/prod@zone=eu"), null, "ann", default);
        await centre.PublishAsync("orders/prod");

        // Two groups merge, and the new one has the recent versions of the first that arrives.
        Assert.Contains(await eu.NextAsync(), (string[])["delta +a=1", "view a=1 d=1 s=2"]);
        await Wait.UntilAsync(() => centre.Hub.ViewCount == 1, "both subscribers share one view again");
    }

    [Fact]
    public async Task A_subscriber_to_a_fixed_release_gets_no_later_release()
    {
        await using var centre = await StartAsync("a=1\n");
        await centre.ReleaseAsync("orders/prod", "a=2\n");
        var (still, live) = (new Client(centre), new Client(centre));
        await still.SubscribeAsync("orders", "prod", release: 1);
        await live.SubscribeAsync("orders", "prod");
        Assert.Equal("view a=1", await still.NextAsync());
        Assert.Equal("view a=2", await live.NextAsync());

        await centre.ReleaseAsync("orders/prod", "a=3\n");
        Assert.Equal("delta +a=3", await live.NextAsync());
        await centre.Releases.RollbackAsync(2, [], new("ann", ""), default);
        Assert.Equal("delta +a=2", await live.NextAsync());

        centre.Time.Advance(ConfigHub.HeartbeatInterval);
        Assert.StartsWith("heartbeat", await still.NextAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Labels_that_no_overlay_asks_for_make_no_views()
    {
        await using var centre = await StartAsync("a=1\n");
        await centre.ReleaseAsync("orders/prod@zone=eu", "a=2\n");
        for (var i = 0; i < 100; i++)
        {
            await new Client(centre).SubscribeAsync("orders", "prod", $"host={i},zone={(i % 2 == 0 ? "eu" : "us")}");
        }

        Assert.Equal(2, centre.Hub.ViewCount);
    }

    [Fact]
    public async Task An_overlay_for_one_host_makes_no_view_for_each_of_the_others()
    {
        await using var centre = await StartAsync("a=1\n");
        await centre.ReleaseAsync("orders/prod@host=7", "a=2\n");
        for (var i = 0; i < 100; i++)
        {
            await new Client(centre).SubscribeAsync("orders", "prod", $"host={i}");
        }

        Assert.Equal(2, centre.Hub.ViewCount);
    }

    /// <summary>
    /// A user who may read one configuration can ask for it in any number of ways, and each way is a separate view.
    /// </summary>
    [Fact]
    public async Task Different_views_take_no_more_memory_than_calls_may()
    {
        await using var centre = await StartAsync($"a={new string('x', 50_000)}\n");
        await centre.ReleaseAsync("orders/prod/db", "b=1\n");
        var memory = new MemoryBudget(500_000);
        var reader = centre.ReaderFor(memory, "here");
        var connection = new Recorder();
        centre.Hub.Add(connection);
        await SubscribeAsync(1, "application");
        await SubscribeAsync(2, "application");

        var refusal = await Assert.ThrowsAsync<StoreException>(() => SubscribeAsync(3, "application", "db"));

        Assert.Equal((StoreFailure.TooManyRequests, 1), (refusal.Failure, centre.Hub.ViewCount));
        await centre.Hub.RemoveAsync(connection);
        Assert.Equal(0, memory.Used);

        Task SubscribeAsync(int number, params string[] names) =>
            reader.SubscribeAsync(
                connection,
                number,
                new(ConfigCentre.Key("orders", "prod", "", names)),
                ResumePoint.Nothing,
                default
            );
    }

    [Fact]
    public async Task A_list_of_instances_counts_while_it_is_made()
    {
        await using var centre = await StartAsync("a=1\n");
        var connection = new Recorder();
        centre.Hub.Add(connection);
        for (var i = 0; i < 60; i++)
        {
            await centre.SubscribeAsync(connection, i, ConfigCentre.Key("orders", "prod"), new("id", "host", i, ""));
        }

        var nobody = new OtherServers(
            static _ => Task.FromResult<IReadOnlyList<(string, ReadOnlyMemory<byte>?)>>([]),
            static _ => { },
            static () => 0
        );
        var fleet = new FleetInstances(centre.Hub, centre.Store, nobody, centre.Time);

        Assert.Equal(60, await CountAsync(500_000));
        Assert.Equal(
            StoreFailure.TooManyRequests,
            (await Assert.ThrowsAsync<StoreException>(() => CountAsync(50_000))).Failure
        );

        async Task<int> CountAsync(long room)
        {
            using var call = TestAdmission.Request(new(room), "here");
            return (await fleet.ListAsync(centre.Store.For(call), "orders", "prod", default)).Instances.Count;
        }
    }

    /// <summary>The subscriber of the slow view also gets the release that came meanwhile.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_slow_resolution_delays_no_other_view_and_misses_no_release(bool isRefresh)
    {
        await using var centre = await StartAsync("a=1\n");
        centre.Admission.Scheduler(WorkClass.ConfigResolve with { Concurrency = 2 });
        centre.Admission.Scheduler(WorkClass.ConfigRefresh with { Concurrency = 2 });
        using var finish = new ManualResetEventSlim();
        var began = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        centre.OnValue(value =>
        {
            if (value == "very slow" && began.TrySetResult())
            {
                finish.Wait(Patience);
            }
        });
        var (slow, other) = (new Client(centre), new Client(centre));
        var subscribing = isRefresh ? Task.FromResult(await slow.SubscribeAsync("orders", "prod")) : null;

        await centre.ReleaseAsync("orders/prod", "a=very ${b}\nb=slow\n");
        subscribing ??= Task.Run(() => slow.SubscribeAsync("orders", "prod"));
        await began.Task;
        await centre.ReleaseAsync("billing/prod", "b=1\n");
        await other.SubscribeAsync("billing", "prod");
        await centre.ReleaseAsync("orders/prod", "a=last\n");
        await centre.ReleaseAsync("billing/prod", "b=2\n");
        await other.ReachAsync("b=2");
        finish.Set();

        await subscribing;
        await slow.ReachAsync("a=last");
    }

    [Fact]
    public async Task Subscribers_that_arrive_at_once_share_one_resolution_for_each_view()
    {
        await using var centre = await StartAsync("a=1\n");
        await centre.ReleaseAsync("orders/prod@zone=z1", "a=2\n");
        var resolving = await centre.OccupyAsync(WorkClass.ConfigResolve with { Concurrency = 1 });
        var clients = Enumerable.Range(0, 10_000).Select(_ => new Client(centre)).ToList();

        var subscribing = clients
            .Select(static (one, i) => one.SubscribeAsync("orders", "prod", $"host={i},zone=z{i % 2}"))
            .ToList();
        Assert.Equal(1, resolving.QueueLength);
        resolving.Vacate();
        await Task.WhenAll(subscribing);

        Assert.Equal((2, 2), (centre.Hub.Resolver.Resolutions, centre.Hub.ViewCount));
        for (var i = 0; i < clients.Count; i++)
        {
            Assert.Equal($"view a={1 + (i % 2)}", await clients[i].NextAsync());
        }
    }

    [Fact]
    public async Task A_subscriber_that_leaves_takes_no_resolution_from_those_that_wait_for_it()
    {
        await using var centre = await StartAsync("a=1\n");
        var resolving = await centre.OccupyAsync(WorkClass.ConfigResolve);
        using var gone = new CancellationTokenSource();
        var first = centre.Reader.WaitForChangeAsync(
            new(ConfigCentre.Key("orders", "prod")),
            ResumePoint.Nothing,
            gone.Token
        );
        var client = new Client(centre);
        var second = client.SubscribeAsync("orders", "prod");

        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        resolving.Vacate();

        await second;
        Assert.Equal("view a=1", await client.NextAsync());
    }

    [Fact]
    public async Task During_a_refresh_newcomers_get_the_release_and_heartbeats_do_not_claim_it()
    {
        await using var centre = await StartAsync("a=1\nb=1\n");
        var (early, late, before) = (new Client(centre), new Client(centre), centre.Revision);
        await early.SubscribeAsync("orders", "prod");
        await early.NextAsync();
        var refreshing = await centre.OccupyAsync(WorkClass.ConfigRefresh);
        await centre.ReleaseAsync("orders/prod", "a=2\nb=1\n");
        await WaitAsync(() => centre.Hub.Revision == centre.Revision);

        await late.SubscribeAsync("orders", "prod");
        Assert.Equal("view a=2 b=1", await late.NextAsync());
        var heartbeat = early.Connection.Subscriptions[0].Heartbeat(new(centre.Hub.Revision));
        Assert.InRange(heartbeat.Revision, before, centre.Revision - 1);
        refreshing.Vacate();

        Assert.Equal("delta +a=2", await early.NextAsync());
        Assert.Equal((2, 1), (centre.Hub.Resolver.Resolutions, centre.Hub.ViewCount));
    }

    [Fact]
    public async Task An_unreadable_overlay_holds_up_only_the_subscribers_that_it_matches()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        var eu = await new Client(centre).SubscribeAsync("orders", "prod", "zone=eu");
        var us = await new Client(centre).SubscribeAsync("orders", "prod", "zone=us");

        await centre.ReleaseAsync("orders/prod", "a=2\n");
        await centre.WriteAsync(ConfigKeys.Head(ConfigCentre.Path("orders/prod@zone=eu")), "{"u8.ToArray());
        await centre.RefreshAsync();

        Assert.Equal((1, 2), (eu.Group.Published.View.Release, us.Group.Published.View.Release));
    }

    /// <summary>Overlays come and go, so groups divide and merge while subscribers join and leave.</summary>
    [Fact]
    public async Task Subscribers_that_race_with_releases_get_only_their_own_views_in_order_and_the_last()
    {
        const int Last = 200;
        await using var centre = await StartAsync("n=0\n");
        List<Task> followers = [];
        for (var n = 1; n <= Last; n++)
        {
            var (known, zone, overlay) = (n - 1, $"z{n % 4}", ConfigCentre.Path($"orders/prod@zone=z{n % 3}"));
            followers.Add(Task.Run(() => FollowAsync(zone, known, known % 5 == 0 ? known + 1 : Last)));
            await centre.Drafts.PutAsync(
                overlay,
                IsAdding(n) ? new(ConfigFormat.Properties, $"zone=z{n % 3}") : null,
                "ann",
                default
            );
            await centre.ReleaseAsync("orders/prod", $"n={n}\n");
        }

        await Task.WhenAll(followers);
        Assert.Equal(0, centre.Hub.ViewCount);

        static bool IsAdding(int n) => (n - 1) / 3 % 2 == 0;

        async Task FollowAsync(string zone, long seen, int until)
        {
            var client = new Client(centre);
            await client.SubscribeAsync("orders", "prod", $"zone={zone}");
            while (seen < until)
            {
                var next = await client.NextEventAsync();
                var view = (next as WatchEvent.Full)?.View ?? ((WatchEvent.Delta)next).View;
                var key = ConfigCentre.Key("orders", "prod", $"zone={zone}", view.Release);
                Assert.Equal(ResolvedView.Of(centre.Store.State(), key).Version, view.Version);
                Assert.InRange(view.Release - 1, seen, Last);
                seen = view.Release - 1;
            }

            await centre.Hub.RemoveAsync(client.Connection);
        }
    }

    /// <summary>The client still has the settings that come back, but a sender is about to replace them.</summary>
    [Fact]
    public async Task An_overlay_that_comes_back_while_its_withdrawal_is_sent_is_sent_at_once()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        await centre.ReleaseAsync("orders/prod@zone=eu", "a=2\n");
        var client = new Client(centre);
        await client.SubscribeAsync("orders", "prod", "zone=eu");
        await client.Connection.WriteAllAsync(centre.Time);
        await centre.Drafts.PutAsync(ConfigCentre.Path("orders/prod@zone=eu"), null, "ann", default);
        await centre.PublishAsync("orders/prod");
        await centre.RefreshAsync();
        await centre.ReleaseAsync("orders/prod@zone=eu", "a=2\n");
        centre.BeforeLook = () => centre.RefreshAsync().Wait(Patience);

        Assert.True(await client.Connection.WriteAllAsync(centre.Time));
        await client.Connection.WriteAllAsync(centre.Time);

        Assert.Equal("view a=2", await client.NextAsync());
        Assert.Equal("delta +a=1", await client.NextAsync());
        Assert.Equal("delta +a=2", await client.NextAsync());
    }

    /// <summary>A client disconnects while the store is asked for its view.</summary>
    [Fact]
    public async Task Nothing_is_followed_for_a_connection_that_has_ended()
    {
        await using var centre = await StartAsync("a=1\n");
        var client = new Client(centre);
        await client.SubscribeAsync("orders", "prod");
        await centre.Hub.RemoveAsync(client.Connection);

        await Assert.ThrowsAsync<OperationCanceledException>(() =>
            centre.SubscribeAsync(client.Connection, 2, ConfigCentre.Key("orders", "prod"))
        );

        Assert.Equal(0, centre.Hub.ViewCount);
    }

    [Fact]
    public async Task A_late_request_of_a_connection_that_has_ended_takes_no_view_from_others()
    {
        await using var centre = await StartAsync("a=1\n");
        var gone = new Client(centre);
        await gone.SubscribeAsync("orders", "prod");
        var subscription = gone.Connection.Subscriptions[0];
        await centre.Hub.RemoveAsync(gone.Connection);
        await new Client(centre).SubscribeAsync("orders", "prod");

        centre.Hub.Unsubscribe(subscription);

        Assert.Equal(1, centre.Hub.ViewCount);
    }

    [Fact]
    public async Task All_subscribers_of_a_view_are_given_the_same_bytes()
    {
        await using var centre = await StartAsync("a=1\n");
        var clients = Enumerable.Range(0, 50).Select(_ => new Client(centre)).ToList();
        await Task.WhenAll(clients.Select(static client => client.SubscribeAsync("orders", "prod")));
        await centre.ReleaseAsync("orders/prod", "a=2\n");
        var sets = new HashSet<WatchEvent>(ReferenceEqualityComparer.Instance);
        foreach (var client in clients)
        {
            while (true)
            {
                var next = await client.NextEventAsync();
                if (next is WatchEvent.Delta || next is WatchEvent.Full { View.Release: 2 })
                {
                    sets.Add(next);
                    break;
                }
            }
        }

        Assert.True(sets.Count <= 2, $"{sets.Count} events were made");
    }

    [Fact]
    public async Task A_slow_client_gets_one_delta_for_all_it_missed_and_delays_nobody()
    {
        await using var centre = await StartAsync("a=1\n");
        var (slow, quick) = (new Client(centre), new Client(centre));
        slow.Block();
        await slow.SubscribeAsync("orders", "prod");
        await slow.BlockedAsync();
        await quick.SubscribeAsync("orders", "prod");
        Assert.Equal("view a=1", await quick.NextAsync());
        for (var i = 2; i <= 5; i++)
        {
            await centre.ReleaseAsync("orders/prod", $"a={i}\nk{i}=x\n");
            Assert.StartsWith("delta", await quick.NextAsync(), StringComparison.Ordinal);
        }

        slow.Unblock();

        Assert.Equal("view a=1", await slow.NextAsync());
        Assert.Equal("delta +a=5 +k5=x", await slow.NextAsync());
    }

    [Fact]
    public async Task A_client_that_missed_more_than_is_remembered_gets_the_whole_view()
    {
        await using var centre = await StartAsync("a=1\n");
        var (slow, quick) = (new Client(centre), new Client(centre));
        slow.Block();
        await slow.SubscribeAsync("orders", "prod");
        await slow.BlockedAsync();
        await quick.SubscribeAsync("orders", "prod");
        await quick.NextAsync();
        for (var i = 2; i <= 20; i++)
        {
            await centre.ReleaseAsync("orders/prod", $"a={i}\n");
            await quick.NextAsync();
        }

        slow.Unblock();

        Assert.Equal("view a=1", await slow.NextAsync());
        Assert.Equal("view a=20", await slow.NextAsync());
    }

    [Fact]
    public async Task Resuming_with_the_version_that_is_in_force_costs_an_empty_delta()
    {
        await using var centre = await StartAsync("a=1\n");
        var old = centre.View("orders", "prod");
        var keeper = new Client(centre);
        await keeper.SubscribeAsync("orders", "prod");
        await keeper.NextAsync();

        var same = new Client(centre);
        await same.SubscribeAsync("orders", "prod", version: old.Version);
        Assert.Equal("delta", await same.NextAsync());

        await centre.ReleaseAsync("orders/prod", "a=2\n");
        await keeper.NextAsync();
        var behind = new Client(centre);
        await behind.SubscribeAsync("orders", "prod", version: old.Version);
        Assert.Equal("delta +a=2", await behind.NextAsync());

        var stranger = new Client(centre);
        await stranger.SubscribeAsync("orders", "prod", version: "0123456789abcdef");
        Assert.Equal("view a=2", await stranger.NextAsync());
    }

    [Fact]
    public async Task A_member_that_lags_catches_up_before_it_refuses_or_goes_back()
    {
        await using var centre = await StartAsync("a=1\n");
        var old = centre.Keys;
        await centre.ReleaseAsync("billing/prod", "b=1\n");
        await centre.ReleaseAsync("orders/prod", "a=2\n");

        centre.Lagging = old;
        var late = new Client(centre);
        await late.SubscribeAsync("billing", "prod", ResumePoint.Nothing);
        Assert.Equal("view b=1", await late.NextAsync());

        centre.Lagging = old;
        var ahead = new Client(centre);
        await ahead.SubscribeAsync("orders", "prod", new(centre.Keys.Revision, centre.View("orders", "prod").Version));
        Assert.DoesNotContain("a=1", await ahead.NextAsync(), StringComparison.Ordinal);
    }

    /// <summary>
    /// A service moves to a member that is cut off from the others. An older release would replace its newer settings.
    /// </summary>
    [Fact]
    public async Task A_member_that_lags_and_has_no_leader_sends_those_away_who_hold_something_newer()
    {
        await using var centre = await StartAsync("a=1\n");
        var old = centre.Keys;
        await centre.ReleaseAsync("orders/prod", "a=2\n");
        var held = new ResumePoint(centre.Keys.Revision, centre.View("orders", "prod").Version);

        (centre.Lagging, centre.IsWithoutLeader) = (old, true);
        foreach (var client in new[] { new Client(centre), new Client(centre) })
        {
            var refusal = await Assert.ThrowsAsync<StoreException>(() => client.SubscribeAsync("orders", "prod", held));
            Assert.Equal(StoreFailure.NoLeader, refusal.Failure);
        }

        // A client that starts gets the present settings.
        var fresh = new Client(centre);
        await fresh.SubscribeAsync("orders", "prod", ResumePoint.Nothing);
        Assert.StartsWith("view a=", await fresh.NextAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_missed_a_first_release_and_has_no_leader_does_not_say_that_there_is_none()
    {
        await using var centre = await StartAsync("a=1\n");
        await centre.PutAsync("billing/prod", "b=1\n");
        var old = centre.Keys;
        await centre.PublishAsync("billing/prod");
        var key = ConfigCentre.Key("billing", "prod");
        Task SubscribeAsync(string application) =>
            new Client(centre).SubscribeAsync(application, "prod", ResumePoint.Nothing);

        // The second attempt does not wait for a leader again.
        (centre.Lagging, centre.IsWithoutLeader) = (old, true);
        await ConfigErrors.Of(() => SubscribeAsync("billing"), ConfigErrorCode.NoLeader, "subscribe.view.environment");
        await ConfigErrors.Of(() => SubscribeAsync("other"), ConfigErrorCode.NoLeader, "subscribe.view.application");
        await ConfigErrors.Of(
            () => centre.Reader.GetAsync(new(key), default),
            ConfigErrorCode.NoLeader,
            "view.environment"
        );
        await ConfigErrors.Of(
            () => centre.Reader.ExplainAsync(new(key), "", SettingsPage.All, default),
            ConfigErrorCode.NoLeader,
            "view.environment"
        );
        await SubscribeAsync("orders");

        centre.IsWithoutLeader = false;
        centre.Time.Advance(TimeSpan.FromSeconds(11));
        await SubscribeAsync("billing");
        await ConfigErrors.Of(
            () => SubscribeAsync("other"),
            ConfigErrorCode.UnknownApplication,
            "subscribe.view.application"
        );
    }

    /// <summary>
    /// Somebody has written an invalid head record, or a newer member has written one that this version cannot read.
    /// </summary>
    [Fact]
    public async Task A_view_that_cannot_be_resolved_holds_up_no_other_one()
    {
        await using var centre = await StartAsync("a=1\n");
        await centre.ReleaseAsync("billing/prod", "b=1\n");
        var (broken, well) = (new Client(centre), new Client(centre));
        await broken.SubscribeAsync("orders", "prod");
        await well.SubscribeAsync("billing", "prod");
        Assert.Equal("view a=1", await broken.NextAsync());
        Assert.Equal("view b=1", await well.NextAsync());

        var key = ConfigKeys.Head(ConfigCentre.Path("orders/prod"));
        var head = centre.Keys.Get(key.Span)!.Value;
        await centre.WriteAsync(key, "{"u8.ToArray());
        await centre.ReleaseAsync("billing/prod", "b=2\n");
        Assert.Equal("delta +b=2", await well.NextAsync());
        await ConfigErrors.Of(
            () => new Client(centre).SubscribeAsync("orders", "prod"),
            ConfigErrorCode.Unreadable,
            "subscribe.view"
        );

        await centre.WriteAsync(key, head);
        await centre.ReleaseAsync("orders/prod", "a=2\n");
        Assert.Equal("delta +a=2", await broken.NextAsync());
    }

    [Fact]
    public async Task A_client_that_had_a_withdrawn_view_gets_an_error()
    {
        await using var centre = await StartAsync("a=1\n");
        var version = centre.View("orders", "prod").Version;
        await centre.Drafts.PutAsync(ConfigCentre.Path("orders/prod"), null, "ann", default);
        await centre.PublishAsync("orders/prod");

        var holder = new Client(centre);
        await holder.SubscribeAsync("orders", "prod", version: version);
        Assert.Equal("view ", await holder.NextAsync());
        await ConfigErrors.Of(
            () => new Client(centre).SubscribeAsync("orders", "prod"),
            ConfigErrorCode.UnknownConfiguration,
            "subscribe.view.names"
        );
    }

    [Fact]
    public async Task Silence_is_broken_by_heartbeats()
    {
        await using var centre = await StartAsync("a=1\n");
        var client = new Client(centre);
        await client.SubscribeAsync("orders", "prod");
        await client.NextAsync();

        for (var i = 0; i < 16; i++)
        {
            centre.Time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal($"heartbeat {centre.Revision}", await client.NextAsync());
    }

    [Fact]
    public async Task Instances_are_listed_with_what_they_applied_or_rejected()
    {
        await using var centre = await StartAsync("a=1\n");
        var client = new Client(centre);
        var subscription = await client.SubscribeAsync("orders", "prod", "zone=eu");
        await client.NextAsync();
        var view = centre.View("orders", "prod");
        subscription.Take(new(view.Version, 1, true, "", 5));
        await centre.ReleaseAsync("orders/prod", "a=bad\n");
        await client.NextAsync();
        subscription.Take(new(centre.View("orders", "prod").Version, 2, false, "not a number", 6));

        var status = InstanceStatus.Of(Assert.Single(centre.Hub.Instances(centre.Store, "orders", "prod")));
        Assert.Equal(
            (2, 1, 2, "not a number"),
            (status.SentRelease, status.AppliedRelease, status.RejectedRelease, status.Reason)
        );
        Assert.Equal(view.Version, status.AppliedVersion);
        ConfigErrors.Of(
            () => centre.Hub.Instances(centre.Store, "orders", "dev"),
            ConfigErrorCode.UnknownEnvironment,
            "environment"
        );
        ConfigErrors.Of(
            () => centre.Hub.Instances(centre.Store, "ordres", null),
            ConfigErrorCode.UnknownApplication,
            "application"
        );
        await centre.ReleaseAsync("billing/default", "a=1\n");
        Assert.Empty(centre.Hub.Instances(centre.Store, "billing", "dev"));

        await centre.Hub.RemoveAsync(client.Connection);
        Assert.Empty(centre.Hub.Instances(centre.Store, null, null));
        Assert.Equal(0, centre.Hub.ViewCount);
    }

    [Fact]
    public async Task An_instance_with_equal_settings_counts_as_being_at_the_newest_release()
    {
        await using var centre = await StartAsync("a=1\n");
        var client = new Client(centre);
        var subscription = await client.SubscribeAsync("orders", "prod");
        await client.NextAsync();
        subscription.Take(new(centre.View("orders", "prod").Version, 1, true, "", 5));
        await centre.ReleaseAsync("orders/prod", "# text\na=1\n");
        await WaitAsync(() => subscription.Group.Published.View.Release == 2);

        var status = InstanceStatus.Of(subscription);
        Assert.Equal((2, 2), (status.SentRelease, status.AppliedRelease));
    }

    [Fact]
    public async Task A_view_that_is_not_there_is_refused()
    {
        await using var centre = await StartAsync("a=1\n");
        await ConfigErrors.Of(
            () => new Client(centre).SubscribeAsync("ordres", "prod"),
            ConfigErrorCode.UnknownApplication,
            "subscribe.view.application"
        );
        Assert.Equal(0, centre.Hub.ViewCount);
    }

    [Fact]
    public async Task Random_publishes_leave_every_client_with_the_view_that_is_in_force()
    {
        await using var centre = await StartAsync("a=0\n");
        var clients = Enumerable.Range(0, 20).Select(_ => new Client(centre)).ToList();
        for (var i = 0; i < clients.Count; i++)
        {
            await clients[i].SubscribeAsync("orders", "prod", $"zone=z{i % 3},n={i}");
        }

        for (var i = 1; i <= 60; i++)
        {
            var target = (i * 7 % 5) switch
            {
                0 => "orders/default",
                1 => "orders/prod@zone=z1",
                2 => "orders/prod@n=4,zone=z1",
                _ => "orders/prod",
            };
            await centre.ReleaseAsync(target, $"a={i}\nk{i % 4}={i}\n");
            if (i % 3 == 0)
            {
                clients[i % clients.Count].Block();
                clients[(i + 7) % clients.Count].Unblock();
            }
        }

        foreach (var client in clients)
        {
            client.Unblock();
        }

        for (var i = 0; i < clients.Count; i++)
        {
            await clients[i].ReachAsync(centre.Settings("orders", "prod", $"zone=z{i % 3},n={i}"));
        }
    }

    private static async Task<ConfigCentre> StartAsync(string properties)
    {
        var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", properties);
        await centre.StartHubAsync();
        await WaitAsync(() => centre.Hub.Revision >= centre.Revision);
        return centre;
    }

    /// <summary>
    /// The defaults have <c>pricing.discount</c>, and an environment has <c>Pricing.Discount</c>. This is one key, with
    /// the spelling of the highest layer.
    /// </summary>
    [Fact]
    public async Task A_key_whose_spelling_changes_does_not_stay_beside_the_new_one()
    {
        await using var centre = new ConfigCentre();
        await centre.StartHubAsync();
        await centre.ReleaseAsync("orders/default", "pricing.discount=0.10\n");
        var client = new Client(centre);
        await client.SubscribeAsync("orders", "prod");
        await client.ReachAsync("pricing:discount=0.10");

        await centre.ReleaseAsync("orders/default", "Pricing.Discount=0.25\n");
        await client.ReachAsync("Pricing:Discount=0.25");
    }

    private static async Task WaitAsync(Func<bool> condition)
    {
        var patience = Patience;
        while (!condition())
        {
            patience.ThrowIfCancellationRequested();
            await Task.Yield();
        }
    }

    private sealed class Client(ConfigCentre centre)
    {
        private readonly SortedDictionary<string, string> _settings = new(StringComparer.Ordinal);

        public Recorder Connection { get; } = new();

        public Task<ViewSubscription> SubscribeAsync(
            string application,
            string environment,
            string labels = "",
            string version = "",
            long release = 0
        )
        {
            centre.Hub.Add(Connection);
            var query = new ConfigQuery(
                ConfigCentre.Key(application, environment, labels, release),
                new("i1", "h", 1, "test")
            );
            return centre.Reader.SubscribeAsync(Connection, 1, query, new(0, version), Patience);
        }

        public Task<ViewSubscription> SubscribeAsync(string application, string environment, ResumePoint known)
        {
            centre.Hub.Add(Connection);
            return centre.Reader.SubscribeAsync(
                Connection,
                1,
                new(ConfigCentre.Key(application, environment)),
                known,
                Patience
            );
        }

        public void Block() => Connection.Block();

        public void Unblock() => Connection.Unblock();

        public Task BlockedAsync() => Connection.Blocked.WaitAsync(Patience);

        public async Task<WatchEvent> NextEventAsync() => await Connection.Events.ReadAsync(Patience);

        public async Task<string> NextAsync() =>
            await NextEventAsync() switch
            {
                WatchEvent.Full full => "view "
                    + string.Join(' ', full.View.Settings.Select(static setting => $"{setting.Key}={setting.Value}")),
                WatchEvent.Delta delta => string.Join(
                    ' ',
                    [
                        "delta",
                        .. delta.Changes.Set.Select(static setting => $"+{setting.Key}={setting.Value}"),
                        .. delta.Changes.Removed.Select(static key => "-" + key),
                    ]
                ),
                WatchEvent.Heartbeat heartbeat => $"heartbeat {heartbeat.Revision}",
                var other => other.ToString()!,
            };

        /// <summary>Applies events until the settings are these.</summary>
        public async Task ReachAsync(string settings)
        {
            while (
                _settings.Count == 0
                || string.Join(' ', _settings.Select(static pair => $"{pair.Key}={pair.Value}")) != settings
            )
            {
                switch (await NextEventAsync())
                {
                    case WatchEvent.Full full:
                        _settings.Clear();
                        full.View.Settings.ToList().ForEach(setting => _settings[setting.Key] = setting.Value);
                        break;
                    case WatchEvent.Delta delta:
                        delta.Changes.Removed.ToList().ForEach(key => _settings.Remove(key));
                        delta.Changes.Set.ToList().ForEach(setting => _settings[setting.Key] = setting.Value);
                        break;
                }
            }
        }
    }

    private sealed class Recorder : WatchConnection
    {
        private readonly Channel<WatchEvent> _events = Channel.CreateUnbounded<WatchEvent>();
        private readonly TaskCompletionSource _blocked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private TaskCompletionSource? _gate;
        private int _writers;

        public ChannelReader<WatchEvent> Events => _events.Reader;

        public Task Blocked => _blocked.Task;

        public void Block() =>
            Interlocked.CompareExchange(ref _gate, new(TaskCreationOptions.RunContinuationsAsynchronously), null);

        public void Unblock() => Interlocked.Exchange(ref _gate, null)?.TrySetResult();

        protected override async ValueTask WriteAsync(int subscription, WatchEvent next)
        {
            Assert.Equal(1, Interlocked.Increment(ref _writers));
            Assert.NotEqual(0, next.Proto.Length);
            if (Volatile.Read(ref _gate) is { } gate)
            {
                _blocked.TrySetResult();
                await gate.Task;
            }

            Interlocked.Decrement(ref _writers);
            _events.Writer.TryWrite(next);
        }
    }
}

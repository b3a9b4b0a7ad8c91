using Concord.Admission;
using Concord.Documents.Model;
using Concord.Http.Grpc;
using Concord.Mvcc;
using Concord.Protocol.V1;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Push;
using Concord.Registry.Records;
using Concord.Registry.Views;
using Concord.Store;
using Concord.Tests.Client;
using InstanceState = Concord.Registry.Model.InstanceState;

namespace Concord.Tests.Registry;

public sealed class RegistryHubTests : IAsyncDisposable
{
    private readonly RegistryCentre _centre = new();

    private static CancellationToken Patience => new CancellationTokenSource(Wait.Bound).Token;

    private static int Elsewhere(Func<int> look) => Task.Run(look).WaitAsync(Patience).GetAwaiter().GetResult();

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task The_first_message_is_the_whole_and_the_next_ones_are_differences()
    {
        await _centre.RegisterAsync("orders", "a");
        await _centre.StartHubAsync();
        using var following = await FollowAsync(RegistryCentre.Query("orders"));

        var full = await NextAsync(following);
        Assert.Equal("a", Assert.Single(full.Full.Instances).Id);
        Assert.Equal((1, 1), (full.Full.Services[0].Total, full.Full.Services[0].Healthy));

        await _centre.RegisterAsync("orders", "b");
        var delta = (await NextAsync(following)).Delta;
        Assert.Equal((full.Full.Revision, "b"), (delta.FromRevision, Assert.Single(delta.Set).Id));
        Assert.Equal(2, Assert.Single(delta.Services).Total);

        await MoveOnAsync(() => _centre.Writer.DeregisterAsync("orders", "a", 0, default));
        delta = (await NextAsync(following)).Delta;
        Assert.Equal("a", Assert.Single(delta.Removed).Id);
        Assert.Empty(delta.Set);
    }

    /// <summary>The order of the keys is not that of the names: one service name may be a prefix of another.</summary>
    [Fact]
    public async Task Pages_of_all_services_make_the_whole()
    {
        foreach (var service in (string[])["a", "a-b", "a.b", "a1", "b"])
        {
            await _centre.RegisterAsync(service, "x");
            await _centre.RegisterAsync(service, "x-y");
        }

        var pages = new List<string>();
        for (var after = ""; pages.Count == 0 || after.Length > 0; )
        {
            (var found, after) = ResolvedInstances.Of(_centre.Store.State(), RegistryCentre.Query(), new(3, after));
            Assert.Equal(
                found.Instances.Select(static one => one.Service).Distinct(),
                found.Services.Select(static one => one.Name)
            );
            pages.AddRange(found.Instances.Select(static one => $"{one.Service}/{one.Id}"));
        }

        Assert.Equal(
            _centre.Resolve(RegistryCentre.Query()).Instances.Select(static one => $"{one.Service}/{one.Id}"),
            pages
        );
        Assert.Equal(10, pages.Count);
    }

    [Fact]
    public async Task Parts_of_one_service_share_its_instances()
    {
        await _centre.RegisterAsync("orders", "a");
        var state = _centre.Store.State();
        Assert.Same(
            ResolvedInstances.Of(state, RegistryCentre.Query("orders")).Instances.Single(),
            ResolvedInstances.Of(state, RegistryCentre.Query("orders", healthy: true)).Instances.Single()
        );
    }

    /// <summary>Clients may ask for any number of views, and all others need the hub.</summary>
    [Fact]
    public async Task Others_can_use_the_hub_while_a_view_is_resolved()
    {
        await _centre.RegisterAsync("orders", "a");
        var seen = -1;
        _centre.Bare.BeforeLook = () => seen = Elsewhere(() => _centre.Hub.ViewCount);

        var entry = _centre.Hub.Join(RegistryCentre.Query("orders"), new(), null);

        Assert.Equal((0, "a"), (seen, Assert.Single(entry.Published.View.Instances).Id));
    }

    /// <summary>
    /// The view is resolved before the change, and the hub processes the change before it has the view.
    /// </summary>
    [Theory]
    [InlineData("orders")]
    [InlineData(null)]
    public async Task A_change_while_a_view_is_resolved_is_not_missed(string? changed)
    {
        await _centre.RegisterAsync("orders", "a");
        var before = _centre.View;
        await _centre.RegisterAsync("orders", "b");
        _centre.Hub.Refresh(changed is null ? null : new HashSet<string> { changed }, _centre.View.Revision);
        _centre.Bare.Lagging = before;
        _centre.Bare.BeforeLook = () => _centre.Bare.BeforeLook = () => _centre.Bare.Lagging = null;

        var entry = _centre.Hub.Join(RegistryCentre.Query("orders"), new(), null);

        Assert.Equal(2, entry.Published.View.Instances.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Others_can_use_the_hub_while_a_view_catches_up(bool isNew)
    {
        var query = RegistryCentre.Query("orders");
        await _centre.RegisterAsync("orders", "a");
        var (before, seen) = (_centre.View, -1);
        var first = isNew ? null : _centre.Hub.Join(query, new(), null);
        await _centre.RegisterAsync("orders", "b");
        if (isNew)
        {
            _centre.Hub.Refresh(null, _centre.View.Revision);
            _centre.Bare.Lagging = before;
            _centre.Bare.BeforeLook = () => _centre.Bare.BeforeLook = Look;
        }
        else
        {
            _centre.Bare.BeforeLook = Look;
        }

        var entry = _centre.Hub.Join(query, new(), null, first is null ? 0 : _centre.View.Revision);

        Assert.Equal((1, 2), (seen, entry.Published.View.Instances.Count));

        void Look() => (_centre.Bare.Lagging, seen) = (null, Elsewhere(() => _centre.Hub.ViewCount));
    }

    [Fact]
    public async Task Equal_queries_share_a_view_and_its_bytes()
    {
        await _centre.RegisterAsync("orders", "a");
        await _centre.StartHubAsync();
        using var one = await FollowAsync(RegistryCentre.Query("orders", tag: ""));
        using var two = await FollowAsync(RegistryCentre.Query("Orders"));
        await one.NextAsync();
        await two.NextAsync();
        await _centre.RegisterAsync("orders", "b");

        var (next, other) = (one.NextAsync().AsTask(), two.NextAsync().AsTask());
        await UntilAsync(Task.WhenAll(next, other));
        var (first, second) = (await next, await other);
        Assert.Equal((1, 2), (_centre.Hub.ViewCount, _centre.Hub.FollowerCount));
        Assert.True(first.Equals(second), "the same memory, not a copy");
    }

    [Fact]
    public async Task Different_views_take_no_more_memory_than_calls_may()
    {
        await _centre.RegisterAsync("orders", "a");
        await _centre.StartHubAsync();
        var memory = new MemoryBudget(5_000);
        var store = _centre.Store.For(TestAdmission.Request(memory, "here"));
        using (await StartAsync("orders"))
        using (await StartAsync("orders"))
        {
            Assert.Equal(
                StoreFailure.TooManyRequests,
                (await Assert.ThrowsAsync<StoreException>(() => StartAsync("billing"))).Failure
            );
        }

        Assert.Equal(0, memory.Used);

        Task<InstancesSubscription> StartAsync(string service) =>
            InstancesSubscription.StartAsync(_centre.Hub, store, RegistryCentre.Query(service), 0, Patience);
    }

    [Fact]
    public void A_view_keeps_no_places_for_followers_that_have_left()
    {
        var signals = Enumerable.Range(0, 1000).Select(static _ => new FollowerSignal()).ToList();
        var entry = signals.ConvertAll(signal => _centre.Hub.Join(RegistryCentre.Query("orders"), signal, null))[0];

        signals[1..].ForEach(signal => _centre.Hub.Leave(entry, signal));

        Assert.Single(entry.Followers);
        Assert.InRange(entry.Followers.Capacity, 1, 12);
    }

    [ResourceTest]
    [Fact]
    public async Task A_view_that_grows_beyond_the_memory_of_calls_ends()
    {
        var memory = new MemoryBudget(50_000);
        var store = _centre.Store.For(TestAdmission.Request(memory, "here"));
        using var following = await InstancesSubscription.StartAsync(
            _centre.Hub,
            store,
            RegistryCentre.Query("orders"),
            0,
            Patience
        );
        var view = await Task.Run(() => new WeakReference(following.Published));
        await _centre.FillAsync("orders", 200);

        _centre.Hub.Refresh(null, _centre.View.Revision);

        await Wait.UntilAsync(
            () =>
            {
                GC.Collect();
                return !view.IsAlive;
            },
            "the view has left the memory, although its follower is still there"
        );
        await Assert.ThrowsAsync<StoreException>(() => following.NextAsync().AsTask());
        Assert.Equal((0L, 0), (memory.Used, _centre.Hub.ViewCount));
    }

    [Fact]
    public async Task The_tags_of_instances_that_are_not_selected_count_too()
    {
        for (var i = 0; i < 100; i++)
        {
            await _centre.RegisterAsync("orders", $"i{i}", tags: [.. Enumerable.Range(0, 32).Select(n => $"t{i}-{n}")]);
        }

        var query = RegistryCentre.Query("orders", zone: "nowhere");
        using var call = TestAdmission.Request(new(40_000), "here");
        var reader = new RegistryReader(_centre.Store.For(call));

        Assert.Throws<StoreException>(() => _centre.Hub.Join(query, new(), call));

        // A real request has paid its fixed cost before it makes a list.
        Assert.True(call.Memory!.Budget.Open("here").TryGrow(MemoryBudget.BytesPerCall));
        await Assert.ThrowsAsync<StoreException>(() => reader.InstancesAsync(query, Patience));
        await Assert.ThrowsAsync<StoreException>(() => reader.ServicesAsync("", "", Page.All, Patience));
    }

    [Fact]
    public async Task The_list_of_services_shows_only_the_first_tags_but_finds_all()
    {
        var tags = Enumerable.Range(0, RegistryLimits.TagsPerService + 1).Select(static i => $"t{i:D5}").ToList();
        foreach (var part in tags.Chunk(RegistryLimits.Tags))
        {
            await _centre.RegisterAsync("orders", part[0], tags: part);
        }

        var page = await new RegistryReader(_centre.Store).ServicesAsync("", tags[^1], Page.All, Patience);

        Assert.Equal(tags[..^1], Assert.Single(page.Services).Tags);
    }

    [Fact]
    public async Task The_differences_that_are_kept_take_no_more_than_their_view()
    {
        var first = _centre.View.Revision;
        for (var i = 0; i < 60; i++)
        {
            await _centre.RegisterAsync("orders", $"{i:D2}{new string('x', 200)}");
        }

        var published = PublishedInstances.First(_centre.Resolve(RegistryCentre.Query("orders")));

        var kept = Enumerable
            .Range(1, 50)
            .Select(i => (First: From(first + i), Second: From(first + i)))
            .Where(pair => pair.First.Equals(pair.Second) && !pair.First.Equals(From(0)))
            .Sum(static pair => pair.First.Length);

        Assert.InRange(kept, 1, InstancesEntry.BytesOf(published.View));

        ReadOnlyMemory<byte> From(long revision) => published.From(revision, _centre.Hub.History)!.Value;
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(2_000, false)]
    public async Task A_follower_that_missed_very_many_changes_gets_the_whole_view(int replaced, bool isDelta)
    {
        await _centre.FillAsync("orders", 2_000);
        var known = _centre.View.Revision;
        await _centre.FillAsync("orders", replaced);
        using var following = await FollowAsync(RegistryCentre.Query("orders"), known);

        var message = await NextAsync(following);

        Assert.Equal(replaced, isDelta ? message.Delta?.Set.Count : message.Full?.Instances.Count);
    }

    [Fact]
    public async Task Changes_within_the_window_come_as_one()
    {
        await _centre.StartHubAsync();
        using var following = await FollowAsync(RegistryCentre.Query("orders"));
        await NextAsync(following);
        await _centre.RegisterAsync("orders", "a");
        Assert.Single((await NextAsync(following)).Delta.Set);

        // The clock is stopped, so the window of the previous change is not over yet.
        for (var n = 0; n < 50; n++)
        {
            await _centre.RegisterAsync("orders", $"b{n:D2}");
        }

        var next = following.NextAsync().AsTask();
        Assert.False(next.IsCompleted);
        var delta = await UntilAsync(next);
        Assert.Equal(50, delta.Delta.Set.Count);
    }

    [Fact]
    public async Task A_view_gets_no_changes_of_other_services()
    {
        await _centre.RegisterAsync("orders", "a");
        await _centre.StartHubAsync();
        using var following = await FollowAsync(RegistryCentre.Query("orders"));
        await NextAsync(following);

        await MoveOnAsync(() => _centre.RegisterAsync("billing", "x"));
        await SeenAsync();
        var next = following.NextAsync().AsTask();
        Assert.False(next.IsCompleted);

        _centre.Time.Advance(RegistryHub.HeartbeatInterval);
        Assert.Equal(
            _centre.View.Revision,
            WatchServicesResponse.Parser.ParseFrom((await next).Span[LeanCall.PrefixBytes..]).Heartbeat.Revision
        );
    }

    [Fact]
    public async Task A_follower_that_was_away_gets_what_changed_since_from_the_stores_history()
    {
        await _centre.RegisterAsync("orders", "a");
        await _centre.RegisterAsync("orders", "b");
        var revision = _centre.View.Revision;
        await _centre.Writer.DeregisterAsync("orders", "a", 0, default);
        await _centre.RegisterAsync("orders", "c");

        // Nobody followed this view here before.
        using var following = await FollowAsync(RegistryCentre.Query("orders"), revision);
        var delta = (await NextAsync(following)).Delta;
        Assert.Equal(
            (revision, "c", "a"),
            (delta.FromRevision, Assert.Single(delta.Set).Id, Assert.Single(delta.Removed).Id)
        );
    }

    [Fact]
    public async Task A_revision_that_is_compacted_or_of_another_store_gets_the_whole()
    {
        await _centre.RegisterAsync("orders", "a");
        var revision = _centre.View.Revision;
        await _centre.RegisterAsync("orders", "b");
        await _centre.RegisterAsync("orders", "c");
        _centre.Compact();
        using var old = await FollowAsync(RegistryCentre.Query("orders"), revision);
        using var foreign = await FollowAsync(RegistryCentre.Query("orders"), 1_000_000);

        Assert.Equal(3, (await NextAsync(old)).Full.Instances.Count);
        Assert.Equal(3, (await NextAsync(foreign)).Full.Instances.Count);
    }

    [Fact]
    public async Task A_slow_watcher_gets_one_delta_for_all_missed_changes()
    {
        await _centre.StartHubAsync();
        using var slow = await FollowAsync(RegistryCentre.Query("orders"));
        using var fast = await FollowAsync(RegistryCentre.Query("orders"));
        var start = (await NextAsync(slow)).Full.Revision;
        await NextAsync(fast);

        // These are more versions than the hub keeps in memory.
        for (var n = 0; n < 20; n++)
        {
            await MoveOnAsync(() => _centre.RegisterAsync("orders", $"n{n:D2}"));
            Assert.Equal($"n{n:D2}", Assert.Single((await NextAsync(fast)).Delta.Set).Id);
        }

        var delta = (await NextAsync(slow)).Delta;
        Assert.Equal((start, 20), (delta.FromRevision, delta.Set.Count));
    }

    [Fact]
    public async Task Watchers_of_healthy_instances_see_the_start_and_the_end_of_a_panic()
    {
        foreach (var id in (string[])["a", "b", "c", "d"])
        {
            await _centre.RegisterAsync(
                "orders",
                id,
                state: id is "a" or "b" ? InstanceState.Passing : InstanceState.Critical
            );
        }

        await _centre.StartHubAsync();
        using var following = await FollowAsync(RegistryCentre.Query("orders", healthy: true));
        Assert.Equal(2, (await NextAsync(following)).Full.Instances.Count);

        await _centre.Writer.SetStateAsync("orders", "b", 0, InstanceState.Critical, "", default);
        var delta = (await NextAsync(following)).Delta;
        Assert.Equal("b c d", string.Join(' ', delta.Set.Select(one => one.Id)));
        Assert.True(Assert.Single(delta.Services).Panic);

        await MoveOnAsync(() => _centre.Writer.SetStateAsync("orders", "c", 0, InstanceState.Passing, "", default));
        delta = (await NextAsync(following)).Delta;
        Assert.Equal("b d", string.Join(' ', delta.Removed.Select(one => one.Id)));
        Assert.False(Assert.Single(delta.Services).Panic);
    }

    [Fact]
    public async Task A_view_that_nobody_follows_is_dropped()
    {
        var following = await FollowAsync(RegistryCentre.Query("orders"));
        Assert.Equal(1, _centre.Hub.ViewCount);
        following.Dispose();
        Assert.Equal(0, _centre.Hub.ViewCount);
    }

    [Fact]
    public async Task A_long_poll_answers_when_something_changes_and_not_before_its_time()
    {
        await _centre.RegisterAsync("orders", "a");
        await _centre.StartHubAsync();
        using var following = await FollowAsync(RegistryCentre.Query("orders"), _centre.View.Revision);
        var waiting = following.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.False(waiting.IsCompleted);
        await _centre.RegisterAsync("orders", "b");
        await UntilAsync(waiting);
        Assert.Equal(2, following.Published.View.Instances.Count);

        using var idle = await FollowAsync(RegistryCentre.Query("orders"), _centre.View.Revision);
        waiting = idle.WaitAsync(TimeSpan.FromSeconds(30));
        _centre.Time.Advance(TimeSpan.FromSeconds(29));
        Assert.False(waiting.IsCompleted);
        _centre.Time.Advance(TimeSpan.FromSeconds(1));
        await waiting;
    }

    [Fact]
    public async Task Waiting_for_a_service_ends_with_its_own_change_only()
    {
        await _centre.RegisterAsync("orders", "a");
        var since = _centre.View.Revision;
        await _centre.RegisterAsync("billing", "x");
        await _centre.StartHubAsync();
        using var following = await FollowAsync(RegistryCentre.Query("orders"), since);
        var waiting = following.WaitAsync(TimeSpan.FromSeconds(30));
        await MoveOnAsync(() => _centre.RegisterAsync("billing", "y"));
        await SeenAsync();
        Assert.False(waiting.IsCompleted);
        await _centre.RegisterAsync("orders", "b");
        await UntilAsync(waiting);
    }

    [Fact]
    public async Task A_resumed_watch_that_missed_nothing_gets_a_heartbeat_at_once()
    {
        await _centre.RegisterAsync("orders", "a");
        await _centre.StartHubAsync();
        using var following = await FollowAsync(RegistryCentre.Query("orders"), _centre.View.Revision);
        Assert.Equal(_centre.View.Revision, (await NextAsync(following)).Heartbeat.Revision);
        Assert.False(following.NextAsync().AsTask().IsCompleted);
    }

    [ResourceTest]
    [Fact]
    public async Task A_view_that_cannot_be_resolved_ends_for_its_followers_and_for_them_alone()
    {
        // Six services of the largest allowed size are more than one view can hold.
        await _centre.RegisterAsync("tiny", "a");
        await _centre.StartHubAsync();

        // These followers have no time limit, because the filling takes long on a busy machine. Each wait has its own.
        var (hub, store, cancellation) = (_centre.Hub, _centre.Store, TestContext.Current.CancellationToken);
        using var all = await InstancesSubscription.StartAsync(hub, store, RegistryCentre.Query(), 0, cancellation);
        using var tiny = await InstancesSubscription.StartAsync(
            hub,
            store,
            RegistryCentre.Query("tiny"),
            0,
            cancellation
        );
        await NextAsync(all);
        await NextAsync(tiny);
        for (var service = 0; service < 6; service++)
        {
            await _centre.FillAsync($"large{service}", RegistryLimits.InstancesPerService);
        }

        await MoveOnAsync(() => _centre.RegisterAsync("tiny", "b"));
        Assert.Equal("b", Assert.Single((await NextAsync(tiny)).Delta.Set).Id);
        Assert.Equal(
            RegistryErrorCode.TooMany,
            (await Assert.ThrowsAsync<RegistryException>(() => UntilRefusedAsync(all))).Error.Code
        );
        Assert.Equal(1, _centre.Hub.ViewCount);

        // A client that knew the view before it grew too large gets the whole view when it is small enough again.
        var then = _centre.View.Revision;
        for (var service = 0; service < 6; service++)
        {
            _centre.Bare.Apply(new WriteCommand(new DeleteOperation(RegistryKeys.Instances($"large{service}"))));
        }

        using var back = await FollowAsync(RegistryCentre.Query(), then, fingerprint: 1);
        Assert.Equal(["a", "b"], (await NextAsync(back)).Full.Instances.Select(static one => one.Id));
    }

    [Fact]
    public async Task A_follower_of_another_store_gets_the_whole_though_the_revision_was_here_too()
    {
        await using var before = new RegistryCentre();
        await before.RegisterAsync("orders", "old");
        await before.RegisterAsync("orders", "older");
        var known = before.Resolve(RegistryCentre.Query("orders"));
        for (var n = 0; n < 5; n++)
        {
            await _centre.RegisterAsync("orders", "new");
        }

        Assert.True(known.Revision < _centre.View.Revision);
        using var foreign = await FollowAsync(RegistryCentre.Query("orders"), known.Revision, known.Fingerprint);
        Assert.Equal("new", Assert.Single((await NextAsync(foreign)).Full.Instances).Id);

        // A follower of this store gets only the changes, whichever server it had its view from.
        await _centre.StartHubAsync();
        var here = _centre.Resolve(RegistryCentre.Query("orders"));
        await _centre.RegisterAsync("orders", "newer");
        await SeenAsync();
        using var own = await FollowAsync(RegistryCentre.Query("orders"), here.Revision, here.Fingerprint);
        Assert.Equal("newer", Assert.Single((await NextAsync(own)).Delta.Set).Id);
    }

    /// <summary>
    /// An instance is added and removed, and this server learns both at once. Another server has reported the instance
    /// in between, and then stops. A client that moves from there to here must not keep the instance.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_instance_that_came_and_went_in_one_step_here_is_not_kept_by_who_saw_it_elsewhere(
        bool isCaughtUp
    )
    {
        await _centre.RegisterAsync("orders", "a");
        await _centre.StartHubAsync();
        using var here = await FollowAsync(RegistryCentre.Query("orders"));
        await NextAsync(here);
        await SeenAsync();

        // The clock is stopped, so the next changes wait.
        await _centre.RegisterAsync("orders", "short");
        var elsewhere = _centre.Resolve(RegistryCentre.Query("orders"));
        await _centre.Writer.DeregisterAsync("orders", "short", 0, default);
        if (isCaughtUp)
        {
            await SeenAsync();
        }

        using var moved = await FollowAsync(RegistryCentre.Query("orders"), elsewhere.Revision, elsewhere.Fingerprint);

        Assert.Equal("a", Assert.Single((await NextAsync(moved)).Full.Instances).Id);
    }

    /// <summary>
    /// A caller moves to a server that is cut off from the others. Instances that have gone since must not come back.
    /// </summary>
    [Fact]
    public async Task A_server_that_is_behind_and_has_no_leader_sends_those_away_who_have_something_newer()
    {
        await _centre.RegisterAsync("orders", "gone");
        var here = _centre.Resolve(RegistryCentre.Query("orders"));
        _centre.Bare.IsWithoutLeader = true;

        foreach (var fingerprint in (ulong[])[0, here.Fingerprint + 1])
        {
            var refusal = await Assert.ThrowsAsync<StoreException>(() =>
                FollowAsync(RegistryCentre.Query("orders"), here.Revision + 1, fingerprint)
            );
            Assert.Equal(StoreFailure.NoLeader, refusal.Failure);
        }

        // A client that has the same revision, or none, stays.
        using var same = await FollowAsync(RegistryCentre.Query("orders"), here.Revision + 1, here.Fingerprint);
        using var fresh = await FollowAsync(RegistryCentre.Query("orders"));
        Assert.Equal("gone", Assert.Single((await NextAsync(same)).Full.Instances).Id);
        Assert.Equal("gone", Assert.Single((await NextAsync(fresh)).Full.Instances).Id);
    }

    [Fact]
    public async Task A_server_that_is_behind_and_has_no_leader_brings_nothing_back_from_maintenance()
    {
        await _centre.RegisterAsync("orders", "a");
        var before = _centre.View;
        await _centre.Writer.MaintainAsync("orders", "a", enabled: true, "new disk", "", default);
        var known = _centre.Resolve(RegistryCentre.Query("orders"));
        (_centre.Bare.Lagging, _centre.Bare.IsWithoutLeader) = (before, true);

        var refusal = await Assert.ThrowsAsync<StoreException>(() =>
            FollowAsync(RegistryCentre.Query("orders"), known.Revision, known.Fingerprint)
        );
        Assert.Equal(StoreFailure.NoLeader, refusal.Failure);
    }

    [SystemTest]
    [Fact]
    public async Task An_answer_never_names_a_revision_that_its_content_does_not_have()
    {
        using var following = await FollowAsync(RegistryCentre.Query("orders"));
        var written = new long[2_000];
        var writing = Task.Run(async () =>
        {
            for (var n = 0; n < written.Length; n++)
            {
                Volatile.Write(ref written[n], (await _centre.RegisterAsync("orders", $"i{n:D4}")).Revision);
                _centre.Hub.Refresh(new HashSet<string> { "orders" }, written[n]);
            }
        });
        while (!writing.IsCompleted)
        {
            var (view, revision) = following.Present(long.MaxValue);
            var next = view.Instances.Count < written.Length ? Volatile.Read(ref written[view.Instances.Count]) : 0;
            Assert.True(
                next == 0 || revision < next,
                $"{view.Instances.Count} instances at revision {revision}, but the next one was registered at {next}"
            );
        }

        await writing;
    }

    [Fact]
    public async Task Many_filtered_watches_do_not_block_a_watch_of_a_whole_service()
    {
        var parts = new List<InstancesSubscription>();
        for (var tag = 0; tag < (int)(MemoryPool.FilteredViews.Limit / MemoryPool.ViewEntryBytes) / 2; tag++)
        {
            parts.Add(await FollowAsync(RegistryCentre.Query("orders", tag: $"t{tag}")));
        }

        Assert.Equal(
            RegistryErrorCode.TooMany,
            (
                await Assert.ThrowsAsync<RegistryException>(() =>
                    FollowAsync(RegistryCentre.Query("orders", tag: "one-more"))
                )
            )
                .Error
                .Code
        );
        using var whole = await FollowAsync(RegistryCentre.Query("orders"));
        parts.ForEach(static part => part.Dispose());
        Assert.Equal(1, _centre.Hub.ViewCount);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void One_address_leaves_half_of_the_views_for_others(bool isWhole)
    {
        var memory = new MemoryBudget(1 << 30);
        using RequestContext greedy = TestAdmission.Request(memory, "here"),
            modest = TestAdmission.Request(memory, "there");
        var signal = new FollowerSignal();
        var half = isWhole
            ? (int)(MemoryPool.FilteredViews.Limit / MemoryPool.ViewEntryBytes)
            : (int)(MemoryPool.FilteredViews.Limit / MemoryPool.ViewEntryBytes) / 2;
        var entries = Enumerable.Range(0, half).Select(number => Join(number, greedy)).ToList();
        var taken = memory.Used;

        Assert.Equal(RegistryErrorCode.TooMany, Assert.Throws<RegistryException>(() => Join(half, greedy)).Error.Code);
        Assert.Equal(taken, memory.Used);
        _centre.Hub.Leave(entries[0], signal);
        Join(half, greedy);
        _centre.Hub.Join(RegistryCentre.Query("orders"), signal, modest);
        _centre.Hub.Join(RegistryCentre.Query("orders", tag: "blue"), signal, modest);

        InstancesEntry Join(int number, RequestContext call) =>
            _centre.Hub.Join(RegistryCentre.Query($"s{number}", tag: isWhole ? "" : "red"), signal, call);
    }

    private async Task UntilRefusedAsync(InstancesSubscription following)
    {
        while (true)
        {
            await NextAsync(following);
        }
    }

    private Task SeenAsync() =>
        Wait.UntilAsync(
            () =>
            {
                _centre.Time.Advance(RegistryFollower.Window / 25);
                return _centre.Hub.Revision == _centre.View.Revision;
            },
            "the hub has seen it"
        );

    private Task<InstancesSubscription> FollowAsync(InstanceQuery query, long known = 0, ulong fingerprint = 0) =>
        InstancesSubscription.StartAsync(_centre.Hub, _centre.Store, query, known, Patience, fingerprint);

    private async Task<WatchServicesResponse> NextAsync(InstancesSubscription following) =>
        await UntilAsync(following.NextAsync().AsTask());

    private async Task<WatchServicesResponse> UntilAsync(Task<ReadOnlyMemory<byte>> next)
    {
        await UntilAsync((Task)next);
        return WatchServicesResponse.Parser.ParseFrom((await next).Span[LeanCall.PrefixBytes..]);
    }

    /// <summary>Advances the clock one window at a time until the task is done.</summary>
    private async Task UntilAsync(Task next)
    {
        await Wait.UntilAsync(
            () =>
            {
                if (!next.IsCompleted)
                {
                    _centre.Time.Advance(RegistryFollower.Window / 25);
                }

                return next.IsCompleted;
            },
            "the next message"
        );
        await next;
    }

    private async Task MoveOnAsync(Func<Task> change)
    {
        _centre.Time.Advance(RegistryFollower.Window);
        await change();
    }
}

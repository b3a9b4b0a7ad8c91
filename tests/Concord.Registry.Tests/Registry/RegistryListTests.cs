using System.IO.Pipelines;
using Concord.Admission;
using Concord.Api.Native.Registry.Rest;
using Concord.Api.Native.Registry.Rpc;
using Concord.Checks;
using Concord.Documents.Model;
using Concord.Http.Calls;
using Concord.Http.Grpc;
using Concord.Mvcc;
using Concord.Registry;
using Concord.Registry.Push;
using Concord.Registry.Records;
using Concord.Store;
using Concord.Tests.Client;
using Concord.Tests.Store;

namespace Concord.Tests.Registry;

/// <summary>Long lists and many checks must not add up to more memory than the process has.</summary>
public sealed class RegistryListTests : IAsyncDisposable
{
    private readonly RegistryCentre _centre = new();

    private RegistryReader Reader => new(_centre.Store.For(new(TestAdmission.Create())));

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task Lists_of_many_services_wait_for_a_place_and_lookups_do_not_wait_for_them()
    {
        await _centre.FillAsync("large", ListScheduler.FewInstances + 1);
        await _centre.FillAsync("small", 3);
        var places = await TakeAllAsync(_centre.Store.Lists.OfManyServices);

        var following = FollowAsync("");
        Task[] lists =
        [
            Reader.ServicesAsync("", "", Page.All, default),
            Reader.InstancesAsync(RegistryCentre.Query(), new(1, ""), default),
            following,
        ];
        await Reader.ServicesAsync("sm", "", Page.All, default).WaitAsync(Wait.Bound);
        await Reader.InstancesAsync(RegistryCentre.Query("large"), default).WaitAsync(Wait.Bound);

        Assert.DoesNotContain(lists, static one => one.IsCompleted);
        places.Vacate();
        await Task.WhenAll(lists).WaitAsync(Wait.Bound);
        (await following).Dispose();
    }

    [Fact]
    public async Task Short_lists_take_turns_in_places_of_their_own()
    {
        await _centre.FillAsync("medium", ListScheduler.InstancesWithoutPermit + 1);
        await _centre.FillAsync("small", ListScheduler.InstancesWithoutPermit);
        await TakeAllAsync(_centre.Store.Lists.OfOneService);
        var places = _centre.Store.Lists.OfFewInstances;
        for (var i = 0; i < Environment.ProcessorCount; i++)
        {
            await places.OccupyAsync("other", default);
        }

        var list = Reader.InstancesAsync(RegistryCentre.Query("medium"), default);
        await Reader.InstancesAsync(RegistryCentre.Query("small"), default).WaitAsync(Wait.Bound);

        await Wait.UntilAsync(() => places.HasWaitingBesides("other"), "the list waits");
        places.Vacate();
        await list.WaitAsync(Wait.Bound);
    }

    [Fact]
    public async Task A_list_that_becomes_long_during_its_wait_takes_a_place_for_long_lists()
    {
        await _centre.FillAsync("web", ListScheduler.InstancesWithoutPermit + 1);
        var forLong = await TakeAllAsync(_centre.Store.Lists.OfOneService);
        var forShort = _centre.Store.Lists.OfFewInstances;
        for (var i = 0; i < Environment.ProcessorCount; i++)
        {
            await forShort.OccupyAsync("other", default);
        }

        var list = Reader.InstancesAsync(RegistryCentre.Query("web"), default);
        await Wait.UntilAsync(() => forShort.HasWaitingBesides("other"), "the short list waits");
        await _centre.FillAsync("web", ListScheduler.FewInstances + 1);
        forShort.Vacate();

        await Wait.UntilAsync(() => forLong.HasWaitingBesides("other"), "the long list waits");
        forLong.Vacate();
        await list.WaitAsync(Wait.Bound);
    }

    [Fact]
    public async Task The_history_of_a_small_service_is_read_in_a_place()
    {
        await _centre.RegisterAsync("small", "a");
        await _centre.RegisterAsync("small", "b");
        var places = _centre.Store.Lists.OfFewInstances;
        for (var i = 0; i < Environment.ProcessorCount; i++)
        {
            await places.OccupyAsync("other", default);
        }

        using var fresh = await FollowAsync("small").WaitAsync(Wait.Bound);
        var behind = FollowAsync("small", _centre.View.Revision - 1);

        Assert.False(behind.IsCompleted);
        places.Vacate();
        (await behind.WaitAsync(Wait.Bound)).Dispose();
    }

    [Fact]
    public async Task Only_a_follower_that_needs_the_history_of_a_followed_view_waits()
    {
        await _centre.FillAsync("large", ListScheduler.FewInstances + 1);
        using var first = await FollowAsync("large");
        var places = await TakeAllAsync(_centre.Store.Lists.OfOneService);

        var behind = FollowAsync("large", _centre.View.Revision - 1);
        using var fresh = await FollowAsync("large").WaitAsync(Wait.Bound);
        using var present = await FollowAsync("large", _centre.View.Revision).WaitAsync(Wait.Bound);
        using var small = await FollowAsync("small").WaitAsync(Wait.Bound);

        Assert.False(behind.IsCompleted);
        places.Vacate();
        (await behind.WaitAsync(Wait.Bound)).Dispose();
    }

    [Fact]
    public async Task A_follower_that_has_missed_many_versions_waits_for_a_place()
    {
        await _centre.FillAsync("large", ListScheduler.FewInstances + 1);
        using var slow = await FollowAsync("large");
        await slow.NextAsync();
        for (var i = 0; i < 20; i++)
        {
            await _centre.RegisterAsync("large", $"new{i}");
            _centre.Hub.Refresh(null, _centre.View.Revision);
        }

        var places = await TakeAllAsync(_centre.Store.Lists.OfOneService);

        var next = slow.NextAsync().AsTask();

        Assert.False(next.IsCompleted);
        places.Vacate();
        await next.WaitAsync(Wait.Bound);
        Assert.Equal(_centre.View.Revision, slow.Revision);
    }

    [Fact]
    public async Task The_maintenance_of_many_removed_instances_is_listed_in_a_place()
    {
        var puts = Enumerable
            .Range(0, ListScheduler.FewInstances + 1)
            .Select(static n => new PutOperation(RegistryKeys.Maintenance("gone", $"i{n}"), default));
        _centre.Bare.Apply(new WriteCommand(new TransactionOperation([], [.. puts], [])));
        var places = await TakeAllAsync(_centre.Store.Lists.OfManyServices);

        var list = Reader.ServicesAsync("", "", Page.All, default);

        await Wait.UntilAsync(() => places.HasWaitingBesides("other"), "the list waits");
        places.Vacate();
        await list.WaitAsync(Wait.Bound);
    }

    [Fact]
    public async Task Known_instances_go_beyond_the_quota_only_as_far_as_the_memory_allows()
    {
        var full = new FullStore(_centre.Time) { IsFull = true };
        var store = new RegistryStore(TestAdmission.Create(), full) { SizeBytesMax = full.View.SizeBytes }.For(
            new(TestAdmission.Create())
        );

        await store.GrantAsync(10, default, isForKnown: true);

        await Assert.ThrowsAsync<StoreException>(() => store.GrantAsync(10, default, isForKnown: true).AsTask());
    }

    [Fact]
    public async Task The_zones_in_a_list_of_services_count()
    {
        for (var i = 0; i < 300; i++)
        {
            await _centre.RegisterAsync("orders", $"i{i}", zone: $"z{i}");
        }

        using var call = TestAdmission.Request(new(40_000), "here");
        var reader = new RegistryReader(_centre.Store.For(call));

        // A real request has paid its fixed cost before it makes a list.
        Assert.True(call.Memory!.Budget.Open("here").TryGrow(MemoryBudget.BytesPerCall));

        await reader.ServicesAsync("", "", Page.All, default);
        await Assert.ThrowsAsync<StoreException>(() =>
            reader.ServicesAsync("", "", Page.All, default, withZones: true)
        );
    }

    [Fact]
    public async Task The_view_that_a_long_poll_answers_with_counts()
    {
        await _centre.FillAsync("orders", 300);
        using var call = TestAdmission.Request(new(40_000), "here");
        var view = _centre.Resolve(RegistryCentre.Query("orders"));

        Assert.Throws<StoreException>(() => new RegistryReader(_centre.Store.For(call)).Keep(view));
    }

    [Fact]
    public async Task Answers_in_JSON_do_not_copy_their_instances_before_they_are_written()
    {
        await _centre.FillAsync("orders", 2_000);
        var view = _centre.Resolve(RegistryCentre.Query("orders"));
        var before = GC.GetAllocatedBytesForCurrentThread();

        var (body, targets) = (ServiceInstancesBody.Of(view, 1, ""), PrometheusDiscovery.Of(view));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 300_000);
        Assert.Equal((2_000, 2_000), (body.Instances.Count(), targets.Count()));
    }

    [ResourceTest]
    [Fact]
    public async Task Targets_for_Prometheus_do_not_keep_the_instances_that_they_were_chosen_from()
    {
        await _centre.FillAsync("orders", 10);

        var (targets, instance) = await Task.Run(() =>
        {
            var view = _centre.Resolve(RegistryCentre.Query("orders"));
            return (PrometheusDiscovery.Of(view), new WeakReference(view.Instances[0]));
        });

        await Wait.UntilAsync(IsCollected, "the instance is collected");
        Assert.Equal(10, targets.Count());

        bool IsCollected()
        {
            GC.Collect();
            return !instance.IsAlive;
        }
    }

    [Fact]
    public async Task A_long_message_is_copied_only_as_far_as_its_follower_has_read()
    {
        var (pipe, message, memory) = (new Pipe(), new byte[1_000_000], new MemoryBudget(10 << 20));
        new Random(1).NextBytes(message);
        using var call = new RequestMemory(memory, "here");

        var writing = RegistryAnswers.WriteAsync(pipe.Writer, message, call, default).AsTask();

        var first = await pipe.Reader.ReadAsync();
        Assert.InRange(first.Buffer.Length, 1, LeanCall.PartBytes);
        Assert.True(memory.Used > message.Length);
        pipe.Reader.AdvanceTo(first.Buffer.Start);
        var read = new byte[message.Length];
        await pipe.Reader.AsStream().ReadExactlyAsync(read).AsTask().WaitAsync(Wait.Bound);
        await writing.WaitAsync(Wait.Bound);
        Assert.Equal(message, read);
        Assert.Equal(MemoryBudget.BytesPerCall, memory.Used);
    }

    [Fact]
    public async Task Long_messages_without_room_are_refused_before_they_are_copied()
    {
        using var call = new RequestMemory(new(40_000), "here");
        var pipe = new Pipe();

        await Assert.ThrowsAsync<StoreException>(() =>
            RegistryAnswers.WriteAsync(pipe.Writer, new byte[1_000_000], call, default).AsTask()
        );
        Assert.False(pipe.Reader.TryRead(out _));
    }

    [Fact]
    public async Task Checks_do_not_go_on_while_many_results_wait_for_the_store()
    {
        var workers = new ManualWorkers();
        var admission = new AdmissionControl(_centre.Time, StoreException.Overloaded) { Workers = workers };
        var schedule = new CheckSchedule(admission, _centre.Time, static _ => { });
        var check = new CheckSpec(CheckKind.Tcp, "", "", 1000, 1000, 1, 1);
        var (stored, writing) = (new TaskCompletionSource(), 0);
        using var stop = new CancellationTokenSource();

        // On this thread of the pool, timers and workers run their checks before they return.
        var checks = await Task.Run(() =>
        {
            var all = Enumerable
                .Range(0, 500)
                .Select(_ =>
                    schedule.RunAsync(
                        "web",
                        check,
                        static _ => Task.FromResult(ProbeResult.Passing),
                        (_, _) =>
                        {
                            Interlocked.Increment(ref writing);
                            return stored.Task;
                        },
                        stop.Token
                    )
                )
                .ToList();
            _centre.Time.Advance(TimeSpan.FromSeconds(1));
            workers.RunAll();
            return all;
        });

        Assert.Equal(WorkClass.ServiceCheck.Concurrency, writing);
        stored.SetResult();
        await Wait.UntilAsync(
            () =>
            {
                workers.RunAll();
                return Volatile.Read(ref writing) == 500;
            },
            "all results are written"
        );
        await stop.CancelAsync();
        await Task.WhenAll(checks).WaitAsync(Wait.Bound);
    }

    [Fact]
    public async Task Other_work_does_not_wait_for_all_checks_that_fail_at_once()
    {
        const int Count = 500;
        var workers = new ManualWorkers();
        var admission = new AdmissionControl(_centre.Time, StoreException.Overloaded) { Workers = workers };
        var schedule = new CheckSchedule(admission, _centre.Time, static _ => { });
        var check = new CheckSpec(CheckKind.Tcp, "", "", 1000, 1000, 1, 1);
        var probed = 0;

        var (atOnce, inThreadPool) = await Task.Run(RunAsync);

        Assert.Equal((0, WorkClass.ServiceCheck.Concurrency), (atOnce, inThreadPool));

        async Task<(int, long)> RunAsync()
        {
            using var stop = new CancellationTokenSource();
            var checks = Enumerable
                .Range(0, Count)
                .Select(_ => schedule.RunAsync("web", check, Probe, static (_, _) => Task.CompletedTask, stop.Token))
                .ToList();
            _centre.Time.Advance(TimeSpan.FromMilliseconds(500));
            var seen = (probed, workers.Backlog);
            await stop.CancelAsync();
            await Task.WhenAll(checks).WaitAsync(Wait.Bound);
            return seen;
        }

        Task<ProbeResult> Probe(CancellationToken stop)
        {
            probed++;
            return Task.FromResult(ProbeResult.Critical("refused"));
        }
    }

    private static async Task<FairScheduler> TakeAllAsync(FairScheduler places)
    {
        for (var i = 0; i < WorkClass.ServiceList.Concurrency; i++)
        {
            await places.OccupyAsync("other", default);
        }

        return places;
    }

    private Task<InstancesSubscription> FollowAsync(string service, long known = 0) =>
        InstancesSubscription.StartAsync(
            _centre.Hub,
            _centre.Store.For(new(TestAdmission.Create())),
            RegistryCentre.Query(service),
            known,
            default
        );
}

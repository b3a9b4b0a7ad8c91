using Concord.Admission;
using Concord.Store;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Admission;

public sealed class FairSchedulerTests
{
    private static readonly WorkClass Work = WorkClass.ConfigRead with { Concurrency = 1 };

    private readonly FakeTimeProvider _time = new();
    private readonly ManualWorkers _workers = new();
    private readonly AdmissionControl _admission;
    private readonly FairScheduler _scheduler;

    public FairSchedulerTests()
    {
        _admission = new(_time, StoreException.Overloaded) { Workers = _workers };
        _scheduler = _admission.Scheduler(Work);
    }

    [Theory]
    [InlineData("aaaabbc", "abcabaa")]
    [InlineData("abcdXYZ", "XaYbZcd")]
    public async Task Clients_are_served_round_robin_and_urgent_ones_get_every_second_permit(string sent, string served)
    {
        var waiting = sent.ToDictionary(name =>
            _scheduler.AcquireAsync($"{name}", char.IsUpper(name), default).AsTask()
        );
        var order = "";

        while (_workers.RunNext())
        {
            var next = await Task.WhenAny(waiting.Keys);
            waiting.Remove(next, out var name);
            order += name;
            (await next).Dispose();
        }

        Assert.Equal(served, order);
    }

    [Fact]
    public void No_permit_is_held_in_the_queue_of_the_thread_pool()
    {
        var all = Enumerable.Range(0, 100).Select(_ => AcquireAsync("crowd")).ToList();
        Assert.Equal((0, 100, 1), (_scheduler.InUse, _scheduler.QueueLength, _workers.Backlog));

        _workers.RunNext();

        Assert.True(all[0].IsCompletedSuccessfully);
        Assert.Equal((1, 99, 0), (_scheduler.InUse, _scheduler.QueueLength, _workers.Backlog));
    }

    [Fact]
    public async Task A_cancelled_request_leaves_the_queue_at_once_and_gets_no_permit()
    {
        using var leaving = new CancellationTokenSource();
        var gone = _scheduler.AcquireAsync("a", leaving.Token).AsTask();

        await leaving.CancelAsync();

        Assert.Equal(0, _scheduler.QueueLength);
        _workers.RunNext();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => gone);
        Assert.Equal((0, 0), (_scheduler.InUse, _scheduler.Refusals));
    }

    [Fact]
    public async Task A_slow_queue_refuses_its_client_at_once_and_times_out_the_rest()
    {
        using var busy = _scheduler.TryAcquire("busy");
        var first = AcquireAsync("a");
        _time.Advance(Work.QueueTimeout!.Value / 2);

        Assert.IsType<StoreException>(AcquireAsync("a").Exception?.InnerException);
        var other = AcquireAsync("b");
        _time.Advance(Work.QueueTimeout.Value / 2);

        var refusal = await Assert.ThrowsAsync<StoreException>(() => first);
        Assert.Equal((StoreFailure.TooManyRequests, Work.BusyMessage), (refusal.Failure, refusal.Message));
        Assert.Equal((false, 1, 2), (other.IsCompleted, _scheduler.QueueLength, _scheduler.Refusals));
    }

    [Fact]
    public async Task Stalled_clients_leave_headroom_for_others()
    {
        var scheduler = _admission.Scheduler(WorkClass.TlsHandshake with { Concurrency = 8 });
        var all = "aaaaaabbbbc".Select(name => scheduler.AcquireAsync($"{name}", default).AsTask()).ToList();
        Assert.Equal("++++--++--+", string.Concat(all.Select(static one => one.IsCompleted ? '+' : '-')));

        // The first client in the queue still holds too many.
        (await all[6]).Dispose();

        await all[8];
        Assert.Equal((7, 3), (scheduler.InUse, scheduler.QueueLength));
    }

    [Fact]
    public void A_permit_is_released_only_once()
    {
        var permit = _scheduler.TryAcquire("a")!;
        permit.Dispose();
        using var next = _scheduler.TryAcquire("b");

        permit.Dispose();

        Assert.Null(_scheduler.TryAcquire("c"));
    }

    [Fact]
    public void Long_work_ends_only_while_it_holds_a_permit_that_another_client_waits_for()
    {
        var permit = _scheduler.TryAcquire("a")!;
        _time.Advance(2 * Work.WorkLimit!.Value);
        _ = AcquireAsync("a");
        permit.Deadline.Check();

        _ = AcquireAsync("b");
        Assert.Contains("took too long", Assert.Throws<StoreException>(permit.Deadline.Check).Message);

        permit.Dispose();
        _workers.RunNext();
        permit.Deadline.Check();
    }

    [Fact]
    public void A_heap_shortage_ends_the_work_that_was_running()
    {
        _admission.ReportHeapShortage();
        using var permit = _scheduler.TryAcquire("a")!;
        permit.Deadline.Check();

        _admission.ReportHeapShortage();

        Assert.Contains("nearly used up", Assert.Throws<StoreException>(permit.Deadline.Check).Message);
    }

    [Fact]
    public async Task A_step_holds_its_permit_until_the_caller_waits_again()
    {
        var step = StepAsync();

        await Task.Run(_workers.RunNext);

        Assert.Equal((1, 0), (await step, _scheduler.InUse));

        async Task<int> StepAsync()
        {
            await _scheduler.BeginStepAsync("a", isUrgent: false, default).ConfigureAwait(false);
            return _scheduler.InUse;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Cancellations_that_race_with_grants_lose_no_permit(bool isCpuBound)
    {
        var scheduler = TestAdmission.Create().Scheduler(new("test", 3, Fairness.Address) { IsCpuBound = isCpuBound });
        var running = 0;

        await Parallel.ForAsync(0, 5_000, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (i, _) =>
        {
            using var leaving = new CancellationTokenSource();
            var acquiring = scheduler.AcquireAsync($"{i % 5}", leaving.Token).AsTask();
            await (i % 3 == 0 ? leaving.CancelAsync() : Task.CompletedTask);
            await Task.WhenAny(acquiring);
            if (!acquiring.IsCanceled)
            {
                using var permit = await acquiring;
                Assert.InRange(Interlocked.Increment(ref running), 1, 3);
                await Task.Yield();
                Interlocked.Decrement(ref running);
            }
        });

        Assert.Equal((0, 0), (scheduler.InUse, scheduler.QueueLength));
    }

    [Fact]
    public void Large_work_gets_between_one_permit_and_two_for_each_processor()
    {
        Assert.Equal(Math.Min(64, 2 * Environment.ProcessorCount), ResourceLimits.Concurrency(1L << 40, 60 << 20));
        Assert.Equal(1, ResourceLimits.Concurrency(256 << 20, 60 << 20));
    }

    private Task<Permit> AcquireAsync(string client) => _scheduler.AcquireAsync(client, default).AsTask();
}

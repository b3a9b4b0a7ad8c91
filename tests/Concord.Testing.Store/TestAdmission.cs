using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Concord.Admission;
using Concord.Store;
using Concord.Tests.Client;

namespace Concord.Tests;

/// <summary>Creates schedulers, and plays the other clients that keep them busy.</summary>
public static class TestAdmission
{
    private static readonly ConditionalWeakTable<FairScheduler, ConcurrentQueue<Permit>> Occupied = [];

    /// <summary>Refuses like a server.</summary>
    public static AdmissionControl Create(TimeProvider? time = null) =>
        new(time ?? TimeProvider.System, StoreException.Overloaded);

    public static AdmissionControl With(WorkClass work, int permits)
    {
        var admission = Create();
        admission.Scheduler(work with { Concurrency = permits });
        return admission;
    }

    public static FairScheduler Scheduler(int permits) => Create().Scheduler(new("test", permits, Fairness.Address));

    /// <summary>A request whose lists and views are charged to a budget.</summary>
    public static RequestContext Request(MemoryBudget budget, string address) =>
        new(Create()) { Address = address, Memory = budget.Open(address) };

    /// <summary>Holds a permit until <see cref="Vacate"/>. It completes at once if one is free.</summary>
    public static async Task OccupyAsync(this FairScheduler scheduler, string client, CancellationToken cancellation)
    {
        var permit = scheduler.TryAcquire(client) ?? await scheduler.AcquireAsync(client, cancellation);
        Occupied.GetOrCreateValue(scheduler).Enqueue(permit);
    }

    /// <summary>Releases the oldest permit of <see cref="OccupyAsync"/>.</summary>
    public static void Vacate(this FairScheduler scheduler)
    {
        Assert.True(Occupied.GetOrCreateValue(scheduler).TryDequeue(out var permit), "The test holds no permit.");
        permit.Dispose();
    }

    /// <summary>Checks that a call waits while all permits are in use, and that it releases its own.</summary>
    public static async Task<T> AssertQueuesAsync<T>(this FairScheduler scheduler, Func<Task<T>> call)
    {
        for (var i = 0; i < scheduler.Class.Concurrency; i++)
        {
            await scheduler.OccupyAsync("others", default).WaitAsync(Wait.Bound);
        }

        var calling = call();
        await Wait.UntilAsync(() => calling.IsCompleted || scheduler.HasWaitingBesides("others"), "the call waits");
        Assert.False(calling.IsCompleted);

        scheduler.Vacate();
        var result = await calling.WaitAsync(Wait.Bound);
        await scheduler.OccupyAsync("others", default).WaitAsync(Wait.Bound);
        for (var i = 0; i < scheduler.Class.Concurrency; i++)
        {
            scheduler.Vacate();
        }

        return result;
    }
}

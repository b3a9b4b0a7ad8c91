using Concord.Admission;
using Concord.Registry.Model;
using Concord.Registry.Views;

namespace Concord.Registry;

/// <summary>
/// Chooses the work class of a list by the number of instances that it reads. These are all that it chooses from, so
/// even a short page can need tens of megabytes before its response is charged.
/// </summary>
public sealed class ListScheduler(AdmissionControl admission)
{
    /// <summary>A list from so many instances needs little memory, so it does not wait for longer ones.</summary>
    public const int FewInstances = 1_000;

    /// <summary>A list from so many instances takes no permit. It needs about a millisecond with all tags.</summary>
    public const int InstancesWithoutPermit = 32;

    public FairScheduler OfOneService => admission.Scheduler(WorkClass.ServiceList);

    public FairScheduler OfManyServices => admission.Scheduler(WorkClass.RegistryList);

    public FairScheduler OfFewInstances => admission.Scheduler(WorkClass.ShortWork);

    /// <summary>Runs work that reads the instances of a query.</summary>
    /// <param name="state">The state that the call has read. The work gets a newer one if it had to wait.</param>
    public ValueTask<T> RunAsync<T>(
        RegistryStore store,
        RegistryState state,
        InstanceQuery query,
        Func<RegistryState, T> work,
        CancellationToken cancellation
    ) =>
        SchedulerFor(state, query) is { } scheduler
            ? QueueAsync(scheduler, present => SchedulerFor(present, query), store, work, cancellation)
            : new(work(state));

    /// <summary>
    /// The same, but the work always takes a permit. This is for work that may read an earlier revision, because a
    /// service with few instances can have any number of removed ones and of versions. It is also for work that
    /// thousands of calls begin at the same moment.
    /// </summary>
    public ValueTask<T> RunQueuedAsync<T>(
        RegistryStore store,
        RegistryState state,
        InstanceQuery query,
        Func<RegistryState, T> work,
        CancellationToken cancellation
    ) =>
        QueueAsync(
            SchedulerFor(state, query) ?? OfFewInstances,
            present => SchedulerFor(present, query),
            store,
            work,
            cancellation
        );

    /// <summary>Runs work that reads instances of any services.</summary>
    public ValueTask<T> RunAsync<T>(
        RegistryStore store,
        Func<RegistryState, long> count,
        Func<RegistryState, T> work,
        CancellationToken cancellation
    )
    {
        var state = store.State();
        return Choose(state) is { } scheduler
            ? QueueAsync(scheduler, Choose, store, work, cancellation)
            : new(work(state));

        FairScheduler? Choose(RegistryState present) => SchedulerFor(count(present), isOneService: false);
    }

    private FairScheduler? SchedulerFor(RegistryState state, InstanceQuery query) =>
        SchedulerFor(state.CountListedFor(query), query.Service.Length > 0);

    private FairScheduler? SchedulerFor(long instances, bool isOneService) =>
        instances switch
        {
            <= InstancesWithoutPermit => null,
            <= FewInstances => OfFewInstances,
            _ => isOneService ? OfOneService : OfManyServices,
        };

    /// <param name="choose">It is asked again after the wait, because a short list may have become long.</param>
    private async ValueTask<T> QueueAsync<T>(
        FairScheduler scheduler,
        Func<RegistryState, FairScheduler?> choose,
        RegistryStore store,
        Func<RegistryState, T> work,
        CancellationToken cancellation
    )
    {
        while (true)
        {
            var entered = scheduler;
            using var permit = await entered.AcquireAsync(store.Context?.Address ?? "", cancellation);
            var state = store.State();
            scheduler = entered == OfFewInstances ? choose(state) ?? entered : entered;
            if (scheduler == entered)
            {
                return work(state);
            }
        }
    }
}

using Concord.Admission;
using Concord.Registry.Model;
using Concord.Registry.Views;

namespace Concord.Registry;

/// <summary>
/// Limits how many long lists are made at the same time. A list reads all instances that it chooses from, so even a
/// short page can need tens of megabytes until its answer is counted. The other calls wait, and addresses take turns.
/// </summary>
public sealed class RegistryPlaces
{
    /// <summary>A list from so many instances needs little memory, so it does not wait for longer ones.</summary>
    public const int FewInstances = 1_000;

    /// <summary>A list from so many instances takes no place. It needs about a millisecond with all tags.</summary>
    public const int InstancesWithoutPlace = 32;

    public static int Count { get; } = ResourceLimits.ConfigCalls(ProcessLimits.MemoryBytes);

    /// <summary>Callers of a large service must not wait for lists of the whole registry.</summary>
    public FairPlaces OfOneService { get; } = new(Count);

    public FairPlaces OfManyServices { get; } = new(Count);

    /// <summary>Thousands of short lists in the thread pool would delay all other calls for many seconds.</summary>
    public FairPlaces OfFewInstances { get; } = new(Environment.ProcessorCount);

    /// <summary>Runs work that reads the instances of a query.</summary>
    /// <param name="state">The state that the call has read. The work gets a newer one if it had to wait.</param>
    public ValueTask<T> RunAsync<T>(
        RegistryStore store,
        RegistryState state,
        InstanceQuery query,
        Func<RegistryState, T> work,
        CancellationToken cancellation
    ) =>
        PlacesFor(state, query) is { } places
            ? InPlaceAsync(places, present => PlacesFor(present, query), store, work, cancellation)
            : new(work(state));

    /// <summary>
    /// The same, but the work always takes a place. This is for work that may read an earlier revision, because a
    /// service with few instances can have any number of removed ones and of versions. It is also for work that
    /// thousands of calls begin at the same moment.
    /// </summary>
    public ValueTask<T> RunInPlaceAsync<T>(
        RegistryStore store,
        RegistryState state,
        InstanceQuery query,
        Func<RegistryState, T> work,
        CancellationToken cancellation
    ) =>
        InPlaceAsync(
            PlacesFor(state, query) ?? OfFewInstances,
            present => PlacesFor(present, query),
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
        return Choose(state) is { } places ? InPlaceAsync(places, Choose, store, work, cancellation) : new(work(state));

        FairPlaces? Choose(RegistryState present) => PlacesFor(count(present), isOneService: false);
    }

    private FairPlaces? PlacesFor(RegistryState state, InstanceQuery query) =>
        PlacesFor(state.CountListedFor(query), query.Service.Length > 0);

    private FairPlaces? PlacesFor(long instances, bool isOneService) =>
        instances switch
        {
            <= InstancesWithoutPlace => null,
            <= FewInstances => OfFewInstances,
            _ => isOneService ? OfOneService : OfManyServices,
        };

    /// <param name="choose">It is asked again after the wait, because a short list may have become long.</param>
    private async ValueTask<T> InPlaceAsync<T>(
        FairPlaces places,
        Func<RegistryState, FairPlaces?> choose,
        RegistryStore store,
        Func<RegistryState, T> work,
        CancellationToken cancellation
    )
    {
        while (true)
        {
            var entered = places;
            await entered.EnterToWorkAsync(store.Call?.Address ?? "", cancellation);
            try
            {
                var state = store.State();
                places = entered == OfFewInstances ? choose(state) ?? entered : entered;
                if (places == entered)
                {
                    return work(state);
                }
            }
            finally
            {
                entered.Leave();
            }
        }
    }
}

using Concord.Checks;
using Concord.Server.Registry.Model;
using Concord.Server.Registry.Views;
using Concord.Server.Settings;

namespace Concord.Server.Registry;

/// <summary>
/// Limits how many long lists are made at the same time. A list reads all instances that it chooses from, so even a
/// short page can need tens of megabytes until its answer is counted. The other calls wait, and addresses take turns.
/// </summary>
internal sealed class RegistryPlaces
{
    /// <summary>A list from so many instances needs little memory, so it takes no place.</summary>
    public const int FewInstances = 1_000;

    public static int Count { get; } = MemoryShare.ConfigCalls(ProcessLimits.MemoryBytes);

    /// <summary>Callers of a large service must not wait for lists of the whole registry.</summary>
    public FairPlaces OfOneService { get; } = new(Count);

    public FairPlaces OfManyServices { get; } = new(Count);

    /// <summary>Runs work that reads the instances of a query.</summary>
    /// <param name="state">The state that the call has read. The work gets a newer one if it had to wait.</param>
    public ValueTask<T> RunAsync<T>(
        RegistryStore store,
        RegistryState state,
        InstanceQuery query,
        Func<RegistryState, T> work,
        CancellationToken cancellation
    ) =>
        state.CountListedFor(query) <= FewInstances
            ? new(work(state))
            : InPlaceAsync(query.Service.Length > 0 ? OfOneService : OfManyServices, store, work, cancellation);

    /// <summary>Runs work that reads this number of instances, which may belong to any services.</summary>
    public ValueTask<T> RunAsync<T>(
        RegistryStore store,
        int instances,
        Func<RegistryState, T> work,
        CancellationToken cancellation
    ) => instances <= FewInstances ? new(work(store.State())) : InPlaceAsync(OfManyServices, store, work, cancellation);

    private static async ValueTask<T> InPlaceAsync<T>(
        FairPlaces places,
        RegistryStore store,
        Func<RegistryState, T> work,
        CancellationToken cancellation
    )
    {
        await places.EnterToWorkAsync(store.Call?.Address ?? "", cancellation);
        try
        {
            return work(store.State());
        }
        finally
        {
            places.Leave();
        }
    }
}

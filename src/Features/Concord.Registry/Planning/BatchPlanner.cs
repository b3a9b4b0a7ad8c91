using System.Text;
using Concord.Mvcc;
using Concord.Registry.Model;
using Concord.Registry.Views;

namespace Concord.Registry.Planning;

/// <summary>Registers some instances of a service and removes others. All ids are distinct.</summary>
/// <param name="Removed">An instance that has another generation by now stays.</param>
public sealed record InstanceBatch(
    string Service,
    IReadOnlyList<Registration> Registered,
    IReadOnlyList<(string Id, long Generation)> Removed
);

/// <summary>Plans a batch as one transaction, so that nobody sees a part of it.</summary>
internal static class BatchPlanner
{
    /// <summary>Null if there is nothing to change. All registered instances get the plan's generation.</summary>
    public static RegistryPlan? Plan(
        RegistryState state,
        InstanceBatch batch,
        LeaseId lease,
        long now,
        RegistryRoom? room
    )
    {
        var plans = batch.Registered.Select(one => RegistryPlanner.Register(state, one, 0, lease, now, room)).ToList();
        var added = plans.Count(static one => !one.IsAboutKnown);
        plans.AddRange(
            batch
                .Removed.Where(one => state.Instance(batch.Service, one.Id)?.Record.Generation == one.Generation)
                .Select(one => RegistryPlanner.Deregister(state, batch.Service, one.Id, one.Generation)!)
        );
        if (added > 0)
        {
            RegistryPlanner.RequirePlaces(state, batch.Service, added - (plans.Count - batch.Registered.Count));
        }

        // Each plan puts the key of a new environment, and a transaction cannot write a key twice.
        var writes = plans
            .SelectMany(static one => one.Transaction.Success)
            .DistinctBy(static one => one is PutOperation put ? Encoding.Latin1.GetString(put.Key.Span) : (object)one);
        return plans.Count == 0
            ? null
            : RegistryPlan.Of(
                [.. plans.SelectMany(static one => one.Transaction.Comparisons)],
                [.. writes],
                [.. plans.SelectMany(static one => one.Required)]
            ) with
            {
                Generation = plans[0].Generation,
                IsAboutKnown = added == 0,
                IsBulk = true,
            };
    }
}

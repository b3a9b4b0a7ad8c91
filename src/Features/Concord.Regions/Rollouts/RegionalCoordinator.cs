using Concord.Store;
using static Concord.Regions.Rollouts.RegionalRecords;

namespace Concord.Regions.Rollouts;

/// <summary>The work of the first region: it sends its record to the others, and collects their parts.</summary>
internal sealed class RegionalCoordinator(RegionDirectory regions, IStore store)
{
    public async Task StepAsync(string id, RegionalChange change, CancellationToken cancellation)
    {
        var stored = store.View.Raw(States + id);
        var rollout = Decode<RegionalRollout>(stored)!;
        var answers = await Task.WhenAll(
            rollout.Parts.Skip(1).Select(part => ExchangeAsync(rollout, change, part, cancellation))
        );
        var next = RegionalRules.Next(
            change.Scopes.Any(scope => scope.Successor(store.View) is not null)
                ? RegionalRules.Abort(rollout, "A release for all regions has replaced it.")
                : rollout,
            [store.View.Part(id)!, .. answers.Select(static one => one.Part)]
        );
        using var local = new LocalRegion(store);
        if (next != rollout)
        {
            await local.RunAsync(new([Same(States + id, stored)], [], [(States + id, Encode(next))]), cancellation);
        }
        else if (rollout.HasEnded && answers.All(static one => one.IsInformed))
        {
            await local.RunAsync(new([], [], []) { Delete = [Changes + id] }, cancellation);
        }
    }

    private async Task<(RegionPart Part, bool IsInformed)> ExchangeAsync(
        RegionalRollout rollout,
        RegionalChange change,
        RegionPart known,
        CancellationToken cancellation
    )
    {
        if (known.Stage == RegionStage.Waiting)
        {
            return (known, true);
        }

        var isSettled = known.Stage > RegionStage.Completed;
        if (regions.List.Find(known.Id) is null)
        {
            return (isSettled ? known : known with { Stage = RegionStage.Unknown, Detail = "It was removed." }, true);
        }

        var (record, part) = (States + rollout.Id, Parts + rollout.Id);
        try
        {
            var found = (await regions.RunAsync(known, new([], [record, part], []), cancellation)).Values;
            var report = Decode<RegionPart>(found[1]) ?? known;
            if (!RegionalRules.Replaces(rollout, Decode<RegionalRollout>(found[0])))
            {
                return (report, true);
            }

            // The abort must arrive even if the change is too large for the region.
            (string, byte[])[] first =
                found[0] is not null ? []
                : rollout.AbortReason is not null
                    ? [(part, Encode(known with { Stage = RegionStage.Skipped, Detail = "" }))]
                : [(part, Encode(known with { Detail = "" })), (Changes + rollout.Id, Encode(change))];
            var step = new RegionStep([Same(record, found[0])], [], [(record, Encode(rollout)), .. first])
            {
                Delete = rollout.HasEnded ? [Changes + rollout.Id] : [],
            };
            return (report, (await regions.RunAsync(known, step, cancellation)).Succeeded);
        }
        catch (RegionException error)
        {
            return (isSettled ? known : known with { Detail = error.Message }, false);
        }
    }
}

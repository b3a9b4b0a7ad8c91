using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Rollouts;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Regions.Rollouts;

/// <summary>
/// A region that has completed its part has a change that later regions have not proven yet. A release for all regions
/// carries whole documents, and would give it to them at once.
/// </summary>
public sealed class UnprovenChangePolicy : IChangePolicy
{
    public void Apply(ChangeContext context)
    {
        if (context.Request.IsForAllRegions)
        {
            RequireNone(context.Before, ScopesOf(context));
        }
    }

    internal static HashSet<Scope> ScopesOf(ChangeContext context) =>
        [.. context.Change.Paths.Select(static path => new Scope(path.Application, path.Environment))];

    internal static void RequireNone(ConfigState state, HashSet<Scope> scopes)
    {
        foreach (var id in state.Store.Ids(RegionalRecords.Changes))
        {
            if (
                state.Store.Record(id) is { HasEnded: false }
                && state.Store.Part(id) is { Stage: <= RegionStage.Completed, Release: var release }
                && AdoptedRollouts.Find(state, release) is { State: RolloutState.Completed } local
                && scopes.Overlaps(local.Scopes())
            )
            {
                throw new ConfigException(
                    new(
                        ConfigErrorCode.Conflict,
                        $"Rollout {release} of this environment has not ended in all of its regions.",
                        "targets",
                        $"Wait for it ('concord rollout status {release} --wait'), abort it, "
                            + "or publish only in this region."
                    )
                );
            }
        }
    }
}

using System.Collections.Concurrent;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Rollouts;
using Concord.Configuration.Storage;
using Concord.Configuration.Undo;
using Concord.Documents.Model;
using Concord.Store;
using static Concord.Regions.Rollouts.RegionalRecords;

namespace Concord.Regions.Rollouts;

/// <summary>Does the <see cref="RegionDuty"/> of this region. It needs no other region for that.</summary>
internal sealed class RegionalParticipant(IStore store, ConfigStore configs, ConfigReleases releases)
{
    /// <summary>Ids of rollouts. A start that waits is repeated often, which must not fill the audit log.</summary>
    private readonly ConcurrentDictionary<string, bool> _audited = new();

    /// <param name="retries">A release that was refused is tried again.</param>
    public async Task StepAsync(
        RegionalRollout rollout,
        RegionalChange change,
        bool retries,
        CancellationToken cancellation
    )
    {
        var key = Parts + rollout.Id;
        var stored = store.View.Raw(key);
        var own = Decode<RegionPart>(stored)!;
        var local = AdoptedRollouts.Find(configs.State(), own.Release);
        var duty = RegionalRules.DutyOf(rollout, own, local?.State);
        if (duty == RegionDuty.Abort)
        {
            await AdoptedRollouts.AbortAsync(configs, own.Release, rollout.AbortReason!, cancellation);
        }

        var isDue = retries || own.Detail.Length == 0;
        var next = duty switch
        {
            RegionDuty.Start when isDue => await StartAsync(rollout, change, own, cancellation),
            RegionDuty.Revert when isDue => await RevertAsync(rollout, change, own, local!, cancellation),
            RegionDuty.Skip => own with { Stage = RegionStage.Skipped, Detail = "" },
            RegionDuty.Report => own with { Stage = RegionalRules.StageOf(local?.State), Detail = Describe(local) },
            _ => null,
        };
        if (next is not null && next != own)
        {
            using var here = new LocalRegion(store);
            await here.RunAsync(new([Same(key, stored)], [], [(key, Encode(next))]), cancellation);
        }
    }

    private static string Describe(Rollout? local) =>
        local switch
        {
            null => "Its release was pruned.",
            { IsActive: true } => $"Step {local.Passed + 1} of {local.Plan.Steps.Count}. {local.Reason}".TrimEnd(),
            { State: RolloutState.Aborted } => local.Reason,
            _ => "",
        };

    /// <returns>The new part, or null if a release has stored it.</returns>
    private async Task<RegionPart?> StartAsync(
        RegionalRollout rollout,
        RegionalChange change,
        RegionPart own,
        CancellationToken cancellation
    )
    {
        if (change.Scopes.Any(scope => scope.IsBehind(store.View) || scope.Successor(store.View) is not null))
        {
            return own with { Detail = "It waits for a release for all regions. See 'concord status' there." };
        }

        try
        {
            if (!_audited.ContainsKey(rollout.Id))
            {
                await AdoptedRollouts.AuditAsync(configs, change.Plan, cancellation);
                _audited[rollout.Id] = true;
            }

            await AdoptedRollouts.StartAsync(
                releases.With(new PartPolicy(rollout, own, RegionStage.Running)),
                [.. change.Documents.Select(static one => one.ToChange())],
                new(change.Author, SharedReleases.From(rollout.Parts[0].Name, change.Message))
                {
                    OriginClearance = change.Clearance,
                },
                change.Plan,
                cancellation
            );
            _audited.TryRemove(rollout.Id, out _);
            return null;
        }
        catch (ConfigException error)
        {
            var stage =
                error.Error.Code == ConfigErrorCode.NothingToPublish ? RegionStage.Completed
                : AdoptedRollouts.IsTemporary(error) ? RegionStage.Starting
                : RegionStage.Refused;
            return own with { Stage = stage, Detail = error.Message };
        }
        catch (StoreException error)
        {
            // If the release was committed after all, it has changed the part, and this one is not written.
            return own with { Detail = error.Message };
        }
    }

    /// <inheritdoc cref="StartAsync"/>
    private async Task<RegionPart?> RevertAsync(
        RegionalRollout rollout,
        RegionalChange change,
        RegionPart own,
        Rollout local,
        CancellationToken cancellation
    )
    {
        var targets = local
            .Scopes()
            .Except(Replaced(configs.State(), change))
            .Select(static scope => ReleaseTarget.From(scope.Application, scope.Environment, "", [], null))
            .ToList();
        if (targets.Count == 0)
        {
            return own with { Stage = RegionStage.Reverted, Detail = "It has the release for all regions." };
        }

        var advice = change.Plan.Restarts ? " Restart its instances, because a revert restarts none." : "";
        try
        {
            await new ConfigUndo(releases.With(new PartPolicy(rollout, own, RegionStage.Reverted, advice))).ApplyAsync(
                new(targets) { Revert = own.Release },
                new("concord", $"Revert rollout {own.Release}, which is aborted in all regions"),
                cancellation
            );
            return null;
        }
        catch (ConfigException error)
        {
            return error.Error.Code switch
            {
                ConfigErrorCode.NothingToPublish => own with
                {
                    Stage = RegionStage.Reverted,
                    Detail = error.Message + advice,
                },
                ConfigErrorCode.ReleasePruned => own with { Stage = RegionStage.Unknown, Detail = error.Message },
                _ => own with
                {
                    Stage = RegionStage.Completed,
                    Detail =
                        $"The revert is refused: {error.Message} "
                        + $"See 'concord config revert {own.Release} -m REASON' there.",
                },
            };
        }
    }

    /// <summary>A later release for all regions stays whole, even if it has the same values as the change.</summary>
    private static IEnumerable<Scope> Replaced(ConfigState state, RegionalChange change) =>
        from scope in change.Scopes
        let here = scope.In(state)
        where
            scope.Successor(state.Store) is { } shared
            && RegionDriftPolicy.Holds(state, here.Application, here.Environment, shared)
        select here;

    /// <summary>Commits the part with its release, so that no leader makes that release a second time.</summary>
    private sealed class PartPolicy(RegionalRollout rollout, RegionPart own, RegionStage stage, string advice = "")
        : IChangePolicy
    {
        public void Apply(ChangeContext context)
        {
            if (Read<RegionPart>(Parts) != own || Read<RegionalRollout>(States)?.AbortReason != rollout.AbortReason)
            {
                throw new ConfigException(
                    new(ConfigErrorCode.Contention, "The rollout has changed.", "", "Try again.")
                );
            }

            var next =
                stage == RegionStage.Running
                    ? own with
                    {
                        Release = context.Number,
                        Detail = "",
                    }
                    : own with
                    {
                        Detail = $"Release {context.Number} has taken it back.{advice}",
                    };
            context.Write(PutPart(rollout.Id, next with { Stage = stage }));

            T? Read<T>(string prefix)
                where T : class => Decode<T>(context.Read(KnownValues.Bytes(prefix + rollout.Id))?.Value.ToArray());
        }
    }
}

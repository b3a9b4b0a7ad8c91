using Concord.Configuration.Releases;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;
using static Concord.Regions.Rollouts.RegionalRecords;

namespace Concord.Regions.Rollouts;

/// <summary>Stores the later regions with the rollout of the first one, so that no crash can separate them.</summary>
internal sealed class RegionalStartPolicy(string id, IReadOnlyList<RegionPart> parts) : IChangePolicy
{
    /// <summary>Each one asks its regions once a second.</summary>
    private const int OpenMax = 50;

    public void Apply(ChangeContext context)
    {
        var state = context.Before;
        if (
            context.Differences.FirstOrDefault(static one => SecretMask.IsIn(one.Old) || SecretMask.IsIn(one.New)) is
            { } secret
        )
        {
            throw RegionalRollouts.Invalid(
                $"'{ConfigNames.Shorten(secret.Key)}' of {secret.Path} is a secret, and secrets stay in their region.",
                "Publish it in each region, and choose the other keys with --key."
            );
        }

        if (state.Store.Ids(Changes).Count >= OpenMax)
        {
            throw RegionalRollouts.Invalid(
                $"{OpenMax} rollouts across regions are open, which is the limit.",
                "Wait for one, or abort it."
            );
        }

        var scopes = UnprovenChangePolicy.ScopesOf(context);
        UnprovenChangePolicy.RequireNone(state, scopes);
        var changed = scopes.Select(scope => ChangedScope.Of(state, scope)).ToList();
        if (changed.Find(scope => scope.IsBehind(state.Store)) is { } behind)
        {
            throw RegionalRollouts.Invalid(
                $"This region has not published the release of {behind.Shared} for all regions yet.",
                "Wait for it, because it would overwrite the change. 'concord status' says if it is refused."
            );
        }

        var change = Encode(
            new RegionalChange(
                context.Change.Actor.Author,
                context.Request.Message,
                context.Request.Rollout!,
                context.Clearance,
                changed,
                [.. context.Change.Documents.Select(ChangedDocument.Of)]
            )
        );
        if (change.Length > GlobalValues.BytesMax)
        {
            throw RegionalRollouts.Invalid(
                $"The documents before and after have {change.Length} bytes, and the limit is {GlobalValues.BytesMax}.",
                "Roll out fewer or smaller configurations at once."
            );
        }

        var own = parts[0] with { Stage = RegionStage.Running, Release = context.Number };
        context.Write(PutPart(id, own));
        context.Write(
            new PutOperation(KnownValues.Bytes(Changes + id), change),
            new PutOperation(
                KnownValues.Bytes(States + id),
                Encode(new RegionalRollout(id, 1, [own, .. parts.Skip(1)]))
            )
        );
        var names = parts.Select(static part => part.Name).ToList();
        context.Audit = context.Audit with { Detail = $"{context.Audit.Detail}; regions {string.Join(", ", names)}" };
        if (
            RegionDirectory.ListIn(state.Store).Regions.Select(static one => one.Name).Except(names).ToList()
            is [_, ..] others
        )
        {
            context.Warn($"These regions are not named, and keep their settings: {string.Join(", ", others)}.");
        }
    }
}

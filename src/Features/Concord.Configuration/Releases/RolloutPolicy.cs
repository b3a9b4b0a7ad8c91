using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// Starts the rollout that a request asks for, and refuses a change that shares a view with an active one. So both the
/// stable and the staged settings stay as they were validated, and an abort needs no validation.
/// </summary>
public sealed class RolloutPolicy : IChangePolicy
{
    public void Apply(ChangeContext context)
    {
        foreach (var warning in Warnings(context))
        {
            context.Warn(warning);
        }

        var state = context.Before;
        var active = state.ActiveRollouts();
        if (active.Count == 0 && context.Request.Rollout is null)
        {
            return;
        }

        var changed = context
            .Change.Paths.Select(static one => new Scope(one.Application, one.Environment))
            .ToHashSet();
        Scope[] sources = [.. changed.Union(context.Affected.SelectMany(scope => SourcesOf(context, scope)))];
        RequireNoRollout(state, sources);
        if (active.FirstOrDefault(release => changed.Overlaps(state.SourcesOf(release))) is > 0 and var reader)
        {
            throw Busy(reader);
        }

        if (context.Request.Rollout is { } plan)
        {
            Start(context, plan, sources);
        }
    }

    internal static void RequireNoRollout(ConfigState state, IEnumerable<Scope> scopes)
    {
        if (scopes.Select(state.StagedIn).FirstOrDefault(static staged => staged is not null) is { } staged)
        {
            throw Busy(staged.Release);
        }
    }

    /// <summary>Warns if a rollback brings back what has failed before.</summary>
    private static IEnumerable<string> Warnings(ChangeContext context) =>
        from release in context.Change.Documents.Select(static one => one.RestoredFrom).OfType<long>().Distinct()
        let failure = context.Before.FailureOf(release)
        where failure is not null
        select $"This restores settings of release {release}, which was {failure}.";

    private static void Start(ChangeContext context, RolloutPlan plan, Scope[] sources)
    {
        var change = context.Change;
        var rollout = new Rollout(
            context.Number,
            change.Documents.Max(static one => one.PreviousRelease),
            plan,
            [.. change.Paths.Select(static path => path.Text)],
            change.Actor.Author,
            context.Request.Message,
            context.Time.ToUnixTimeMilliseconds()
        )
        {
            IsRequired = context.RequiresRollout,
        };
        context.Write(RolloutRecords.Put(rollout), RolloutRecords.PutActive(rollout.Release, sources));
        context.Write(RolloutRecords.PutMarkers(rollout));
        context.Audit = context.Audit with { Action = "rollout.start", Detail = $"{context.Audit.Detail}; {plan}" };
    }

    private static IEnumerable<Scope> SourcesOf(ChangeContext context, Scope scope)
    {
        var key = new ViewKey(scope.Application, scope.Environment, [ConfigNames.DefaultName], Labels.Empty);
        return ViewLayers.Of(context.Before, key).Scopes.Concat(ViewLayers.Of(context.After, key).Scopes);
    }

    private static ConfigException Busy(long release) =>
        new(
            new ConfigError(
                ConfigErrorCode.Conflict,
                $"Release {release} is being rolled out to instances that this change reaches.",
                "targets",
                $"Wait for it ('concord rollout status {release} --wait'), "
                    + $"or take it back ('concord rollout abort {release}'). Drafts are kept."
            )
        );
}

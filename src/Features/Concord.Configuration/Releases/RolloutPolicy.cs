using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// Starts the rollout that a request asks for, and lets other releases pass the active ones
/// (<see cref="RolloutPass"/>). A view has one rollout at a time.
/// </summary>
public sealed class RolloutPolicy : IChangePolicy
{
    public void Apply(ChangeContext context)
    {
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
        var shared = sources
            .Select(scope => state.StagedIn(scope)?.Release)
            .OfType<long>()
            .Union(active.Where(release => changed.Overlaps(state.SourcesOf(release))))
            .ToList();
        if (shared is [var first, ..] && context.Request.Rollout is not null)
        {
            throw Busy(first);
        }

        foreach (var rollout in shared)
        {
            RolloutPass.Apply(context, rollout);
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

    /// <summary>The scopes that the views of an environment are made from, before or after a change.</summary>
    internal static IEnumerable<Scope> SourcesOf(ChangeContext context, Scope scope)
    {
        var key = new ViewKey(scope.Application, scope.Environment, [ConfigNames.DefaultName], Labels.Empty);
        return ViewLayers.Of(context.Before, key).Scopes.Concat(ViewLayers.Of(context.After, key).Scopes);
    }

    /// <param name="problem">Completes "Release 7 is being rolled out".</param>
    internal static ConfigException Busy(long release, string problem = " to instances that this change reaches") =>
        new(
            new ConfigError(
                ConfigErrorCode.Conflict,
                $"Release {release} is being rolled out{problem}.",
                "targets",
                $"Wait for it ('concord rollout status {release} --wait'), "
                    + $"or take it back ('concord rollout abort {release}'). Drafts are kept."
            ),
            new HeldByRolloutException(release)
        );
}

/// <summary>The cause of a refusal that an abort of the rollout would remove.</summary>
internal sealed class HeldByRolloutException(long release) : Exception($"Rollout {release} is active.")
{
    public long Release => release;
}

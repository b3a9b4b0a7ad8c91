using Concord.Configuration.Model;
using Concord.Configuration.Webhooks;
using Concord.Mvcc;

namespace Concord.Configuration.Rollouts;

/// <summary>A transition that people want to know of.</summary>
/// <param name="Verb">For the audit log.</param>
/// <param name="Type">For webhooks. Null if it is only logged.</param>
/// <param name="Text">Completes "Rollout 7 …".</param>
internal sealed record RolloutEvent(string Verb, string? Type, string Text)
{
    /// <summary>Null for mere progress within a step.</summary>
    public static RolloutEvent? Between(Rollout before, Rollout next) =>
        (before.State, next.State) switch
        {
            (_, RolloutState.Aborted) => new("abort", EventTypes.RolloutAborted, "is aborted"),
            (_, RolloutState.Completed) => new("complete", EventTypes.RolloutCompleted, Completion(next)),
            _ when next.Goodbyes - before.Goodbyes is > 0 and var count => new(
                "goodbye",
                null,
                $"begins its bake time again, because {Succession.Canaries(count)} said goodbye"
            ),
            _ when next.Replacements - before.Replacements is > 0 and var count => new(
                "replace",
                null,
                $"has replaced {Succession.Canaries(count)}, and begins its bake time again"
            ),
            (RolloutState.Running, RolloutState.Paused) => new(
                "pause",
                EventTypes.RolloutPaused,
                next.IsWaiting ? "waits for a person" : "is paused"
            ),
            (_, RolloutState.Paused) when before.IsWaiting && !next.IsWaiting => new(
                "pause",
                EventTypes.RolloutPaused,
                "is paused"
            ),
            (RolloutState.Paused, RolloutState.Running) => new("resume", EventTypes.RolloutResumed, "continues"),
            _ when next.Steps.Count > before.Steps.Count => new(
                "step",
                EventTypes.RolloutAdvanced,
                $"is at step {next.Steps.Count} of {next.Plan.Steps.Count}, "
                    + $"with {next.Steps[^1].Canaries} of {next.Steps[^1].Fleet} instances"
            ),
            _ => null,
        };

    public static string Completion(Rollout rollout) =>
        rollout.RestartsPending is > 0 and var count
            ? $"is completed, but {count} {(count == 1 ? "restart is" : "restarts are")} pending"
            : "is completed";

    public AuditEvent ToAudit(Rollout rollout, Actor actor) =>
        new($"rollout.{Verb}", TargetOf(rollout))
        {
            Detail = $"rollout {rollout.Release} {Text}",
            Reason = rollout.Reason,
            Author = actor.Author,
        };

    /// <summary>It leaves out the reason, which may quote an instance or the source of a gate.</summary>
    public ConfigEvent ToWebhooks(Rollout rollout, Actor actor, DateTimeOffset time)
    {
        var failed = rollout
            .Gates.Where(static gate => gate.Verdict == GateVerdict.Fail)
            .Select(static gate => $" The gate '{gate.Name}' has failed.");
        return new(Type!, time, actor.Author, [], $"{Text}.{string.Concat(failed)}")
        {
            Release = rollout.Release,
            Rollout = rollout.Release,
        };
    }

    public static string TargetOf(Rollout rollout) =>
        string.Join(", ", rollout.Scopes().Select(static scope => $"{scope.Application}/{scope.Environment}"));
}

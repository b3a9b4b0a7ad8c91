using Concord.Configuration.Webhooks;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>Commits the webhook deliveries of a release with it.</summary>
public sealed class NotificationPolicy : IChangePolicy
{
    public void Apply(ChangeContext context)
    {
        if (context.Request.DryRun || !Outbox.Webhooks(context.Before.Store).Any())
        {
            return;
        }

        var (type, what) =
            context.Request.Rollout is not null ? (EventTypes.RolloutStarted, "started as a rollout")
            : context.Change.Reverts > 0
                ? (EventTypes.ReleaseRolledBack, $"published as a revert of release {context.Change.Reverts}")
            : context.Change.Kind == ChangeKind.Rollback
                ? (EventTypes.ReleaseRolledBack, $"published as a rollback to release {context.Change.RollbackTo}")
            : (EventTypes.ReleasePublished, "published");
        Notify(context, type, what, context.Request.Message);
        if (context.Clearance is { Emergency: { Length: > 0 } reason })
        {
            Notify(context, EventTypes.ReleaseEmergency, "declared an emergency", reason);
        }
    }

    private static void Notify(ChangeContext context, string type, string what, string reason)
    {
        var author = context.Change.Actor.Author;
        var text = $"was {what} by {author}{(reason.Length > 0 ? $": {ConfigNames.Shorten(reason)}" : ".")}";
        ConfigEvent happened = new(type, context.Time, author, [], text)
        {
            Release = context.Number,
            Rollout = context.Request.Rollout is null ? null : context.Number,
            Review = context.Clearance is { Review: > 0 and var review } ? review : null,
        };
        context.Write(
            ReleaseEvents.Enqueue(
                context.Before,
                [.. context.Change.Paths],
                context.Request.IsKillSwitch ? happened : happened.With(context.Analysis.WithoutNames())
            )
        );
    }
}

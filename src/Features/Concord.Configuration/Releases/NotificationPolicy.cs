using Concord.Configuration.Approvals;
using Concord.Configuration.Webhooks;
using Concord.Documents.Model;
using Credit = Concord.Protocol.V1.Credit;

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
        var record = ReleaseEncoder.Record(context);
        var (writers, approvers) = Authorship.Of(context.Before, record, record.Items);
        var people = writers.Count + approvers.Count > 0 ? $" ({Credit.Of(author, writers, approvers)})" : "";
        var text = $"was {what} by {author}{people}{(reason.Length > 0 ? $": {ConfigNames.Shorten(reason)}" : ".")}";
        ConfigEvent happened = new(type, context.Time, author, [], text)
        {
            WrittenBy = writers.Count > 0 ? writers : null,
            ApprovedBy = approvers.Count > 0 ? approvers : null,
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

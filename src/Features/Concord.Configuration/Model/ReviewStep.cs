namespace Concord.Configuration.Model;

/// <summary>What can happen to a review.</summary>
/// <param name="Verb">Its name in requests and in the audit log.</param>
/// <param name="Done">Its name in the timeline and in events.</param>
public sealed record ReviewStep(string Verb, string Done, bool Closes = false)
{
    public static ReviewStep Request { get; } = new("request", "requested");

    public static ReviewStep Comment { get; } = new("comment", "commented");

    public static ReviewStep Approve { get; } = new("approve", "approved");

    public static ReviewStep Schedule { get; } = new("schedule", "scheduled");

    /// <summary>A person has cancelled the schedule, or the server could not keep it.</summary>
    public static ReviewStep Unschedule { get; } = new("unschedule", "unscheduled");

    public static ReviewStep Reject { get; } = new("reject", "rejected", Closes: true);

    public static ReviewStep Withdraw { get; } = new("withdraw", "withdrawn", Closes: true);

    public static ReviewStep Publish { get; } = new("publish", "published", Closes: true);

    public static IReadOnlyList<ReviewStep> All { get; } =
    [Request, Comment, Approve, Schedule, Unschedule, Reject, Withdraw, Publish];

    public string EventType => $"review.{Done}";
}

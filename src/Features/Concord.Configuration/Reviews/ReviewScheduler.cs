using Concord.Configuration.Approvals;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Store;

namespace Concord.Configuration.Reviews;

/// <summary>
/// Publishes scheduled reviews while this member leads. It has no state: the release closes the review in the same
/// transaction, so two leaders cannot both publish it.
/// </summary>
/// <param name="hasExpired">Whether a user is an access token whose time is over.</param>
public sealed partial class ReviewScheduler(
    IStore keys,
    ConfigStore store,
    Func<string, bool> hasExpired,
    TimeProvider time,
    ILogger<ConfigReleases> logger
) : BackgroundService
{
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    /// <summary>After an outage, a release must not come as a surprise hours later.</summary>
    private static readonly TimeSpan DelayMax = TimeSpan.FromMinutes(15);

    public ChangePipeline Pipeline { get; init; } = ChangePipeline.Default;

    internal async Task PublishDueAsync(CancellationToken stopping)
    {
        var due = ApprovalRecords
            .Scheduled(store.State())
            .Where(one => one.Schedule?.Time <= time.GetUtcNow())
            .OrderBy(static one => one.Schedule!.Time)
            .ToList();
        foreach (var review in due.TakeWhile(_ => keys.Status.Leads))
        {
            if (await TryPublishAsync(review.Number, review.Schedule!, stopping) is { } reason)
            {
                await Reviews(store)
                    .UnscheduleAsync(review.Number, review.Schedule!, $"It was not published. {reason}", stopping);
            }
        }
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        store.Follower(time, error => LogFailure(logger, error)).TickAsync(Tick, PublishDueAsync, stoppingToken);

    /// <summary>Returns why a person is needed, or null. A failure of the store is thrown, and tried again.</summary>
    private async Task<string?> TryPublishAsync(long number, ReviewSchedule schedule, CancellationToken stopping)
    {
        if (time.GetUtcNow() - schedule.Time > DelayMax)
        {
            return $"Its time was missed by more than {DelayMax.Minutes} minutes.";
        }

        if (ApprovalRecords.ScheduledAt(store.State(), number) <= keys.View.Audit.RestoredRevision)
        {
            return "The schedule comes from a backup, and may have been cancelled since.";
        }

        if (keys.View.Auth.IsEnabled && hasExpired(schedule.User))
        {
            return "The token that scheduled it has expired.";
        }

        using var request = new RequestContext(store.Admission)
        {
            Caller = schedule.User.Length > 0 ? new(schedule.User, keys.View.Auth.Revision) : null,
            Cancellation = stopping,
        };
        try
        {
            var action = new ReviewAction(schedule.Author, Plan: schedule.Plan, Strategy: schedule.Strategy)
            {
                Rollout = schedule.Rollout,
            };
            await Reviews(store.For(request)).PublishAsync(number, action, schedule, stopping);
            return null;
        }
        catch (ConfigException refused) when (refused.Error.Code != ConfigErrorCode.Contention)
        {
            // The message may quote settings, which a review must not store.
            return refused.Error switch
            {
                { Field: "plan" } => "The change is no longer the one that was scheduled.",
                { Code: ConfigErrorCode.ReviewRequired } => "Approvals were missing.",
                { Code: ConfigErrorCode.LocksOut } => "It would have locked services out, which a policy refuses.",
                { Confirm: [Protocol.V1.Harms.Rejected] } => "A running service would have rejected it.",
                { Code: ConfigErrorCode.Unconfirmed, Confirm: var words } =>
                    $"It would have done harm that nobody has confirmed: {string.Join(", ", words)}.",
                { Code: ConfigErrorCode.Frozen } => "Its time was in a freeze window.",
                {
                    Code: ConfigErrorCode.PermissionDenied
                        or ConfigErrorCode.Unauthenticated
                        or ConfigErrorCode.UnknownReview
                } => "The user who scheduled it may no longer publish it.",
                var error => $"It was refused ({error.Word}); a dry run shows why.",
            };
        }
    }

    private ConfigReviews Reviews(ConfigStore caller) =>
        new(caller, time, new(caller, time, logger) { Pipeline = Pipeline });

    [LoggerMessage(9802, LogLevel.Warning, "Scheduled reviews could not be published; trying again")]
    private static partial void LogFailure(ILogger logger, Exception error);
}

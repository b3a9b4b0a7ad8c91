using System.Text;
using System.Text.Json.Serialization;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Configuration.Webhooks;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Approvals;

/// <summary>
/// Policies and reviews in the store.
/// <code>
/// /concord/config/policies               all policies, so that one comparison notices any change
/// /concord/config/reviews/records/N      ReviewRecord
/// /concord/config/reviews/open/N         empty: an index for releases
/// /concord/config/reviews/scheduled/N    empty: an index for the scheduler
/// </code>
/// </summary>
internal static class ApprovalRecords
{
    private const string AllReviews = ConfigKeys.Prefix + "reviews/records/";
    private const string OpenIndex = ConfigKeys.Prefix + "reviews/open/";
    private const string ScheduledIndex = ConfigKeys.Prefix + "reviews/scheduled/";

    private static readonly byte[] PoliciesKey = Encoding.UTF8.GetBytes(ConfigKeys.Prefix + "policies");

    public static KeyRange Reviews { get; } = Under(AllReviews);

    public static IReadOnlyList<PublishPolicy> Policies(ConfigState state) =>
        state.Store.Get(PoliciesKey) is { } item
            ? VersionedRecord.Decode(item, ApprovalJson.Default.PolicyList).Policies
            : [];

    public static Comparison SamePolicies(ConfigState state) => Same(state, PoliciesKey);

    public static PutOperation Put(IReadOnlyList<PublishPolicy> policies) =>
        VersionedRecord.Put(PoliciesKey, new(policies), ApprovalJson.Default.PolicyList);

    public static ReviewRecord? Review(ConfigState state, long number)
    {
        state.Checkpoint();
        return state.Store.Get(Key(AllReviews, number)) is { } item
            ? VersionedRecord.Decode(item, ApprovalJson.Default.ReviewRecord)
            : null;
    }

    public static long LastNumber(ConfigState state) =>
        state.Newest(Reviews, 1).Select(ConfigKeys.NumberOf).FirstOrDefault();

    /// <summary>Oldest first.</summary>
    public static IEnumerable<ReviewRecord> Open(ConfigState state) =>
        state.OpenReviews.Decode(
            ConfigState
                .Read(state.Store, new(Under(OpenIndex)))
                .Items.Select(item => state.Store.Get(Key(AllReviews, ConfigKeys.NumberOf(item))))
                .OfType<KeyVersion>(),
            item =>
            {
                state.Checkpoint();
                return VersionedRecord.Decode(item, ApprovalJson.Default.ReviewRecord);
            }
        );

    public static IEnumerable<ReviewRecord> Scheduled(ConfigState state) => Indexed(state, ScheduledIndex);

    /// <summary>The revision at which somebody has set the schedule of a review. Null if it has none.</summary>
    public static long? ScheduledAt(ConfigState state, long number) =>
        state.Store.Get(Key(ScheduledIndex, number))?.ModRevision;

    public static IEnumerable<long> ScheduledNumbers(KeySpaceView view) =>
        ConfigState.Read(view, new(Under(ScheduledIndex))).Items.Select(ConfigKeys.NumberOf);

    /// <summary>Stores a review that has one new entry, and tells the webhooks.</summary>
    public static TransactionOperation Save(ConfigState state, ReviewRecord review, ChangeImpact? impact = null)
    {
        var key = Key(AllReviews, review.Number);
        var holder = $"review {review.Number}";
        Operation[] pin =
            review.RollbackTo == 0
                ? []
                :
                [
                    review.IsOpen
                        ? ReleasePins.Pin(review.RollbackTo, holder)
                        : ReleasePins.Unpin(review.RollbackTo, holder),
                ];
        Operation[] schedule =
            review.Schedule is null || review.Timeline[^1].Step == ReviewStep.Schedule.Done
                ? [Index(Key(ScheduledIndex, review.Number), review.Schedule is not null)]
                : [];
        return new(
            [Same(state, key), Unchanged.History(state)],
            [
                VersionedRecord.Put(key, review, ApprovalJson.Default.ReviewRecord),
                Index(Key(OpenIndex, review.Number), review.IsOpen),
                .. schedule,
                .. pin,
                .. Outbox.Enqueue(state.Store, EventOf(state, review).With(impact)),
            ],
            []
        );
    }

    private static ConfigEvent EventOf(ConfigState state, ReviewRecord review)
    {
        var (entry, targets) = (review.Timeline[^1], review.ReleaseTargets());
        return new(
            ReviewStep.All.First(step => step.Done == entry.Step).EventType,
            entry.Time,
            entry.Actor.Author,
            [
                .. targets
                    .SelectMany(one => Protection.Reach(state, new(one.Application, one.Environment), one.Name))
                    .Distinct(),
            ],
            $"Review {review.Number} of {ConfigNames.Shorten(string.Join(", ", targets))} was {entry.Step} "
                + $"by {entry.Actor.Author}: {ConfigNames.Shorten(review.Message)}"
        )
        {
            Review = review.Number,
            Release = review.Release,
        };
    }

    private static IEnumerable<ReviewRecord> Indexed(ConfigState state, string index) =>
        ConfigState
            .Read(state.Store, new(Under(index)))
            .Items.Select(item => Review(state, ConfigKeys.NumberOf(item)))
            .OfType<ReviewRecord>();

    private static Operation Index(byte[] key, bool isListed) =>
        isListed ? new PutOperation(key, default) : new DeleteOperation(KeyRange.Single(key));

    private static Comparison Same(ConfigState state, byte[] key) =>
        Unchanged.Key(key, state.Store.Get(key)?.ModRevision ?? 0);

    private static KeyRange Under(string prefix) => KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix));

    private static byte[] Key(string prefix, long number) => Encoding.UTF8.GetBytes($"{prefix}{number:D10}");
}

internal sealed record PolicyList(IReadOnlyList<PublishPolicy> Policies) : VersionedRecord;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(PolicyList))]
[JsonSerializable(typeof(ReviewRecord))]
internal sealed partial class ApprovalJson : JsonSerializerContext;

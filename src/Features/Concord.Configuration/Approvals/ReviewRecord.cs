using System.Text.Json.Serialization;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Approvals;

/// <summary>
/// A request to publish some drafts, or to roll back. It holds no settings: the change is planned again whenever it
/// is shown, approved or published.
/// </summary>
/// <param name="Salt">Keeps people from guessing hidden settings from a fingerprint. No API returns it.</param>
/// <param name="Timeline">It begins with the request.</param>
internal sealed record ReviewRecord(
    long Number,
    IReadOnlyList<ReviewTarget> Targets,
    long RollbackTo,
    string Message,
    byte[] Salt,
    IReadOnlyList<ReviewEntry> Timeline
) : VersionedRecord
{
    public ReviewSchedule? Schedule { get; init; }

    public long? Release { get; init; }

    /// <summary>
    /// The review has the keys that its number marks in the drafts (<see cref="DraftPart"/>). Otherwise it has the
    /// whole drafts of its targets, as release 0.3 stored it.
    /// </summary>
    public bool HasKeys { get; init; }

    /// <summary>
    /// Its fingerprints cover only the effects that an approval is about. Otherwise they cover each view that changes,
    /// as releases up to 0.5 stored them.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsNarrow { get; init; }

    /// <summary>The <see cref="Harm.Mark"/> of each harm that its request or a schedule has confirmed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Confirmed { get; init; }

    [JsonIgnore]
    public bool IsOpen => !ReviewStep.All.Any(step => step.Closes && step.Done == Timeline[^1].Step);

    public List<ReleaseTarget> ReleaseTargets() => [.. Targets.Select(static one => one.ToReleaseTarget())];

    public ReviewRecord With(ReviewStep step, Actor actor, DateTimeOffset time, string comment, string plan = "") =>
        this with
        {
            Timeline = [.. Timeline, new(step.Done, actor, time, comment, plan)],
            Schedule = step.Closes || step == ReviewStep.Unschedule ? null : Schedule,
        };
}

internal sealed record ReviewTarget(string Application, string Environment, string Selector, string? Name = null)
{
    public ReleaseTarget ToReleaseTarget() =>
        new(Application, Environment, Name, Labels.Parse(Selector, "targets"), null);
}

/// <param name="Plan">For a request or an approval: the fingerprint of the change at that time.</param>
internal sealed record ReviewEntry(string Step, Actor Actor, DateTimeOffset Time, string Comment, string Plan);

/// <param name="User">The release is made with the rights that this user has then.</param>
/// <param name="Author">The name that the request gave.</param>
internal sealed record ReviewSchedule(DateTimeOffset Time, string User, string Author, string Plan, string Strategy)
{
    public RolloutSettings? Rollout { get; init; }
}

using System.ComponentModel;
using System.Text.Json;
using Concord.Api.Native.Rest;
using Concord.Configuration.Delivery;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Api.Native.Configs.Rest;

internal sealed record AppliedBody(string Version, long Release);

internal sealed record RejectedBody(string Version, long Release, string? Reason = null);

[Description("How an instance reads its keys, in ':' form. It has never read the others.")]
internal sealed record UsageBody(
    IReadOnlyList<string>? Live = null,
    IReadOnlyList<string>? AtStart = null,
    [property: Description("It has asked for these, and nothing sets them.")] IReadOnlyList<string>? Missing = null,
    [property: Description("True if nothing is known about other keys.")] bool Partial = false
)
{
    public Protocol.V1.KeyUsage ToMessage() =>
        new()
        {
            Live = { JsonBody.NotNull(Live, "usage.live") },
            AtStart = { JsonBody.NotNull(AtStart, "usage.atStart") },
            Missing = { JsonBody.NotNull(Missing, "usage.missing") },
            Partial = Partial,
        };
}

[Description("The answer to a question. Without 'accepted', the instance cannot tell.")]
internal sealed record AnswerBody(string Id, bool? Accepted = null, string? Reason = null);

[Description("Would the instance accept these settings? They are not published, so it must not use them.")]
internal sealed record QuestionBody(
    string Id,
    JsonElement Settings,
    IReadOnlyList<string> Problems,
    IReadOnlyList<string> Secrets,
    IReadOnlyList<string>? Nulls = null,
    IReadOnlyDictionary<string, string>? Spellings = null
);

[Description("What an instance has done with its settings. Versions and releases come from events or answers.")]
internal sealed record ReportBody(
    [property: Description("The settings that it uses.")] AppliedBody? Applied = null,
    [property: Description("The newest settings, if it has rejected them.")] RejectedBody? Rejected = null,
    [property: Description("The keys that have other values than at the start of the process.")]
        IReadOnlyList<string>? Changed = null,
    UsageBody? Usage = null,
    [property: Description("Only in the poll after a question.")] AnswerBody? Answer = null
)
{
    /// <summary>Null if it says nothing.</summary>
    public InstanceReport? ToModel(TimeProvider time)
    {
        var (changed, usage) = (JsonBody.NotNull(Changed, "changed").ToList(), Usage?.ToMessage());
        List<string> restart = [.. changed.Intersect(usage?.AtStart ?? [], KeyText.Identity)];
        return Applied is null && Rejected is null
            ? null
            : new(
                Applied is null ? null : Of("applied", Applied.Version, Applied.Release, null),
                Rejected is null ? null : Of("rejected", Rejected.Version, Rejected.Release, Rejected.Reason ?? ""),
                new(changed, restart, KeyReport.Encode(usage), default)
            );

        ApplyReport Of(string field, string? version, long release, string? reason) =>
            version is { Length: > 0 and <= ConfigLimits.LabelCharacters } && release >= (reason is null ? 0 : 1)
                ? new(
                    version,
                    release,
                    reason is null,
                    reason?[..Math.Min(reason.Length, ConfigLimits.ReasonCharacters)] ?? "",
                    time.GetUtcNow().ToUnixTimeMilliseconds()
                )
                : throw SubscriberEndpoints.Invalid(
                    $"'{field}' does not name a version and a release.",
                    field,
                    "Copy 'version' and 'release' from the event or the answer."
                );
    }
}

internal sealed record PollBody(
    [property: Description("Pass it as 'from' in the next poll.")] string Id,
    string Version,
    long Release,
    long Revision,
    [property: Description("True while the release is being rolled out. Do not store it as last known good.")]
        bool? Staged = null,
    [property: Description("Absent if they have not changed, and beside a patch.")] JsonElement? Settings = null,
    [property: Description("With text values: the keys that are null.")] IReadOnlyList<string>? Nulls = null,
    [property: Description(
        "With typed values: the texts of booleans that are written otherwise, such as True, by key."
    )]
        IReadOnlyDictionary<string, string>? Spellings = null,
    IReadOnlyList<string>? Problems = null,
    [property: Description("If you reject these settings, pass it as 'retry' in your polls. Absent means 0.")]
        long? Retry = null,
    [property: Description("Only for a poll with 'validator'. Answer it in the next poll.")]
        QuestionBody? Question = null,
    [property: Description("With settings: the keys whose values contain a secret, in ':' form.")]
        IReadOnlyList<string>? Secrets = null,
    [property: Description("Instead of settings: a list of 'path' and 'value', each replacing a value of 'base'.")]
        JsonElement? Patch = null
);

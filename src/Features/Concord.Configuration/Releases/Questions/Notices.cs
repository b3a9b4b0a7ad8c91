using System.Text.Json.Serialization;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases.Questions;

/// <summary>What the members tell each other about questions. It has one of its two parts.</summary>
internal sealed record Notice(QuestionsNotice? Questions, AnswerNotice? Answer);

/// <summary>
/// It has the changed documents instead of the views. They are smaller, and have masks instead of secrets.
/// </summary>
/// <param name="Revision">The state of the store for which the change was planned.</param>
public sealed record QuestionsNotice(
    long Revision,
    bool IsPreview,
    IReadOnlyList<NoticeDocument> Documents,
    IReadOnlyList<NoticeQuestion> Questions
);

/// <param name="Content">Null if the change deletes the document.</param>
public sealed record NoticeDocument(
    string Path,
    ConfigFormat Format,
    string? Content,
    bool? KeepsReferences,
    bool IsReleased,
    bool HasOldRules
)
{
    public static NoticeDocument Of(DocumentChange change) =>
        change.After is { } after
            ? new(
                change.Path.Text,
                after.Format,
                after.Content,
                after.KeepsReferences,
                after.IsReleased,
                after.HasOldRules
            )
            : new(change.Path.Text, default, null, null, false, false);

    public PlannedChange ToChange() =>
        new(
            ConfigPath.Parse(Path),
            Content is null
                ? null
                : new(Format, Content)
                {
                    KeepsReferences = KeepsReferences,
                    IsReleased = IsReleased,
                    HasOldRules = HasOldRules,
                }
        );
}

public sealed record NoticeQuestion(string Id, Addressee To);

/// <summary>One instance with one view. The user keeps others from answering for it.</summary>
public sealed record Addressee(string User, string Instance, string View);

/// <param name="Accepted">Null if the instance cannot tell, or cannot be asked.</param>
/// <param name="Reason">As the instance has written it, so it may quote secrets.</param>
public sealed record AnswerNotice(string Id, bool? Accepted, string Reason);

[JsonSerializable(typeof(Notice))]
internal sealed partial class NoticeJson : JsonSerializerContext;

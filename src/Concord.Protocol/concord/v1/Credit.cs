namespace Concord.Protocol.V1;

/// <summary>Names the people of a change, in the same words for the command, the console and webhooks.</summary>
public static class Credit
{
    /// <summary>
    /// "by ann", or "written by dev, approved by ann". The publisher follows if that is a further person.
    /// </summary>
    /// <param name="writtenBy">Empty means the publisher.</param>
    public static string Of(string publisher, IReadOnlyList<string> writtenBy, IReadOnlyList<string> approvedBy)
    {
        if (writtenBy.Count == 0 && approvedBy.Count == 0)
        {
            return $"by {AuthorName.Shown(publisher)}";
        }

        var writers = writtenBy.Count > 0 ? writtenBy : [publisher];
        var isNamed = writers.Concat(approvedBy).Any(one => UserOf(one) == UserOf(publisher));
        return $"written by {AuthorName.Shown(writers)}"
            + (approvedBy.Count > 0 ? $", approved by {AuthorName.Shown(approvedBy)}" : "")
            + (isNamed ? "" : $", published by {AuthorName.Shown(publisher)}");
    }

    public static string Of(Release release) => Of(release.Author, release.WrittenBy, release.ApprovedBy);

    public static string Of(ExplainResponse.Types.Source source) =>
        Of(source.Author, source.WrittenBy, source.ApprovedBy);

    public static string Of(ChangeEntry entry) =>
        entry is { Kind: "review", WrittenBy.Count: > 0 }
            ? $"requested by {AuthorName.Shown(entry.WrittenBy)}, {entry.State} by {AuthorName.Shown(entry.Author)}"
            : Of(entry.Author, entry.WrittenBy, entry.ApprovedBy);

    /// <summary>The detail of an entry, unless it only repeats the approvers.</summary>
    public static string DetailBeside(ChangeEntry entry) =>
        entry is { Kind: not "rollout", IsEmergency: false, ApprovedBy.Count: > 0 } ? "" : entry.Detail;

    private static string UserOf(string author) => AuthorName.Split(author)?.User ?? author;
}

using System.Text.Json.Serialization;
using Concord.Configuration.Model;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Storage;

/// <summary>A release as it is stored, in JSON. Older releases lack newer fields.</summary>
public sealed record ReleaseRecord(
    long Number,
    string Author,
    long TimeUnixMs,
    string Message,
    long RollbackTo,
    IReadOnlyList<ReleaseItem> Items
)
{
    /// <summary>
    /// False if the release was stored without a check of the size of views. Its settings do not count towards
    /// <see cref="ConfigLimits.MergedKeys"/> and the other fixed limits of a view.
    /// </summary>
    public bool LimitsViews { get; init; }

    public Clearance? Clearance { get; init; }

    /// <summary>The release whose keys it has taken back; otherwise 0.</summary>
    public long Reverts { get; init; }

    /// <summary>The rollout that it has aborted; otherwise 0. A stored abort may lack it.</summary>
    public long Aborts { get; init; }

    /// <summary>The version of the files that it was applied from.</summary>
    public string? Commit { get; init; }

    /// <summary>
    /// See <see cref="RolloutRecords.StatusOf"/>. The history adds it, because a record never changes.
    /// </summary>
    [JsonIgnore]
    public string? Status { get; init; }

    [JsonIgnore]
    public bool HasRollout { get; init; }

    /// <summary>The history adds the writers of the items that the caller sees. Null if that is the author.</summary>
    [JsonIgnore]
    public IReadOnlyList<string>? WrittenBy { get; init; }

    /// <summary>In the history of an environment: where the release comes from, if it is not one of its own.</summary>
    [JsonIgnore]
    public string? Source { get; init; }

    [JsonIgnore]
    public bool IsUndo => RollbackTo > 0 || Reverts > 0 || Aborts > 0;

    public IEnumerable<ReleaseItem> ItemsIn(Scope scope)
    {
        var prefix = $"{scope.Application}/{scope.Environment}/";
        return Items.Where(item => item.Path.StartsWith(prefix, StringComparison.Ordinal));
    }
}

/// <param name="PreviousRelease">The release that the configuration was at before; 0 if it was new.</param>
public sealed record ReleaseItem(string Path, ConfigFormat Format, bool Removed, long PreviousRelease)
{
    /// <summary>
    /// The authors of its draft. Null if that was only the author of the release, or if the record lacks the field.
    /// </summary>
    public IReadOnlyList<string>? DraftedBy { get; init; }

    /// <summary>
    /// All keys that it has changed, so that a search for a key need not compare the documents. Null if they are many,
    /// or if the record lacks the field.
    /// </summary>
    public IReadOnlyList<string>? Keys { get; init; }

    [JsonIgnore]
    public ConfigPath ConfigPath => ConfigPath.Parse(Path);
}

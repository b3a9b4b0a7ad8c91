using System.Text.Json.Serialization;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Storage;

/// <summary>What a client says about the release that it wants to make.</summary>
/// <param name="DryRun">Plan the release, but do not write it.</param>
/// <param name="OwnOnly">Refuse a release with changes that others have drafted. A rollback has no drafts.</param>
/// <param name="IfPlan">
/// The mark of the plan that the client has seen. Any other plan is refused. If it is empty, any plan is accepted.
/// </param>
public sealed record ReleaseRequest(
    string Author,
    string Message,
    bool DryRun = false,
    bool OwnOnly = false,
    string IfPlan = ""
);

/// <summary>The author, the time and the reason of a release.</summary>
public sealed record ReleaseOrigin(string Author, long TimeUnixMs, string Message)
{
    public static ReleaseOrigin From(ReleaseRequest request, long timeUnixMs)
    {
        CheckLength(request.Author, ConfigLimits.AuthorCharacters, "author");
        CheckLength(request.Message, ConfigLimits.MessageCharacters, "message");
        return new(request.Author.Length == 0 ? "anonymous" : request.Author, timeUnixMs, request.Message);
    }

    public static void CheckLength(string text, int charactersMax, string field)
    {
        if (text.Length > charactersMax)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.TooLarge,
                    $"The {field} has {text.Length} characters; at most {charactersMax} are allowed.",
                    field,
                    "Shorten it."
                )
            );
        }
    }
}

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
    /// False in releases of older servers. These served views of any size, so their settings do not count towards
    /// <see cref="ConfigLimits.MergedKeys"/> and the other fixed limits of a view.
    /// </summary>
    public bool LimitsViews { get; init; }

    public static ReleaseRecord Of(
        long number,
        ReleaseOrigin origin,
        long rollbackTo,
        IReadOnlyList<ReleaseItem> items
    ) => new(number, origin.Author, origin.TimeUnixMs, origin.Message, rollbackTo, items) { LimitsViews = true };
}

/// <param name="PreviousRelease">The release that the configuration was at before; 0 if it was new.</param>
public sealed record ReleaseItem(string Path, ConfigFormat Format, bool Removed, long PreviousRelease)
{
    /// <summary>
    /// The authors of its draft. Null if that was only the author of the release, and in releases of older servers.
    /// </summary>
    public IReadOnlyList<string>? DraftedBy { get; init; }

    [JsonIgnore]
    public ConfigPath ConfigPath => ConfigPath.Parse(Path);
}

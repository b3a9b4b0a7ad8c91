using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Concord.Documents.Formats;

namespace Concord.Configuration.Storage;

/// <summary>The records in the store. They are JSON, so a person can read them with any key-value client.</summary>
public sealed record ConfigHead(long Release, ConfigFormat Format, bool Removed);

/// <param name="BaseRelease">The release that the draft started from; 0 if the configuration was not published.</param>
public sealed record DraftRecord(
    ConfigFormat Format,
    string? Content,
    bool Removes,
    string Author,
    long TimeUnixMs,
    long BaseRelease
)
{
    /// <summary>As <see cref="ConfigDocument.KeepsReferences"/>.</summary>
    public bool KeepsReferences { get; init; }

    /// <summary>It is an unedited text from before 0.6, which an undo or a clone brings back with its values.</summary>
    public bool HasOldRules { get; init; }

    /// <summary>The other people with changes in it; null if there are none.</summary>
    public IReadOnlyList<string>? Others { get; init; }

    /// <summary>The version of the files that it was applied from, or empty. Null after any other edit.</summary>
    public string? Commit { get; init; }

    /// <summary>Who has changed which keys. Null if all belong to all authors, and no review has any.</summary>
    public IReadOnlyList<DraftPart>? Parts { get; init; }

    /// <summary>The revision of the last edit, if only a review has written the record since. Otherwise 0.</summary>
    public long EditRevision { get; init; }

    [JsonIgnore]
    public IReadOnlyList<string> Authors => [Author, .. Others ?? []];

    [JsonIgnore]
    public ConfigDocument? Document =>
        Removes ? null : new(Format, Content ?? "") { KeepsReferences = KeepsReferences, HasOldRules = HasOldRules };

    public bool HasKeysOf(long review) => Parts?.Any(part => part.Review == review) is true;
}

/// <summary>The changes of a draft that have the same authors and the same review.</summary>
/// <param name="Authors">The most recent one first. There are several if they have edited the same list.</param>
public sealed record DraftPart(IReadOnlyList<string> Authors)
{
    /// <summary>See <see cref="Documents.Merging.ChangeUnits"/>. Null means all that no other part lists.</summary>
    public IReadOnlyList<string>? Units { get; init; }

    /// <summary>The review that was requested for them, or 0. It may have been withdrawn since.</summary>
    public long Review { get; init; }

    public bool IsRejected { get; init; }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault
)]
[JsonSerializable(typeof(ConfigHead))]
[JsonSerializable(typeof(DraftRecord))]
[JsonSerializable(typeof(ReleaseRecord))]
public sealed partial class RecordsJson : JsonSerializerContext;

public static class Records
{
    /// <summary>
    /// Characters of an author together with the user. Root can store longer ones by hand, and the time to compare
    /// authors grows with the square of their length.
    /// </summary>
    private const int AuthorMax = 1_000;

    /// <summary>Characters are not escaped for HTML, because the store is not a web page.</summary>
    private static readonly RecordsJson Json = new(
        new JsonSerializerOptions(RecordsJson.Default.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }
    );

    public static byte[] Encode(ConfigHead head) => JsonSerializer.SerializeToUtf8Bytes(head, Json.ConfigHead);

    public static byte[] Encode(DraftRecord draft) => JsonSerializer.SerializeToUtf8Bytes(draft, Json.DraftRecord);

    public static byte[] Encode(ReleaseRecord release) =>
        JsonSerializer.SerializeToUtf8Bytes(release, Json.ReleaseRecord);

    /// <summary>
    /// Null if it is not a valid record. Root can write anything there, and one bad record must not hide the others.
    /// </summary>
    public static ConfigHead? DecodeHead(ReadOnlySpan<byte> value) =>
        Read(value, Json.ConfigHead) is { } head && (head.Removed || Enum.IsDefined(head.Format)) ? head : null;

    /// <summary>
    /// An unreadable record becomes an empty text without an author, so that people can replace or discard it.
    /// </summary>
    public static DraftRecord DecodeDraft(ReadOnlySpan<byte> value) =>
        Read(value, Json.DraftRecord) is { Author: not null } draft
        && (draft.Removes || Enum.IsDefined(draft.Format))
        && draft.Others?.Contains(null!) != true
        && draft.Parts?.All(IsWellFormed) != false
            ? draft with
            {
                Author = Cut(draft.Author),
                Others = draft.Others?.Select(Cut).ToList(),
                Parts = draft
                    .Parts?.Select(static part => part with { Authors = [.. part.Authors.Select(Cut)] })
                    .ToList(),
            }
            : new(ConfigFormat.Text, "", false, "", 0, 0);

    public static ReleaseRecord DecodeRelease(ReadOnlySpan<byte> value) =>
        JsonSerializer.Deserialize(value, Json.ReleaseRecord)!;

    private static bool IsWellFormed(DraftPart? part) =>
        part is { Authors.Count: > 0 } && !part.Authors.Contains(null!) && part.Units?.Contains(null!) != true;

    private static string Cut(string author) =>
        author.Length <= AuthorMax
            ? author
            : author[..(char.IsLowSurrogate(author[AuthorMax]) ? AuthorMax - 1 : AuthorMax)];

    internal static T? Read<T>(ReadOnlySpan<byte> value, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(value, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Merging;

public enum KeyChangeKind : byte
{
    Added = 1,
    Changed = 2,
    Removed = 3,
}

/// <summary>
/// One key of one configuration, before and after, as its documents have it (references not filled in).
/// </summary>
public sealed record KeyDifference(ConfigPath Path, string Key, KeyChangeKind Kind, string? Old, string? New)
{
    /// <summary>
    /// The document has null or an empty object there. The text is empty then. If one of them becomes the other, the
    /// object has the text <c>{}</c> instead.
    /// </summary>
    public bool OldIsNull { get; init; }

    public bool NewIsNull { get; init; }

    /// <summary>See <see cref="ConfigValue.TypeIn"/>. Null if the key is added.</summary>
    public ScalarKind? OldType { get; init; }

    /// <summary>Null if the key is removed. The type may be all that changes.</summary>
    public ScalarKind? NewType { get; init; }

    /// <summary>
    /// What people see instead, if the elements of this key's list have moved. The list's first change has all rows.
    /// </summary>
    public ElementChanges? ByElement { get; init; }

    /// <summary>Only in the diff of a draft.</summary>
    public DraftedBy? Drafted { get; init; }

    /// <summary>What happens to the feature flag that the key belongs to. Only in answers for people.</summary>
    public FlagDifference? Flag { get; init; }

    /// <summary>The characters that it adds to an answer, including the field names and the path.</summary>
    public long Characters =>
        100L
        + (Path.AnswerBytes / sizeof(char))
        + Key.Length
        + (Old?.Length ?? 0)
        + (New?.Length ?? 0)
        + (Drafted?.Authors.Sum(static one => one.Length) ?? 0)
        + (Flag is null ? 0 : Flag.Name.Length + Flag.Before.Length + Flag.After.Length);
}

/// <summary>In words. One side is empty if the flag does not exist there.</summary>
public sealed record FlagDifference(string Name, string Before, string After);

/// <param name="Review">The review that keeps the change out of other releases, or 0.</param>
/// <param name="ReviewState">open, scheduled or rejected. Empty without a review.</param>
public sealed record DraftedBy(IReadOnlyList<string> Authors, long Review, string ReviewState);

/// <summary>
/// A value in a document. Null is not equal to an empty text, and a reference is not equal to a text that looks the
/// same. The default means that the key is not there.
/// </summary>
public readonly record struct Written(string? Text, bool IsNull, bool IsKept)
{
    /// <summary>See <see cref="ConfigValue.TypeIn"/>.</summary>
    public ScalarKind Type { get; init; }

    /// <summary>The kinds of the groups above the value. Null if they are not compared.</summary>
    public string? Shape { get; init; }

    /// <summary>YAML brings the value from another place, by an alias or <c>&lt;&lt;</c>.</summary>
    public bool IsInherited { get; init; }

    public static Written Of(ConfigValue value, bool keepsReferences)
    {
        var text = keepsReferences ? ReferenceText.Unescape(value.Text) : value.Text;
        return new(text, value.IsNull, text != value.Text);
    }
}

public static class KeyDiff
{
    private const string EmptyObject = "{}";

    /// <summary>The changed keys, in byte order. There are none if only comments, order or spacing differ.</summary>
    public static IEnumerable<KeyDifference> Of(ConfigPath path, ConfigDocument? before, ConfigDocument? after)
    {
        var old = Settings(path, before, ScalarKind.EmptyObject);
        var now = Settings(path, after, ScalarKind.EmptyObject);
        return ListDiff.Annotate(Between(path, old, now), old, now);
    }

    internal static List<KeyDifference> Between(
        ConfigPath path,
        Dictionary<string, Written> old,
        Dictionary<string, Written> now
    ) =>
        old
            .Keys.Union(now.Keys, KeyText.Identity)
            .Order(KeyText.ByteOrder)
            .Select(key => Compare(path, key, old, now))
            .OfType<KeyDifference>()
            .ToList();

    /// <param name="characters">The sum for the differences of one answer.</param>
    public static void CheckSize(long characters)
    {
        if (characters > ConfigLimits.DifferenceCharacters)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.TooLarge,
                    $"The differences have more than {ConfigLimits.DifferenceCharacters} characters.",
                    "targets",
                    "Name fewer targets, or single configurations."
                )
            );
        }
    }

    private static KeyDifference? Compare(
        ConfigPath path,
        string key,
        Dictionary<string, Written> old,
        Dictionary<string, Written> now
    )
    {
        var (was, has) = (old.TryGetValue(key, out var before), now.TryGetValue(key, out var after));
        if (before == after)
        {
            return null;
        }

        var kind =
            !was ? KeyChangeKind.Added
            : has ? KeyChangeKind.Changed
            : KeyChangeKind.Removed;
        return new(
            path,
            key,
            kind,
            IsObject(before) ? EmptyObject : before.Text,
            IsObject(after) ? EmptyObject : after.Text
        )
        {
            OldIsNull = before.IsNull && !IsObject(before),
            NewIsNull = after.IsNull && !IsObject(after),
            OldType = was ? before.Type : null,
            NewType = has ? after.Type : null,
        };

        // Null removes the keys of lower layers, and an empty object does not.
        bool IsObject(Written side) => before.IsNull && after.IsNull && side.Type == ScalarKind.EmptyObject;
    }

    /// <summary>The settings in a document, as written. There are none without a document.</summary>
    public static Dictionary<string, Written> Settings(ConfigPath path, ConfigDocument? document) =>
        Settings(path, document, ScalarKind.Null);

    /// <param name="emptyObject">The type that an empty object counts as.</param>
    private static Dictionary<string, Written> Settings(
        ConfigPath path,
        ConfigDocument? document,
        ScalarKind emptyObject
    )
    {
        if (document is null)
        {
            return [];
        }

        return path.IsImports
            ? Imports
                .Parse(document, path.Application)
                .Select(
                    static (import, index) =>
                        KeyValuePair.Create(
                            $"{ConfigNames.ImportsName}:{index}",
                            new Written(import.ToString(), false, false)
                        )
                )
                .ToDictionary(KeyText.Identity)
            : FlatSettings
                .Of(document.Parse(path.Name))
                .ToDictionary(
                    static setting => setting.Key,
                    setting =>
                        Written.Of(setting.Value, document.KeepsReferences is true) with
                        {
                            Type =
                                setting.Value.Kind == ScalarKind.EmptyObject
                                    ? emptyObject
                                    : setting.Value.TypeIn(document.Format),
                        },
                    KeyText.Identity
                );
    }
}

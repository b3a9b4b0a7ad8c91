using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace Concord.Client.Configs;

public enum ChangeKind
{
    Added,
    Changed,
    Removed,
}

/// <summary>The type of a value, as typed subscribers get it.</summary>
[SuppressMessage("Naming", "CA1720", Justification = "The members name types.")]
public enum SettingType
{
    String,
    Number,
    Boolean,
    Null,
    EmptyObject,
    EmptyList,
}

/// <summary>The change of one key. The old value is null if the key is added, the new one if it is removed.</summary>
public sealed record KeyChange(ConfigurationPath Path, string Key, ChangeKind Kind, string? OldValue, string? NewValue)
{
    /// <summary>True if the document had null there. The old value is then an empty text.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool OldIsNull { get; init; }

    /// <inheritdoc cref="OldIsNull"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NewIsNull { get; init; }

    /// <summary>Null if there is no such value. The type may be all that changes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SettingType? OldType { get; init; }

    /// <inheritdoc cref="OldType"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SettingType? NewType { get; init; }

    /// <summary>In the diff of drafts: who has changed the key.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Authors { get; init; }

    /// <summary>In the diff of drafts: the review that keeps the change out of other releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Review { get; init; }

    /// <summary><c>open</c>, <c>scheduled</c> or <c>rejected</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ReviewState { get; init; }

    /// <summary>
    /// What to show people instead, if the elements of this key's list have moved: only those that were added, removed
    /// or edited. The first change of the list has them all, and its other changes have none.
    /// </summary>
    [JsonIgnore]
    public IReadOnlyList<KeyChange>? ByElement { get; init; }
}

/// <summary>The difference of two states, key by key.</summary>
public sealed record ConfigurationDiff
{
    public required IReadOnlyList<KeyChange> Changes { get; init; }

    /// <summary>Configurations with the same values but another text: comments, order or spacing.</summary>
    public required IReadOnlyList<ConfigurationPath> TextOnly { get; init; }

    public bool IsEmpty => Changes.Count == 0 && TextOnly.Count == 0;
}

using System.Collections.Frozen;

namespace Concord.Client.Configs;

/// <summary>An edit that is not published yet.</summary>
public sealed record ConfigurationDraft
{
    public required ConfigurationPath Path { get; init; }

    /// <summary>The whole new document. Null if publishing the draft removes the configuration.</summary>
    public required ConfigurationDocument? Document { get; init; }

    public required string Author { get; init; }

    /// <summary>The time of the last edit, by the server's clock.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary>
    /// The release that the draft is based on; 0 if the configuration was not published at that time.
    /// </summary>
    public required long BaseRelease { get; init; }

    /// <summary>
    /// Notes for the writer after an edit, for instance why publishing the draft would be refused. Null if there are
    /// none.
    /// </summary>
    public IReadOnlyList<string>? Notes { get; init; }

    public bool Removes => Document is null;

    /// <summary>Other people with changes in the draft. Null if there are none.</summary>
    public IReadOnlyList<string>? Others { get; init; }

    /// <summary>
    /// Identifies the present state. Use it as the <see cref="DraftCondition.IfMatch"/> of the next write. Null in
    /// lists.
    /// </summary>
    public string? ETag { get; init; }
}

/// <summary>A configuration as a release published it.</summary>
public sealed record PublishedConfiguration(ConfigurationPath Path, ConfigurationDocument Document, long Release);

/// <summary>One configuration: what is published, and the draft if there is one.</summary>
public sealed record ConfigurationState(PublishedConfiguration? Published, ConfigurationDraft? Draft)
{
    /// <summary>
    /// Identifies the published document and the draft together. Use it as the <see cref="DraftCondition.IfMatch"/> of
    /// a write that is based on them.
    /// </summary>
    public string ETag { get; init; } = "";
}

/// <summary>The author of a draft, and the state of the configuration that the author has read.</summary>
public sealed record DraftCondition
{
    /// <summary>Overwrites the draft, even if others have changed it.</summary>
    public const string Anything = "*";

    public required string Author { get; init; }

    /// <summary>
    /// The <see cref="ConfigurationState.ETag"/> of the state that was read, the number of a release, or
    /// <see cref="Anything"/>. Changes that others have made since then are merged key by key. If a change collides
    /// with yours, the write is refused with the code <c>conflict</c>, and <see cref="ConcordServerException.Detail"/>
    /// has both sides. Null: unknown.
    /// </summary>
    public string? IfMatch { get; init; }
}

/// <summary>The keys that an edit of a draft sets and removes.</summary>
public sealed record DraftEdit
{
    /// <summary>Keys with their new text. Write ':' or '.' between the parts of a key.</summary>
    public IReadOnlyDictionary<string, string> Set { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// The types of keys in <see cref="Set"/>; null has an empty text there. The other keys get their types from the
    /// schema, or from the values that they replace or override.
    /// </summary>
    public IReadOnlyDictionary<string, SettingType> Types { get; init; } = FrozenDictionary<string, SettingType>.Empty;

    public IReadOnlyList<string> Remove { get; init; } = [];

    /// <summary>Keys or groups that become secret; '*' stands for any text. Their values in <see cref="Set"/> are
    /// literal, without references. Other keys keep their values.</summary>
    public IReadOnlyList<string> SecretKeys { get; init; } = [];

    /// <summary>Keys in <see cref="Set"/> that are no longer secret.</summary>
    public IReadOnlyList<string> PlainKeys { get; init; } = [];

    /// <summary>The format for a configuration that does not exist yet. Unspecified: properties, or JSON if a value
    /// has a type to keep.</summary>
    public DocumentFormat Format { get; init; }
}

using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Bulk;

/// <summary>A configuration that differs from its file.</summary>
internal sealed record FileChange(DocumentChange Change, bool IsSelected)
{
    public ConfigPath Path => Change.Path;

    public IReadOnlyList<Drift> Drift { get; init; } = [];

    /// <summary>The request overwrites the drift.</summary>
    public bool IsForced { get; init; }

    /// <summary>The running rollout that has another version of it; otherwise 0.</summary>
    public long Rollout { get; init; }

    /// <summary>See <see cref="DraftedSecrets"/>. A release leaves them as the change's rest, if it has one.</summary>
    public bool HasDraftedSecret { get; init; }

    /// <summary>Why the file cannot be used. Its content is then not shown, because it may have a secret.</summary>
    public ConfigError? Error { get; init; }

    public bool IsReady => IsSelected && Error is null && Rollout == 0 && (Drift.Count == 0 || IsForced);
}

/// <summary>A selected schema that differs from its file.</summary>
/// <param name="After">Null deletes it.</param>
internal sealed record SchemaChange(string Application, StoredSchema? Before, StoredSchema? After)
{
    public string Path => $"{Application}/{ApplicationFiles.SchemaFile}";

    public Drift? Drift { get; init; }

    public bool IsForced { get; init; }

    public ConfigError? Error { get; init; }

    public bool IsReady => Error is null && (Drift is null || IsForced);
}

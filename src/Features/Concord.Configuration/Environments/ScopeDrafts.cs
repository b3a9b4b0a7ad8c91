using System.Security.Cryptography;
using System.Text;
using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Environments;

public sealed record SkippedKey(ConfigPath Path, string Key, StayReason Reason);

/// <summary>The drafts that a promotion, a clone, a deletion or a restoration makes.</summary>
public sealed class ScopeDrafts
{
    private readonly List<DocumentChange> _documents = [];
    private long _characters;

    public List<ConfigPath> Paths { get; } = [];

    public List<KeyDifference> Changes { get; } = [];

    public List<SkippedKey> Skipped { get; } = [];

    public List<string> Notes { get; } = [];

    /// <summary>Only for a promotion: what publishing its drafts would do.</summary>
    public ChangeImpact? Impact { get; internal set; }

    /// <summary>The drafts, compared with what is published.</summary>
    internal IReadOnlyList<DocumentChange> Documents => _documents;

    /// <summary>Identifies the changes. The caller may see all of them, so a hash discloses nothing.</summary>
    public string Plan => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', Changes))));

    internal void Put(DraftBatch batch, ConfigPath path, ConfigDocument? before, ConfigDocument? after)
    {
        Paths.Add(path);
        var draft = batch.Put(path, after);
        var published = batch.State.Head(path)?.Release ?? 0;
        _documents.Add(new(path, published, batch.State.PublishedDocument(path), draft?.Record.Document ?? after));
        if (draft is null)
        {
            return;
        }

        foreach (var change in KeyDiff.Of(path, before, draft.Record.Document))
        {
            KeyDiff.CheckSize(_characters += change.Characters);
            Changes.Add(SecretDiffs.Masked(change));
        }

        if (draft.Record.Others is { } others)
        {
            Notes.Add($"The draft of {path} also has changes by {string.Join(", ", others)}.");
        }
    }
}

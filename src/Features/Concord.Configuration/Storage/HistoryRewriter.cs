using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <summary>
/// Replaces the text of all stored versions of a configuration, such as a value that has become a secret. It works in
/// batches from the oldest version on, and every version can be read after each batch. It checks no rights.
/// </summary>
public sealed class HistoryRewriter(ConfigStore store)
{
    /// <summary>With two of the largest documents beyond it, a batch still fits into one request.</summary>
    private const int WrittenBytesPerBatch = 256 << 10;

    /// <summary>Releases wait while a batch is planned.</summary>
    private const int ReadBytesPerBatch = 4 << 20;

    private const int VersionsPerBatch = 256;

    /// <param name="rewrite">Returns an equal document for no change. After a conflict it is called again.</param>
    /// <returns>The number of versions that were changed.</returns>
    public async Task<int> RewriteAsync(
        ConfigPath path,
        Func<ConfigDocument, ConfigDocument> rewrite,
        CancellationToken cancellation
    )
    {
        var progress = new Progress(0, 0, IsDone: false);
        while (!progress.IsDone)
        {
            (progress, _) = await store.UpdateAsync(
                UpdateOptions.Release(isDryRun: false),
                state => PlanBatch(state, path, rewrite, progress),
                cancellation
            );
        }

        return progress.Changed;
    }

    private static Update<Progress> PlanBatch(
        ConfigState state,
        ConfigPath path,
        Func<ConfigDocument, ConfigDocument> rewrite,
        Progress start
    )
    {
        var live = state.Head(path) is { Removed: false } head ? state.Origin(path, head.Release) : 0;
        var writes = new List<PutOperation>();
        var (progress, read, count) = (start with { IsDone = true }, 0L, 0);
        Text? older = null;

        // The last text of the previous batch is read again, because it may be a delta from the first one of this.
        var texts = state
            .Items(ConfigKeys.ContentsBetween(path, start.Release, long.MaxValue))
            .Where(static item => ReleaseContent.HoldsText(item.ValueSpan));
        foreach (var item in texts)
        {
            if (
                ++count > VersionsPerBatch
                || read > ReadBytesPerBatch
                || writes.Sum(static put => put.Key.Length + put.Value.Length) > WrittenBytesPerBatch
            )
            {
                progress = progress with { IsDone = false };
                break;
            }

            var release = ConfigKeys.NumberOf(item);
            var before = state.Document(path, release)!;
            var after = release > start.Release ? rewrite(before) with { HasOldRules = before.HasOldRules } : before;
            var text = new Text(item, new ReleaseContent.Written(after).Encode(), after != before);
            Store(older, text);
            if (text.IsChanged && release == live)
            {
                // The new revision of the head refreshes the subscribers.
                writes.Add(new(ConfigKeys.Head(path), state.Store.Get(ConfigKeys.Head(path).Span)!.Value));
            }

            (older, read) = (text, read + text.Bytes.Length);
            progress = new(release, progress.Changed + (text.IsChanged ? 1 : 0), IsDone: true);
        }

        Store(older, next: null);
        return new(progress, writes.Count == 0 ? null : HistoryEdit.Transaction(state, writes), []);

        void Store(Text? text, Text? next)
        {
            if (text is null)
            {
                return;
            }

            if (ReleaseContent.Delta.Read(text.Item.ValueSpan) is { } delta && next is not null)
            {
                if (text.IsChanged || next.IsChanged)
                {
                    var packed = StoredTexts.Pack(text.Bytes, delta.Base, next.Bytes, delta.ChangedKeys);
                    writes.Add(new(text.Item.Key, packed ?? text.Bytes));
                }
            }
            else if (text.IsChanged)
            {
                writes.Add(new(text.Item.Key, text.Bytes));
            }
        }
    }

    /// <param name="Release">The versions up to this one are rewritten.</param>
    private sealed record Progress(long Release, int Changed, bool IsDone);

    private sealed record Text(KeyVersion Item, byte[] Bytes, bool IsChanged);
}

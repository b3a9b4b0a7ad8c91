using Concord.Configuration.Drafts;
using Concord.Configuration.Encryption;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;

namespace Concord.Configuration.Secrets;

/// <summary>
/// Encrypts the earlier values of keys that have become secret: first the ciphertexts are stored, then the documents
/// get their masks, then the request is deleted. After a crash it begins again.
/// </summary>
internal static class HistoryProtection
{
    /// <param name="request">A key of <see cref="SecretRecords.AllUnprotected"/> in <paramref name="state"/>.</param>
    /// <exception cref="ConfigException">A version cannot be rewritten. The others are protected.</exception>
    public static async Task RunAsync(
        ConfigStore store,
        ConfigState state,
        KeyVersion request,
        CancellationToken cancellation
    )
    {
        var path = SecretRecords.PathOfUnprotected(request);
        var (head, versions) = (state.Head(path), state.Versions(path).ToList());
        if (state.StagedPaths().Contains(path))
        {
            // The release is being rolled out. Instances that lack the right must keep the one before.
            return;
        }

        var published = head is null ? null : state.Document(head);
        var keys = SecretRecords
            .Decode(request, SecretsJson.Default.StringArray)!
            .Select(SecretSealer.WithoutIndexes)
            .ToHashSet(KeyText.Identity);

        // Only a release may make these secret, because instances then need another right.
        var plain = SecretSealer.PlainKeys(path, published).ToHashSet(KeyText.Identity);

        var sealer = new SecretSealer(path);
        sealer.Reuse(state, SecretSealer.SecretsOf(path, published).Where(one => IsSecret(one.Key)));
        ConfigException? failure = null;
        var documents = versions.Select(release => state.Document(path, release));
        var changed = documents.OfType<ConfigDocument>().Count(document => Seal(document) != document);
        var stored = sealer.Added.Keys.ToHashSet();
        var isRequested = Unchanged.Key(request.Key, request.ModRevision);
        using var values = new SecretValues(state);
        var needed = failure is null || changed > 0 ? sealer.Added.ToList() : [];
        foreach (var batch in KeyRotation.Batches(needed, static one => KeyText.Bytes(one.Value)))
        {
            var put = values.Put(path, batch);
            if (
                await store.TryWriteAsync(
                    put with
                    {
                        Comparisons = [isRequested, .. put.Comparisons],
                    },
                    [],
                    cancellation
                )
                is null
            )
            {
                return;
            }
        }

        if (changed > 0)
        {
            await store.UpdateAsync(UpdateOptions.Draft(path), RewriteDraft, cancellation);
            await new HistoryRewriter(store).RewriteAsync(path, SealWithStored, cancellation);
        }

        await store.TryWriteAsync(
            failure is null
                ? new([isRequested], [new DeleteOperation(KeyRange.Single(request.Key))], [])
                : throw failure,
            [],
            cancellation
        );

        bool IsSecret(string key) => keys.Contains(SecretSealer.WithoutIndexes(key)) && !plain.Contains(key);

        ConfigDocument Seal(ConfigDocument document)
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                return sealer.Seal(document, IsSecret);
            }
            catch (ConfigException e)
            {
                // A parser's message may quote the document, and this one goes to the log.
                failure = new(e.Error with { Message = $"A version of {path} cannot be rewritten ({e.Error.Word})." });
                return document;
            }
        }

        // A text that was written meanwhile may have a value that is not stored. Its writer has made it plain.
        ConfigDocument SealWithStored(ConfigDocument document) =>
            Seal(document) is var masked
            && SecretMask.AllIn(masked.Content).Where(sealer.Added.ContainsKey).All(stored.Contains)
                ? masked
                : document;

        // A draft from an earlier release would otherwise bring the clear text back as its own change.
        Update<bool> RewriteDraft(ConfigState now) =>
            now.Draft(path) is { Record.Document: { } drafted } draft && draft.Record.BaseRelease < head?.Release
                ? new(
                    true,
                    new(
                        [Unchanged.Key(ConfigKeys.Draft(path), draft.Revision)],
                        [
                            new PutOperation(
                                ConfigKeys.Draft(path),
                                Records.Encode(draft.Record with { Content = SealWithStored(drafted).Content })
                            ),
                        ],
                        []
                    ),
                    []
                )
                : new(false, null, []);
    }
}

using Concord.Configuration.Encryption;
using Concord.Configuration.Storage;
using Concord.Configuration.Webhooks;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;

namespace Concord.Configuration.Secrets;

/// <summary>
/// Plans the remaining steps of a rotation from one state of the store. Each step compares what it relies on, and all
/// values can be read after each. So any member can continue after a crash, and a former leader does no harm.
/// </summary>
internal static class KeyRotation
{
    /// <summary>With the largest secret beyond it, a batch still fits into one request.</summary>
    private const int BatchBytes = 128 << 10;

    /// <summary>Each repeats the path of its configuration.</summary>
    private const int BatchValues = 128;

    /// <summary>Ask again with a new state until there are no steps.</summary>
    public static IEnumerable<TransactionOperation> Steps(ConfigState state, IEnumerable<ulong> members)
    {
        switch (DataKeys.Of(state.Store))
        {
            case { Pending: { } pending } keys:
                return members.All(member => ReportOf(state.Store, member) == new KeyReport(pending.Id, null))
                    ? [Replace(keys.Activate(pending))]
                    : [];
            case { Retiring.Count: > 0 } keys:
                return state
                    .Items(SecretRecords.AllValues)
                    .Where(value => SecretRecords.KeyIdOf(value) != keys.Active.Id)
                    .GroupBy(static value => SecretRecords.NameOf(value).Path)
                    .SelectMany(stale => Rewrite(state, stale.Key, stale))
                    .Concat(WebhookSecrets.Rewrite(state, keys.Active.Id))
                    .DefaultIfEmpty(Replace(keys with { Retiring = [] }));
            default:
                return [];
        }

        TransactionOperation Replace(DataKeys keys) =>
            new([Unchanged.In(state.Store, SecretRecords.Keys)], [keys.Put()], []);
    }

    public static KeyReport? ReportOf(KeySpaceView view, ulong member) =>
        SecretRecords.Decode(view.Get(SecretRecords.Report(member)), SecretsJson.Default.KeyReport);

    public static IEnumerable<List<T>> Batches<T>(IEnumerable<T> items, Func<T, int> bytesOf)
    {
        var (batch, bytes) = (new List<T>(), 0);
        foreach (var item in items)
        {
            batch.Add(item);
            if ((bytes += bytesOf(item)) >= BatchBytes || batch.Count == BatchValues)
            {
                yield return batch;
                (batch, bytes) = ([], 0);
            }
        }

        if (batch.Count > 0)
        {
            yield return batch;
        }
    }

    /// <summary>Encrypts values again. Those of discarded drafts and pruned releases are deleted instead.</summary>
    private static IEnumerable<TransactionOperation> Rewrite(
        ConfigState state,
        ConfigPath path,
        IEnumerable<KeyVersion> stale
    )
    {
        // The values for a history are stored before its documents name them.
        var keepsAll = state.Store.Get(SecretRecords.Unprotected(path)) is not null;
        var used = state
            .Versions(path)
            .Select(release => state.Document(path, release)?.Content)
            .Append(state.Draft(path)?.Record.Content)
            .SelectMany(static text => SecretMask.AllIn(text ?? ""))
            .ToHashSet();
        var byUse = stale.ToLookup(value => keepsAll || used.Contains(SecretRecords.NameOf(value).Mask));
        Comparison[] stillUnused =
        [
            Unchanged.In(state.Store, ConfigKeys.Draft(path)),
            Unchanged.Range(ConfigKeys.ContentsBetween(path, 0, long.MaxValue), state),
        ];
        foreach (var batch in byUse[false].Chunk(BatchValues))
        {
            yield return new(
                stillUnused,
                [.. batch.Select(static one => new DeleteOperation(KeyRange.Single(one.Key)))],
                []
            );
        }

        using var values = new SecretValues(state);
        foreach (var batch in Batches(byUse[true], SecretRecords.PlainBytesOf))
        {
            yield return values.Put(
                path,
                batch.ToDictionary(static one => SecretRecords.NameOf(one).Mask, values.Open)
            );
        }
    }
}

using System.Text;
using Concord.Admission;
using Concord.Api.Errors;
using Concord.Documents.Formats;
using Concord.Http;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.Api.Compatible.Consul;

/// <summary>Serves the keys of the store under their own names, except those that Concord itself uses.</summary>
internal sealed class ConsulKeys(IStore store, SharedAnswers answers, IHostApplicationLifetime lifetime)
{
    /// <summary>The objects and the JSON of an entry, without its key and value.</summary>
    private const long EntryBytes = 256;

    private const int ShortRangeKeys = 10_000;
    private const long ShortRangeBytes = 1 << 20;

    private static readonly byte[] Settings = Encoding.UTF8.GetBytes(ConsulSettings.Root);

    /// <param name="migrated">Reads further entries, which hide the store's. Their releases are in the range.</param>
    public async Task ReadAsync(KeyRead read, Func<Task<IReadOnlyList<KeyBody>>>? migrated = null)
    {
        var (query, request) = (read.Query, read.Query.Http.Context());
        var key = Encoding.UTF8.GetBytes(read.Key);
        var range =
            read.IsPrefix ? (key.Length == 0 ? KeyRange.All : KeyRange.Prefix(key))
            : key.Length > 0 ? KeyRange.Single(key)
            : throw AdapterErrors.Invalid("Missing key name.", "key", "Name a key, or add ?recurse.");
        if (!query.Flag("stale") || query.Index > store.View.Revision)
        {
            await store.ReadAsync(request.Cancellation);
        }

        if (query.Index > 0 && (migrated is null || await migrated() is []))
        {
            RightsIn(store.View, range, request);
        }

        var isUnchanged =
            CurrentUntil(store.View, range, query.Index) is > 0 and var revision
            && !await WaitForChangeAsync(range, revision, query.Wait, request.Cancellation);

        // The index must not be newer than the migrated entries, or the client would miss a release.
        var known = store.View.Revision;
        var named = migrated is null ? [] : await migrated();
        var isShort = store.View.HasAtMost(range, ShortRangeKeys, ShortRangeBytes);
        (long Index, byte[]? Body) answer;
        using (await request.AcquireAsync(isShort ? WorkClass.ShortRange : WorkClass.LongRange))
        {
            answer = named.Count > 0 ? Merged(store.View) : Answer(store.View);
        }

        await read.RespondAsync(answer.Index, answer.Body);

        (long, byte[]?) Merged(KeySpaceView view)
        {
            view.Auth.Identify(request.Caller, out var rights);
            var entries = named
                .UnionBy(rights is null ? [] : Entries(view, range, rights), static one => one.Key)
                .OrderBy(static one => one.Key, KeyText.ByteOrder);
            return (isUnchanged ? query.Index : known, read.Encode([.. request.Retain(entries, BytesOf)]));
        }

        (long, byte[]?) Answer(KeySpaceView view)
        {
            var rights = RightsIn(view, range, request);
            var body = isShort
                ? answers.Get(
                    (read.Question, rights),
                    view.Revision,
                    () => read.Encode([.. Entries(view, range, rights)]),
                    static body => body?.Length ?? 0
                )
                : read.Encode([.. request.Retain(Entries(view, range, rights), BytesOf)]);
            return (ExistingKey(view, range)?.ModRevision ?? (isUnchanged ? query.Index : view.Revision), body);
        }
    }

    /// <summary>The revision up to which the client's answer is known to be current. 0 if it needs a new one.</summary>
    private static long CurrentUntil(KeySpaceView view, KeyRange range, long index)
    {
        // Only the history shows deletions. A key that exists needs none, so a compaction does not end its queries.
        return index > view.Revision ? 0
            : ExistingKey(view, range) is not { } key ? index
            : key.ModRevision <= index ? view.Revision
            : 0;
    }

    private static KeyVersion? ExistingKey(KeySpaceView view, KeyRange range) =>
        range.IsSingle ? view.Get(range.Start.Span) : null;

    private static AccessRights RightsIn(KeySpaceView view, KeyRange range, RequestContext request)
    {
        var error = view.Auth.Identify(request.Caller, out var rights);
        return rights?.AllowsSome(Access.Read, range) == true
            ? rights
            : throw new AdapterException(
                ApiError.Of(error == StoreError.None ? AuthRefusal.PermissionDenied : AuthRefusals.Of(error))
            );
    }

    /// <summary>As in Consul, a list leaves out the keys that the caller may not read.</summary>
    private static IEnumerable<KeyBody> Entries(KeySpaceView view, KeyRange range, AccessRights rights)
    {
        view.Range(new(range), out var found);
        return found!
            .Items.Where(one =>
                !AuthNames.Reserved.Contains(one.KeySpan)
                && !one.KeySpan.StartsWith(Settings)
                && rights.Allows(Access.Read, KeyRange.Single(one.Key))
            )
            .Select(static one => new KeyBody(
                Encoding.UTF8.GetString(one.KeySpan),
                one.Value.IsEmpty ? default(ReadOnlyMemory<byte>?) : one.Value,
                one.CreateRevision,
                one.ModRevision
            ));
    }

    private static long BytesOf(KeyBody entry) => EntryBytes + (3L * (entry.Key.Length + (entry.Value?.Length ?? 0)));

    /// <summary>True also if the history after the revision is compacted.</summary>
    private async Task<bool> WaitForChangeAsync(KeyRange range, long after, TimeSpan wait, CancellationToken aborted)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(aborted, lifetime.ApplicationStopping);
        end.CancelAfter(wait);
        using var stream = store.Watches.OpenStream();
        stream.Create(new(range, after + 1));
        try
        {
            while (await stream.ReadAsync(end.Token) is WatchNotice.Created)
            {
                // The next notice is the change.
            }

            await Task.Yield();
            return true;
        }
        catch (OperationCanceledException) when (!aborted.IsCancellationRequested)
        {
            return false;
        }
    }
}

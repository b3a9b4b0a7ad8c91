using System.Text;
using Concord.Api.Errors;
using Concord.Connectors;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;
using Concord.Regions;
using Concord.Store;

namespace Concord.Api.Etcd;

/// <summary>
/// The server keeps some secrets of its own in keys, such as the root passwords of the regions. Only the root role sees
/// them. A permission to read <c>/</c> or all keys is common, and must not lead to more permissions.
/// </summary>
/// <remarks>
/// Other users get these keys without the secrets. A refusal would break each read and watch of a wide range.
/// </remarks>
public static class StoredSecrets
{
    /// <summary>The keys that protect the forms of the web console.</summary>
    public const string FormKeys = "/concord/console/form-keys";

    /// <summary>
    /// A search in an earlier revision examines all keys of its range and their later versions.
    /// <see cref="TransactionCost"/> has the same limit for a branch, but it runs later.
    /// </summary>
    private const long OldKeysMax = 4_000_000;

    /// <summary>Where secrets are, and how they are removed. A value that cannot be read becomes empty.</summary>
    private static readonly Place[] Places =
    [
        new(KeyRange.Prefix(Bytes("/concord/webhooks/targets/")), static _ => []),
        // The URL of a gate may hold a token.
        new(KeyRange.Prefix(Bytes("/concord/config/rollouts/records/")), static _ => []),
        // The headers of a health check often are credentials.
        new(KeyRange.Prefix(Bytes("/concord/check-requests/")), static _ => []),
        new(KeyRange.Single(Bytes(FormKeys)), static _ => []),
        new(KeyRange.Single(Bytes(RegionKeys.List)), static value => Without(RegionList.Decode(value)).Encode()),
        // It says why releases of any application are refused.
        new(KeyRange.Single(Bytes(RegionKeys.Health)), static _ => []),
        // These have documents of any application, and the URLs of gates.
        new(KeyRange.Prefix(Bytes(RegionKeys.Rollouts)), static _ => []),
        // These have the next list of regions, and copies of the releases for all regions.
        new(KeyRange.Prefix(Bytes(RegionKeys.AllAccepted)), static _ => []),
        // Services may read the shared values, but a release has the documents of any application.
        new(KeyRange.Prefix(Bytes(RegionKeys.Values + RegionKeys.Releases)), static _ => []),
        new(KeyRange.Single(Bytes(EngineRecords.MoveKey)), static value =>
            EngineRecords.DecodeMove(value) is { } move ? EngineRecords.Encode(move with { Url = Show(move.Url) }) : []
        ),
        new(KeyRange.Single(Bytes(EngineRecords.StateKey)), static value =>
            EngineRecords.DecodeState(value) is { } state
                ? EngineRecords.Encode(state with { Url = Show(state.Url) })
                : []
        ),
        new(KeyRange.Prefix(Bytes(MirrorRecords.Prefix)), static value =>
            MirrorRecords.DecodeRecord(value) is { } record
                ? MirrorRecords.Encode(record with { Url = Show(record.Url) })
                : []
        ),
    ];

    private sealed record Place(KeyRange Range, Func<ReadOnlySpan<byte>, byte[]> Clean);

    /// <summary>True if the range has keys that only the server and the root role write.</summary>
    public static bool MayBeIn(KeyRange range) =>
        range.IsSingle ? AuthNames.Reserved.Contains(range.Start.Span) : Common(range, AuthNames.Reserved) is not null;

    /// <summary>The pair as the caller may see it.</summary>
    public static KeyVersion Hide(KeySpaceView view, Caller? caller, KeyVersion pair) =>
        MustHide(view, caller, [pair]) ? Clean(view, pair, null) : pair;

    /// <summary>The result as the caller may see it.</summary>
    public static RangeResult Hide(KeySpaceView view, Caller? caller, RangeResult range) =>
        MustHide(view, caller, range.Items)
            ? range with
            {
                Items = [.. range.Items.Select(pair => Clean(view, pair, null))],
            }
            : range;

    /// <summary>
    /// The result as the caller may see it. Previous pairs of writes need no filtering, because only root writes these
    /// keys.
    /// </summary>
    public static TransactionResult Hide(KeySpaceView view, Caller? caller, TransactionResult transaction) =>
        !view.Auth.IsEnabled
            ? transaction
            : transaction with
            {
                Results =
                [
                    .. transaction.Results.Select(result =>
                        result switch
                        {
                            RangeResult range => Hide(view, caller, range),
                            TransactionResult nested => Hide(view, caller, nested),
                            _ => result,
                        }
                    ),
                ],
            };

    /// <summary>The events as the caller may see them, and their previous pairs too.</summary>
    public static WatchNotice.Events Hide(KeySpaceView view, Caller? caller, WatchNotice.Events events) =>
        MustHide(view, caller, events.Changes)
            ? events with
            {
                Changes = [.. events.Changes.Select(change => Clean(view, change, events.Before(change)))],
            }
            : events;

    /// <summary>
    /// Refuses to compare a secret with another value, or to sort by it. A few answers would reveal each of its bytes.
    /// </summary>
    /// <exception cref="Grpc.Core.RpcException">The operation does that, and the caller is not root.</exception>
    public static void RequireNoComparison(KeySpaceView view, Caller? caller, Operation operation)
    {
        var oldKeys = 0L;
        if (view.Auth.IsEnabled && Compares(view, operation, ref oldKeys) && !IsRoot(view.Auth, caller))
        {
            throw EtcdErrors.PermissionDenied();
        }
    }

    private static bool Compares(KeySpaceView view, Operation operation, ref long oldKeys)
    {
        if (operation is not TransactionOperation transaction)
        {
            return operation is RangeOperation { SortTarget: SortTarget.Value } range
                && (SortsOldDocuments(view, range) || AreIn(view, range.Range, range.Revision, ref oldKeys));
        }

        foreach (var one in transaction.Comparisons)
        {
            if (one.Target == ComparisonTarget.Value && AreIn(view, one.Range, 0, ref oldKeys))
            {
                return true;
            }
        }

        foreach (var one in transaction.Success.Concat(transaction.Failure))
        {
            if (Compares(view, one, ref oldKeys))
            {
                return true;
            }
        }

        return false;
    }

    private static bool SortsOldDocuments(KeySpaceView view, RangeOperation range) =>
        range is { Revision: > 0, Range.IsSingle: false }
        && OldDocuments.Ranges.Any(place => Common(range.Range, place) is not null)
        && OldDocuments.HasAnySecrets(view);

    /// <summary>It lists no keys, because a transaction may have a hundred thousand ranges.</summary>
    private static bool AreIn(KeySpaceView view, KeyRange range, long revision, ref long oldKeys)
    {
        if (range.IsSingle)
        {
            return PlaceOf(range.Start.Span) is not null;
        }

        // A revision that this member does not have yet may be there when a transaction is applied.
        var at = Math.Min(revision, view.Revision);
        foreach (var place in Places)
        {
            if (Common(range, place.Range) is not { } common)
            {
                continue;
            }

            var count = new RangeOperation(common) { Revision = at, CountOnly = true };
            oldKeys += at > 0 && at < view.Revision ? view.CountHistory(count, OldKeysMax - oldKeys) : 0;
            if (oldKeys > OldKeysMax)
            {
                return true;
            }

            if (view.Range(count, out var found) == StoreError.None && found!.Count > 0)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The keys that an interval has in a place, or null.</summary>
    private static KeyRange? Common(KeyRange interval, KeyRange place)
    {
        if (place.IsSingle)
        {
            return interval.Contains(place.Start.Span) ? place : null;
        }

        var start = interval.Start.Span.SequenceCompareTo(place.Start.Span) > 0 ? interval.Start : place.Start;
        var end =
            !interval.IsToEnd && place.End.Span.SequenceCompareTo(interval.End.Span) > 0 ? interval.End : place.End;
        return start.Span.SequenceCompareTo(end.Span) < 0 ? new KeyRange(start, end) : null;
    }

    private static bool MustHide(KeySpaceView view, Caller? caller, IReadOnlyList<KeyVersion> pairs) =>
        view.Auth.IsEnabled
        && pairs.Any(static pair => AuthNames.Reserved.Contains(pair.KeySpan))
        && !IsRoot(view.Auth, caller)
        && pairs.Any(pair => PlaceOf(pair.KeySpan) is not null || OldDocuments.IsProtected(view, pair.KeySpan));

    private static bool IsRoot(AuthState auth, Caller? caller) =>
        auth.Identify(caller, out var rights) == StoreError.None && rights!.IsRoot;

    private static Place? PlaceOf(ReadOnlySpan<byte> key)
    {
        if (AuthNames.Reserved.Contains(key))
        {
            foreach (var place in Places)
            {
                if (place.Range.Contains(key))
                {
                    return place;
                }
            }
        }

        return null;
    }

    private static KeyVersion Clean(KeySpaceView view, KeyVersion pair, KeyVersion? previous)
    {
        var place = PlaceOf(pair.KeySpan);
        if (place is null && !OldDocuments.IsProtected(view, pair.KeySpan))
        {
            return pair;
        }

        var value =
            pair.IsTombstone ? []
            : place is not null ? place.Clean(pair.ValueSpan)
            : OldDocuments.IsReplaced(view, pair) ? []
            : pair.ValueSpan.ToArray();
        return pair.With(value, previous is null ? null : Clean(view, previous, null));
    }

    private static RegionList Without(RegionList list) =>
        list with
        {
            Regions = [.. list.Regions.Select(Without)],
            Next = list.Next is { } next ? Without(next) : null,
        };

    private static Concord.Regions.Region Without(Concord.Regions.Region region) =>
        region with
        {
            Urls = [.. region.Urls.Select(WithoutUser)],
            Password = "",
        };

    /// <summary>Regions ignore a password in an address, but operators write it there as they do for stores.</summary>
    private static string WithoutUser(string url) =>
        !url.Contains('@', StringComparison.Ordinal) ? url
        : Uri.TryCreate(url, UriKind.Absolute, out var known)
            ? known.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped)
        : "?";

    private static string Show(string url) => url.Length == 0 ? "" : MirrorStores.Show(url);

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}

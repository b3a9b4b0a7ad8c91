using Concord.Admission;
using Concord.Api.Errors;
using Concord.Http.InProcess;
using Concord.Mvcc;
using Concord.Store;

namespace Concord.Api.Etcd;

/// <summary>
/// Estimates how many keys an operation examines, and runs it in the work class for that size. A list is charged only
/// when it is complete, and a sorted range lists all its keys even for a limit of one.
/// </summary>
public sealed class LongReads(AdmissionControl admission)
{
    /// <summary>A list of so many keys needs little memory, so it does not wait for longer ones.</summary>
    public const int FewKeys = 10_000;

    /// <summary>A read of so many keys takes no permit. It needs about a millisecond with a sort.</summary>
    public const int KeysWithoutPermit = 256;

    /// <summary>A key space of this size is hashed in a few milliseconds.</summary>
    private const long FewBytes = 1 << 20;

    public FairScheduler Long => admission.Scheduler(WorkClass.LongRange);

    public FairScheduler Short => admission.Scheduler(WorkClass.ShortRange);

    /// <param name="few">A limit of at most <see cref="FewKeys"/>.</param>
    public static bool IsLong(KeySpaceView view, RangeOperation range, int few = FewKeys) => KeysOf(view, range) > few;

    /// <summary>Existing keys do not count, because they can be deleted only once.</summary>
    public static bool IsLong(KeySpaceView view, DeleteOperation delete) =>
        !delete.Range.IsSingle && view.CountHistory(new(delete.Range), FewKeys) > FewKeys;

    public static bool IsLong(KeySpaceView view, TransactionOperation transaction) =>
        KeysOf(view, transaction) > FewKeys;

    /// <summary>A read of the newest revision by its number is as short as one without a number.</summary>
    public static long KeysOf(KeySpaceView view, RangeOperation range) =>
        Examined(view, range.Revision >= view.Revision ? range with { Revision = 0 } : range);

    public static long KeysOf(KeySpaceView view, TransactionOperation transaction) =>
        Compared(view, transaction.Comparisons)
        + Math.Max(Examined(view, transaction.Success), Examined(view, transaction.Failure));

    /// <summary>True if work that reads the whole key space with its history needs a permit.</summary>
    public static bool IsLong(KeySpaceView view) => view.SizeBytes > FewBytes;

    /// <summary>Runs work in the class that its number of keys needs.</summary>
    /// <param name="keys">Counts the keys in the present state.</param>
    public async ValueTask<T> RunAsync<T>(
        Func<long> keys,
        HttpContext? http,
        Func<T> work,
        CancellationToken cancellation
    )
    {
        var count = keys();
        if (count is > KeysWithoutPermit and <= FewKeys)
        {
            using var permit = await AcquireAsync(Short, http, cancellation).ConfigureAwait(false);

            // The ranges may have become long during the wait.
            count = keys();
            if (count <= FewKeys)
            {
                return work();
            }
        }

        return await RunAsync(count > FewKeys, http, work, cancellation).ConfigureAwait(false);
    }

    /// <summary>Runs work with a permit.</summary>
    public async ValueTask<T> RunAsync<T>(HttpContext? http, Func<T> work, CancellationToken cancellation)
    {
        using var permit = await AcquireAsync(Long, http, cancellation).ConfigureAwait(false);
        try
        {
            return work();
        }
        catch (StoreException error) when (error.Failure is StoreFailure.ConnectionLost or StoreFailure.Stopped)
        {
            // Spilled history has become unreadable during the work.
            throw EtcdErrors.From(error);
        }
    }

    /// <summary>Runs work with a permit if it is long, and at once otherwise.</summary>
    public ValueTask<T> RunAsync<T>(bool isLong, HttpContext? http, Func<T> work, CancellationToken cancellation) =>
        isLong ? RunAsync(http, work, cancellation) : new(work());

    /// <summary>Keeps a permit until a write is applied, because the list is made only then.</summary>
    public async ValueTask<T> WriteAsync<T>(HttpContext? http, Func<ValueTask<T>> write, CancellationToken cancellation)
    {
        using var permit = await AcquireAsync(Long, http, cancellation).ConfigureAwait(false);
        return await write().ConfigureAwait(false);
    }

    /// <summary>The frequent calls have no token of their own, so their wait ends with their request.</summary>
    private static ValueTask<Permit> AcquireAsync(
        FairScheduler scheduler,
        HttpContext? http,
        CancellationToken cancellation
    ) =>
        http is null
            ? scheduler.AcquireAsync("", cancellation)
            : scheduler.AcquireAsync(
                ForwardedClient.AddressOf(http),
                cancellation.CanBeCanceled ? cancellation : http.RequestAborted
            );

    /// <summary>The number of keys that an operation examines. It is not exact beyond <see cref="FewKeys"/>.</summary>
    private static long Examined(KeySpaceView view, Operation operation) =>
        operation switch
        {
            RangeOperation { Revision: > 0 } range => WithSort(view, range, view.CountHistory(range, FewKeys)),
            RangeOperation { Range.IsSingle: false, CountOnly: false } range => Listed(view, range)
                is <= FewKeys
                    and var keys
                ? WithSort(view, range, keys + view.CountHistory(range, FewKeys))
                : FewKeys + 1,
            DeleteOperation { Range.IsSingle: false } delete => Examined(view, new RangeOperation(delete.Range)),
            TransactionOperation nested => Examined(view, nested),
            _ => 0,
        };

    private static long WithSort(KeySpaceView view, RangeOperation range, long keys) =>
        keys > FewKeys ? keys : keys + EtcdStore.WithHistory(view, range, TransactionCost.SortedTexts);

    /// <summary>Both branches count, so that this count ends early also in a deep transaction.</summary>
    private static long Examined(KeySpaceView view, TransactionOperation nested)
    {
        var keys = Compared(view, nested.Comparisons);
        keys += keys > FewKeys ? 0 : Examined(view, nested.Success);
        return keys + (keys > FewKeys ? 0 : Examined(view, nested.Failure));
    }

    private static long Examined(KeySpaceView view, IReadOnlyList<Operation> branch)
    {
        var keys = 0L;
        for (var i = 0; i < branch.Count && keys <= FewKeys; i++)
        {
            keys += Examined(view, branch[i]);
        }

        return keys;
    }

    private static long Compared(KeySpaceView view, IReadOnlyList<Comparison> comparisons)
    {
        var keys = 0L;
        for (var i = 0; i < comparisons.Count && keys <= FewKeys; i++)
        {
            var range = comparisons[i].Range;
            keys += range.IsSingle ? 0 : Examined(view, new RangeOperation(range));
            keys += keys > FewKeys ? 0 : TransactionCost.ComparedTexts(view, comparisons[i]);
        }

        return keys;
    }

    private static long Listed(KeySpaceView view, RangeOperation range) =>
        range is { Limit: > 0 and <= FewKeys, SortOrder: SortOrder.None } && !TransactionCost.HasFilter(range)
            ? range.Limit
            : CountOf(view, range.Range);

    private static long CountOf(KeySpaceView view, KeyRange range) =>
        view.Range(new(range) { CountOnly = true }, out var found) == StoreError.None ? found!.Count : 0;
}

using Concord.Checks;
using Concord.Mvcc;
using Concord.Server.Http.InProcess;
using Concord.Server.Settings;

namespace Concord.Server.Etcd;

/// <summary>
/// Limits how many long lists of keys are made at the same time. A list counts for its call only when it is complete,
/// and a sorted range lists all its keys even for a limit of one. The other calls wait, and addresses take turns.
/// </summary>
internal sealed class LongReads
{
    /// <summary>A list of so many keys needs little memory and time, so it takes no place.</summary>
    public const int FewKeys = 10_000;

    public static int Count { get; } = MemoryShare.LongReads(ProcessLimits.MemoryBytes);

    public FairPlaces Places { get; } = new(Count);

    public static bool IsLong(KeySpaceView view, Operation operation) => Listed(view, operation) > FewKeys;

    /// <summary>Runs work in a place.</summary>
    public async ValueTask<T> RunAsync<T>(HttpContext? http, Func<T> work, CancellationToken cancellation)
    {
        await EnterAsync(http, cancellation).ConfigureAwait(false);
        try
        {
            return work();
        }
        finally
        {
            Places.Leave();
        }
    }

    /// <summary>Runs work in a place if it is long, and at once otherwise.</summary>
    public ValueTask<T> RunAsync<T>(bool isLong, HttpContext? http, Func<T> work, CancellationToken cancellation) =>
        isLong ? RunAsync(http, work, cancellation) : new(work());

    /// <summary>Keeps a place until a write is applied, because the list is made only then.</summary>
    public async ValueTask<T> WriteAsync<T>(HttpContext? http, Func<ValueTask<T>> write, CancellationToken cancellation)
    {
        await EnterAsync(http, cancellation).ConfigureAwait(false);
        try
        {
            return await write().ConfigureAwait(false);
        }
        finally
        {
            Places.Leave();
        }
    }

    /// <summary>The frequent calls have no token of their own, so their wait ends with their request.</summary>
    private Task EnterAsync(HttpContext? http, CancellationToken cancellation) =>
        http is null
            ? Places.EnterAsync("", cancellation)
            : Places.EnterAsync(
                ForwardedClient.AddressOf(http),
                cancellation.CanBeCanceled ? cancellation : http.RequestAborted
            );

    /// <summary>The number of keys that an operation lists. It is not exact beyond <see cref="FewKeys"/>.</summary>
    private static long Listed(KeySpaceView view, Operation operation) =>
        operation switch
        {
            RangeOperation { Range.IsSingle: false, CountOnly: false } range => Listed(view, range),
            DeleteOperation { Range.IsSingle: false, ReturnPrevious: true } delete => CountOf(view, delete.Range),
            TransactionOperation both => Math.Max(Listed(view, both.Success), Listed(view, both.Failure)),
            _ => 0,
        };

    private static long Listed(KeySpaceView view, IReadOnlyList<Operation> branch)
    {
        var keys = 0L;
        for (var i = 0; i < branch.Count && keys <= FewKeys; i++)
        {
            keys += Listed(view, branch[i]);
        }

        return keys;
    }

    private static long Listed(KeySpaceView view, RangeOperation range)
    {
        if (range is { Limit: > 0 and <= FewKeys, SortOrder: SortOrder.None } && !HasFilter(range))
        {
            return range.Limit;
        }

        // An earlier revision may have keys that are deleted now.
        return range.Revision > 0 && !view.HasAtMost(range.Range, FewKeys, long.MaxValue)
            ? FewKeys + 1
            : CountOf(view, range.Range);
    }

    private static bool HasFilter(RangeOperation range) =>
        range is not { MinModRevision: 0, MaxModRevision: 0, MinCreateRevision: 0, MaxCreateRevision: 0 };

    private static long CountOf(KeySpaceView view, KeyRange range) =>
        view.Range(new(range) { CountOnly = true }, out var found) == StoreError.None ? found!.Count : 0;
}

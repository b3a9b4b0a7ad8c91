using System.Text;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.Regions;

/// <summary>The region of this server.</summary>
internal sealed class LocalRegion(IStore store) : IRegionStore
{
    public async Task<RegionStepResult> RunAsync(RegionStep step, CancellationToken cancellation)
    {
        Operation[] reads = [.. step.Read.Select(static key => new RangeOperation(KeyRange.Single(Bytes(key))))];
        var transaction = new TransactionOperation(
            [.. step.Conditions.Select(Comparison)],
            [
                .. reads,
                .. step.Put.Select(static put => new PutOperation(Bytes(put.Key), put.Value)),
                .. step.Delete.Select(static prefix => new DeleteOperation(KeyRange.Prefix(Bytes(prefix)))),
            ],
            reads
        );
        try
        {
            var answer = await store
                .ProposeAsync(new WriteCommand(transaction) { Caller = Caller.Server }, cancellation)
                .ConfigureAwait(false);
            return answer.Result is TransactionResult result
                ? new(
                    result.Succeeded,
                    [
                        .. result
                            .Results.Take(reads.Length)
                            .Select(static read =>
                                ((RangeResult)read).Items is [var found, ..] ? found.Value.ToArray() : null
                            ),
                    ]
                )
                : throw new RegionException($"This region refuses: {answer.Error}.");
        }
        catch (StoreException error) when (error.Failure == StoreFailure.RequestTooLarge)
        {
            throw new StepTooLargeException(error.Message, error);
        }
        catch (StoreException error)
        {
            throw new RegionException(error.Message, error);
        }
    }

    public async Task<(IReadOnlyList<(string Key, byte[] Value)> Items, long Revision)> ListAsync(
        string prefix,
        long after,
        CancellationToken cancellation
    )
    {
        try
        {
            var view = await store.ReadAsync(cancellation).ConfigureAwait(false);
            view.Range(new(KeyRange.Prefix(Bytes(prefix))) { MinModRevision = after + 1 }, out var found);
            return (
                [.. found!.Items.Select(static item => (Encoding.UTF8.GetString(item.KeySpan), item.Value.ToArray()))],
                view.Revision
            );
        }
        catch (StoreException error)
        {
            throw new RegionException(error.Message, error);
        }
    }

    public void Dispose() { }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static Comparison Comparison(RegionCondition condition) =>
        condition.Value is { } value
            ? new(KeyRange.Single(Bytes(condition.Key)), ComparisonTarget.Value, condition.Result) { Value = value }
            : new(KeyRange.Single(Bytes(condition.Key)), ComparisonTarget.Version, ComparisonResult.Equal);
}

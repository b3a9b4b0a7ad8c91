using Concord.Checks;
using Concord.Mvcc;
using Concord.Server.Errors;
using Concord.Store;

namespace Concord.Server.Etcd;

/// <summary>
/// Proposes the commands with a put that keeps the value, a few at a time. Such a put stores the value again, and
/// a command that is still in progress may make that value far larger than it is now. Thousands of short puts behind
/// it would then store gigabytes before the quota stops the first of them.
/// </summary>
internal sealed class KeptValues(IStore store)
{
    public const int AtOnceMax = 4;

    /// <summary>A command waits about as long for its turn as the store waits for a leader.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(7);

    private readonly FairPlaces _places = new(AtOnceMax);

    public static bool AreIn(Command command) => command is WriteCommand write && AreIn(write.Operation);

    /// <exception cref="Grpc.Core.RpcException">The command did not get its turn in time.</exception>
    /// <exception cref="StoreException">The store did not accept or complete it.</exception>
    public async ValueTask<CommandResult> ProposeAsync(Command command, CancellationToken cancellation)
    {
        using var timeLimit = new CancellationTokenSource(WaitMax, store.Time);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeLimit.Token);
        try
        {
            await _places.EnterAsync(command.Caller?.User ?? "", waiting.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw EtcdErrors.TooManyRequests();
        }

        try
        {
            // A cancelled command is still applied, so it keeps its place.
            return await store.ProposeAsync(command, CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            _places.Leave();
        }
    }

    private static bool AreIn(Operation operation) =>
        operation switch
        {
            PutOperation put => put.IgnoreValue,
            TransactionOperation transaction => transaction.Success.Any(AreIn) || transaction.Failure.Any(AreIn),
            _ => false,
        };
}

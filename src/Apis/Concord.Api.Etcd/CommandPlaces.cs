using Concord.Admission;
using Concord.Http.Errors;
using Concord.Mvcc;
using Concord.Store;

namespace Concord.Api.Etcd;

/// <summary>Proposes costly commands a few at a time. The others wait, and their users take turns.</summary>
public sealed class CommandPlaces(IStore store, int count)
{
    /// <summary>A command waits about as long for its turn as the store waits for a leader.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(7);

    private readonly FairPlaces _places = new(count);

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
}

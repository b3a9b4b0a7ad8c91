using Concord.Admission;
using Concord.Api.Errors;
using Concord.Store;
using Grpc.Core;

namespace Concord.Api.Etcd;

/// <summary>
/// Runs the long streams of etcd's API. A stream ends when its client disconnects or the server stops. If the client
/// requires a leader, it also ends when the leader is lost.
/// </summary>
public sealed class EtcdStreams(AdmissionControl admission, LeaderMonitor leader, IHostApplicationLifetime lifetime)
{
    /// <summary>Precedes a long step of a stream. The step holds no permit, because it waits for its client.</summary>
    public Task YieldAsync(string address, CancellationToken cancellation) =>
        admission.Scheduler(WorkClass.ShortWork).YieldAsync(address, cancellation).AsTask();

    /// <param name="serve">Serves the stream until the source is cancelled. It may cancel the source itself.</param>
    /// <exception cref="RpcException">The reason for the end, in the words of etcd.</exception>
    public Task RunAsync(ServerCallContext context, Func<CancellationTokenSource, Task> serve) =>
        RunAsync(context, serve, leader.Lost);

    /// <summary>Runs a stream that renews leases: see <see cref="LeaderMonitor.LostForRenewals"/>.</summary>
    public Task RunRenewalsAsync(ServerCallContext context, Func<CancellationTokenSource, Task> serve) =>
        RunAsync(context, serve, leader.LostForRenewals);

    private async Task RunAsync(
        ServerCallContext context,
        Func<CancellationTokenSource, Task> serve,
        CancellationToken lost
    )
    {
        var leaderLost = EtcdStore.RequiresLeader(context) ? lost : CancellationToken.None;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(
            context.CancellationToken,
            leaderLost,
            lifetime.ApplicationStopping
        );
        try
        {
            await serve(ending).ConfigureAwait(false);
        }
        catch (StoreException exception)
        {
            throw EtcdErrors.From(exception);
        }
        catch (IOException)
        {
            // The client has reset the stream. It cannot get an answer, and there is no server error to log.
            // The status is for the metrics.
            context.Status = Status.DefaultCancelled;
        }
        catch (OperationCanceledException)
            when (!context.CancellationToken.IsCancellationRequested && ending.IsCancellationRequested)
        {
            throw leaderLost.IsCancellationRequested
                ? EtcdStore.SendAway(context.GetHttpContext())
                : EtcdErrors.Stopped();
        }
    }
}

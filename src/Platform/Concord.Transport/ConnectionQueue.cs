using System.Net;
using Concord.Admission;
using Microsoft.AspNetCore.Connections;

namespace Concord.Transport;

/// <summary>
/// Starts new connections only as fast as the server finishes earlier ones. If a whole fleet started at once, all its
/// handshakes would share the processors, time out together, and begin again.
/// </summary>
public sealed class ConnectionQueue(AdmissionControl admission)
{
    private readonly FairScheduler _scheduler = admission.Scheduler(WorkClass.NewConnection);

    /// <summary>A connection middleware that comes before TLS.</summary>
    public ConnectionDelegate Admit(ConnectionDelegate next) =>
        async connection =>
        {
            var address = ClientAddress.Of((connection.RemoteEndPoint as IPEndPoint)?.Address);
            var admitted = _scheduler.YieldAsync(address, connection.ConnectionClosed).AsTask();
            await admitted.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!admitted.IsCanceled)
            {
                await admitted;
                await next(connection);
            }
        };
}

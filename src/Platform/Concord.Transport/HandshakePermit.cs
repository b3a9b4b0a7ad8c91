using System.Net;
using Concord.Admission;
using Microsoft.AspNetCore.Connections;

namespace Concord.Transport;

/// <summary>
/// Admits the TLS handshake of a client. The TLS library takes as much memory as the client announces, outside of the
/// heap. Handshakes wait instead of failing, because a whole fleet connects at once after a restart.
/// </summary>
public sealed class HandshakePermit
{
    /// <summary>The time limit of a handshake, including its wait for a permit.</summary>
    public static readonly TimeSpan TotalMax = TimeSpan.FromSeconds(60);

    /// <summary>The time limit of a handshake that has its permit.</summary>
    private static readonly TimeSpan HeldMax = TimeSpan.FromSeconds(10);

    private readonly Permit _permit;
    private readonly ITimer _timeLimit;

    private HandshakePermit(Permit permit, ITimer timeLimit) => (_permit, _timeLimit) = (permit, timeLimit);

    /// <summary>Call this after the first message has begun, and before the TLS library gets it.</summary>
    public static async Task AcquireAsync(
        FairScheduler scheduler,
        ConnectionContext connection,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        if (connection.Features.Get<HandshakePermit>() is not null)
        {
            // The client had to offer another key.
            return;
        }

        var address = ClientAddress.Of((connection.RemoteEndPoint as IPEndPoint)?.Address);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellation, connection.ConnectionClosed);
        var permit = await scheduler.AcquireAsync(address, waiting.Token).ConfigureAwait(false);
        var timeLimit = time.CreateTimer(
            static connection => ((ConnectionContext)connection!).Abort(new("The handshake takes too long.")),
            connection,
            HeldMax,
            Timeout.InfiniteTimeSpan
        );
        connection.Features.Set(new HandshakePermit(permit, timeLimit));
    }

    /// <summary>The handshake has succeeded or failed.</summary>
    public static void Release(ConnectionContext connection)
    {
        if (connection.Features.Get<HandshakePermit>() is { } held)
        {
            connection.Features.Set<HandshakePermit>(null);
            held._timeLimit.Dispose();
            held._permit.Dispose();
        }
    }
}

using Concord.Http.Tls;
using Concord.Transport;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Concord.Http.Calls;

public static class TlsListening
{
    /// <summary>Uses TLS on an address, with the present content of the files at each handshake.</summary>
    public static void UseTls(this ListenOptions listen, TlsPort port)
    {
        var handshakes = listen.ApplicationServices.GetRequiredService<Handshakes>();
        listen.Use(next => connection => handshakes.LimitAsync(next, connection, port.DemandsCertificate));
        listen.UseHttps(
            new TlsHandshakeCallbackOptions
            {
                HandshakeTimeout = HandshakePermit.TotalMax,
                OnConnection = async context =>
                {
                    await handshakes.BeginAsync(context.Connection, context.CancellationToken).ConfigureAwait(false);
                    var options = port.ForAccept(context.Connection.RemoteEndPoint?.ToString() ?? "?", bytes =>
                        handshakes.TryKeepCertificates(context.Connection, bytes)
                    );
                    await Handshakes.WaitForTurnAsync(context.Connection).ConfigureAwait(false);
                    return options;
                },
            }
        );
        listen.Use(next => connection => Handshakes.ServeAsync(next, connection));
    }
}

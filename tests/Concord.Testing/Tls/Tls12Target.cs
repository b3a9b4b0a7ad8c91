using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Concord.Tests.Tls;

/// <summary>A program that Concord connects to. It speaks TLS 1.2, so it can ask for a second handshake.</summary>
internal static class Tls12Target
{
    /// <summary>Accepts one connection and returns it when the first bytes of a request have arrived.</summary>
    public static async Task<SslStream> AcceptAsync(TcpListener listener, X509Certificate2 own, CancellationToken stop)
    {
        var socket = await listener.AcceptSocketAsync(stop);
        var target = new SslStream(new NetworkStream(socket, true), false, static (_, shown, _, _) => shown is null);
        await target.AuthenticateAsServerAsync(
            new()
            {
                ServerCertificateContext = SslStreamCertificateContext.Create(own, null, offline: true),
                EnabledSslProtocols = SslProtocols.Tls12,
            },
            stop
        );
        Assert.NotEqual(0, await target.ReadAsync(new byte[4096], stop));
        return target;
    }
}

using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Concord.Protocol;

/// <summary>The rules for connections that Concord opens to other systems (design 0013).</summary>
internal static class OutgoingHttp
{
    /// <summary>
    /// Whoever answers at the address chooses the certificates. Before it trusts them, .NET would load up to 100 MB
    /// from any address that they name for their issuer. A second handshake could bring new ones at any time.
    /// </summary>
    /// <param name="resumes">A session keeps all certificates of its host. Pass false if users name the hosts.</param>
    public static SslClientAuthenticationOptions Tls(bool resumes = true) =>
        new()
        {
            AllowRenegotiation = false,
            AllowTlsResume = resumes,
            CertificateChainPolicy = new()
            {
                RevocationMode = X509RevocationMode.NoCheck,
                DisableCertificateDownloads = true,
            },
        };

    /// <summary>It follows no redirect, which would take credentials to a host that nobody has named.</summary>
    /// <param name="connect">Applies the caller's rules for targets. A web proxy would evade them.</param>
    public static SocketsHttpHandler Handler(
        Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>>? connect = null,
        bool resumes = true
    ) =>
        new()
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = connect is null,
            ConnectCallback = connect,
            SslOptions = Tls(resumes),
        };
}

using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Concord.Mirrors;

namespace Concord.Tests.Mirrors;

public sealed class MalformedStoreTests
{
    [Fact]
    public async Task A_malformed_certificate_is_not_trusted()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=malformed", key, HashAlgorithmName.SHA256);

        // The policies must be a sequence, and this is a null.
        request.CertificateExtensions.Add(new("2.5.29.32", [5, 0], critical: false));
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UtcNow.AddDays(1));
        var shown = SslStreamCertificateContext.Create(certificate, null, offline: true);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;

        var connecting = StoreSocket.ConnectAsync("127.0.0.1", port, isSecure: true, default);
        using var client = await listener.AcceptTcpClientAsync();
        await using var store = new SslStream(client.GetStream());
        var accepting = store.AuthenticateAsServerAsync(new() { ServerCertificateContext = shown }, default);

        await Assert.ThrowsAsync<AuthenticationException>(() => connecting);
        await Task.WhenAny(accepting);
    }
}

using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Concord.Limits;

namespace Concord.Tests.Tls;

public sealed class HandshakeListsTests
{
    [Fact]
    public Task The_authorities_of_the_other_side_are_dropped_after_a_certificate_was_chosen() =>
        ConnectAsync(static (_, client) => Assert.Equal(0, HandshakeLists.AuthorityCount(client)));

    [Fact]
    public Task Neither_side_accepts_compressed_certificates() =>
        ConnectAsync(
            static (server, client) =>
            {
                Assert.True(CostlyCertificates.RefusesCompression(server));
                Assert.True(CostlyCertificates.RefusesCompression(client));
            }
        );

    /// <param name="check">Gets OpenSSL's connections of the server and the client after their handshake.</param>
    private static async Task ConnectAsync(Action<nint, nint> check)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Other systems do not use OpenSSL.");
        var cancellation = TestContext.Current.CancellationToken;
        CostlyCertificates.Refuse();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var own = new CertificateRequest("CN=one", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UnixEpoch,
            DateTimeOffset.UnixEpoch.AddYears(1)
        );
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var outgoing = new TcpClient();
        await outgoing.ConnectAsync((IPEndPoint)listener.LocalEndpoint, cancellation);
        using var incoming = await listener.AcceptTcpClientAsync(cancellation);
        await using var server = new SslStream(incoming.GetStream(), false, (_, shown, _, _) => own.Equals(shown));
        await using var client = new SslStream(outgoing.GetStream(), false, (_, shown, _, _) => own.Equals(shown));
        var trust = SslCertificateTrust.CreateForX509Collection(new(own), sendTrustInHandshake: true);

        await Task.WhenAll(
            server.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions
                {
                    ClientCertificateRequired = true,
                    ServerCertificateContext = SslStreamCertificateContext.Create(own, null, offline: true, trust),
                },
                cancellation
            ),
            client.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = "one",
                    AllowTlsResume = false,
                    LocalCertificateSelectionCallback = (_, _, _, _, issuers) => issuers is ["CN=one"] ? own : null!,
                },
                cancellation
            )
        );

        var handle = typeof(SslStream).GetField("_securityContext", BindingFlags.Instance | BindingFlags.NonPublic)!;
        Assert.True(server.IsMutuallyAuthenticated);
        check(Native(server), Native(client));

        nint Native(SslStream stream) => ((SafeHandle)handle.GetValue(stream)!).DangerousGetHandle();
    }
}

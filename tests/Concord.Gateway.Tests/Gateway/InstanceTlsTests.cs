using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Security.Cryptography.X509Certificates;
using Concord.Gateway.Admission;
using Concord.Tests.Tls;

namespace Concord.Tests.Gateway;

public sealed class InstanceTlsTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [SupportedOSPlatform("linux")]
    public async Task The_gateway_loads_no_issuer_and_refuses_a_second_handshake()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The instance needs OpenSSL.");
        using var issuer = new TcpListener(IPAddress.Loopback, 0);
        issuer.Start();
        using var authority = new TestAuthority();
        var place = new X509AuthorityInformationAccessExtension(null, [$"http://{issuer.LocalEndpoint}/ca.cer"]);
        var issued = authority.Issue("instance", extension: place);
        using var own = X509Certificate2.CreateFromPemFile(issued.File, issued.KeyFile);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var handler = new SocketsHttpHandler { UseProxy = false };
        new InstanceSockets(TestAdmission.Create(), 10).Serve(handler);
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) => own.Equals(shown);
        using var http = new HttpClient(handler);

        var request = http.GetAsync(new Uri($"https://{listener.LocalEndpoint}"), Cancellation);
        await using var instance = await Tls12Target.AcceptAsync(listener, own, Cancellation);

        Assert.False(issuer.Pending());
        listener.Stop();
        await Assert.ThrowsAnyAsync<IOException>(() => instance.NegotiateClientCertificateAsync(Cancellation));
        await Assert.ThrowsAsync<HttpRequestException>(() => request);
    }
}

using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Security.Cryptography.X509Certificates;
using Concord.Api.Native.Rollouts;
using Concord.Tests.Tls;

namespace Concord.Tests.Rollouts;

public sealed class GateTlsTests
{
    [Fact]
    [SupportedOSPlatform("linux")]
    public async Task A_gate_gets_its_answer_after_a_second_handshake()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The target needs OpenSSL.");
        var stop = TestContext.Current.CancellationToken;
        using var authority = new TestAuthority();
        var issued = authority.Issue("gate");
        using var own = X509Certificate2.CreateFromPemFile(issued.File, issued.KeyFile);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var handler = RolloutsSlice.Handler(new([IPNetwork.Parse("127.0.0.0/8")], []));
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) => own.Equals(shown);
        using var http = new HttpClient(handler);
        var asking = http.GetStringAsync($"https://{listener.LocalEndpoint}", stop);
        await using var gate = await Tls12Target.AcceptAsync(listener, own, stop);

        await gate.NegotiateClientCertificateAsync(stop);
        await gate.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"u8.ToArray(), stop);

        Assert.Equal("{}", await asking);
        Assert.True(handler.SslOptions.CertificateChainPolicy!.DisableCertificateDownloads);
    }
}

using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Concord.Client;
using Concord.Tests.Tls;

namespace Concord.Tests.Client;

public sealed class IssuerDownloadTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("system")]
    [InlineData("authority")]
    [InlineData("any")]
    public async Task The_client_loads_no_issuer_that_a_certificate_names(string trust)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The server needs OpenSSL.");
        using var issuer = new TcpListener(IPAddress.Loopback, 0);
        issuer.Start();
        using var authority = new TestAuthority();
        using var other = new TestAuthority();
        var place = new X509AuthorityInformationAccessExtension(null, [$"http://{issuer.LocalEndpoint}/ca.cer"]);
        var issued = authority.Issue("server", extension: place);
        using var own = X509Certificate2.CreateFromPemFile(issued.File, issued.KeyFile);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using var client = new ConcordClient(
            new ConcordClientOptions
            {
                Endpoints = [new($"https://{listener.LocalEndpoint}")],
                ConnectTimeout = Wait.Bound,
                CallTimeout = Wait.Bound,
                Tls = new()
                {
                    CaFile = trust == "authority" ? other.Issue("other").File : null,
                    SkipVerification = trust == "any",
                },
            }
        );
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);

        Task call = client.Members.ListAsync(stop.Token);
        using var socket = await listener.AcceptTcpClientAsync(Cancellation);
        await using var server = new SslStream(socket.GetStream());
        try
        {
            await server.AuthenticateAsServerAsync(
                new() { ServerCertificateContext = SslStreamCertificateContext.Create(own, null, offline: true) },
                Cancellation
            );

            // The client sends data or leaves after it has checked the certificate.
            _ = await server.ReadAsync(new byte[1], Cancellation);
        }
        catch (Exception error) when (error is IOException or AuthenticationException)
        {
            // The client has refused the certificate.
        }

        Assert.False(issuer.Pending());
        await stop.CancelAsync();
        await call.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
    }
}

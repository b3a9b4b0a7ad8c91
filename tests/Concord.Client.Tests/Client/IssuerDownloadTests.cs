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
    [InlineData("system", false)]
    [InlineData("authority", false)]
    [InlineData("any", false)]
    [InlineData("system", true)]
    [InlineData("authority", true)]
    public async Task The_client_downloads_an_issuer_unless_that_is_switched_off(string trust, bool downloads)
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
        var tls = new ConcordTlsOptions
        {
            CaFile = trust == "authority" ? other.Issue("other").File : null,
            SkipVerification = trust == "any",
        };
        await using var client = new ConcordClient(
            new ConcordClientOptions
            {
                Endpoints = [new($"https://{listener.LocalEndpoint}")],
                ConnectTimeout = Wait.Bound,
                CallTimeout = Wait.Bound,
                Tls = downloads ? tls : tls with { DownloadIssuers = false },
            }
        );
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);

        var asked = RefuseAsync(issuer, stop.Token);
        Task call = client.Gossip.ListGossipMembersAsync(new(), cancellationToken: stop.Token).ResponseAsync;
        using var socket = await listener.AcceptTcpClientAsync(Cancellation);
        await using var server = new SslStream(socket.GetStream());
        try
        {
            await server.AuthenticateAsServerAsync(
                new()
                {
                    ServerCertificateContext = SslStreamCertificateContext.Create(own, null, offline: true),
                    ApplicationProtocols = [SslApplicationProtocol.Http2],
                },
                Cancellation
            );

            // The client sends data or leaves after it has checked the certificate.
            _ = await server.ReadAsync(new byte[1], Cancellation);
        }
        catch (Exception error) when (error is IOException or AuthenticationException)
        {
            // The client has refused the certificate.
        }

        await stop.CancelAsync();
        Assert.Equal(downloads, await asked);
        await call.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
    }

    /// <summary>Closes each connection, so that a download fails at once. True if there was one.</summary>
    private static async Task<bool> RefuseAsync(TcpListener issuer, CancellationToken stop)
    {
        var wasAsked = false;
        try
        {
            while (true)
            {
                using var download = await issuer.AcceptSocketAsync(stop);
                wasAsked = true;
            }
        }
        catch (OperationCanceledException)
        {
            return wasAsked;
        }
    }
}

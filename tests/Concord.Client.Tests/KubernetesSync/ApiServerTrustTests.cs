using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Concord.Cli.Kubernetes;
using Concord.Tests.Cli;

namespace Concord.Tests.KubernetesSync;

public sealed class ApiServerTrustTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("none")]
    [InlineData("signature")]
    [InlineData("issuer")]
    [InlineData("address")]
    [InlineData("expired")]
    public async Task An_intermediate_is_trusted_only_for_valid_certificates_that_it_has_signed(string fault)
    {
        using var rootKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var clusterKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var cluster = Issue(
            "cluster",
            clusterKey,
            "root",
            rootKey,
            new X509BasicConstraintsExtension(true, false, 0, true),
            1
        );
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(fault == "address" ? IPAddress.IPv6Loopback : IPAddress.Loopback);
        using var issued = Issue(
            "api",
            key,
            fault == "issuer" ? "root" : "cluster",
            fault is "signature" or "issuer" ? rootKey : clusterKey,
            names.Build(),
            fault == "expired" ? -1 : 1
        );
        using var withKey = issued.CopyWithPrivateKey(key);
        using var served = X509CertificateLoader.LoadPkcs12(withKey.Export(X509ContentType.Pkcs12), null);
        using var account = new TemporaryDirectory();
        account.Write("ca.crt", cluster.ExportCertificatePem());
        account.Write("token", "token");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var api = new KubernetesApi(new($"https://{listener.LocalEndpoint}"), account.Path);

        var call = Assert.ThrowsAsync<KubernetesException>(() => api.SendAsync(HttpMethod.Get, "api", null, Stop));
        using var connection = await listener.AcceptTcpClientAsync(Stop);
        await using var tls = new SslStream(connection.GetStream());
        try
        {
            await tls.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions { ServerCertificate = served },
                Stop
            );
            if (await tls.ReadAsync(new byte[4096], Stop) > 0)
            {
                await tls.WriteAsync("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n"u8.ToArray(), Stop);
            }
        }
        catch (Exception error) when (error is IOException or AuthenticationException)
        {
            // The client has refused the certificate.
        }

        Assert.Contains(
            fault == "none" ? "answers 404" : "not from ca.crt",
            (await call).Message,
            StringComparison.Ordinal
        );
    }

    private static X509Certificate2 Issue(
        string name,
        ECDsa key,
        string issuer,
        ECDsa issuerKey,
        X509Extension extension,
        int days
    )
    {
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(extension);
        var now = DateTimeOffset.UtcNow;
        return request.Create(
            new X500DistinguishedName($"CN={issuer}"),
            X509SignatureGenerator.CreateForECDsa(issuerKey),
            now.AddDays(-2),
            now.AddDays(days),
            [1]
        );
    }
}

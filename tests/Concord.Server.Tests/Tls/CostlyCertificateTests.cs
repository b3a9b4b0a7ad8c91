using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using Concord.Settings;

namespace Concord.Tests.Tls;

/// <summary>OpenSSL copies the name of the issuer for each revocation list that is named relative to it.</summary>
public sealed class CostlyCertificateTests
{
    private const int Many = 300;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Either_side_refuses_a_certificate_with_many_relative_names(bool isOfServer)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux uses OpenSSL.");

        await Assert.ThrowsAsync<HttpRequestException>(() => ConnectAsync(Relative(Many), isOfServer));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_few_relative_names_and_many_URLs_are_accepted(bool isOfServer)
    {
        await ConnectAsync(Relative(10), isOfServer);
        await ConnectAsync(
            CertificateRevocationListBuilder.BuildCrlDistributionPointExtension(
                Enumerable.Repeat("http://lists.example/a", Many)
            ),
            isOfServer
        );
    }

    private static async Task ConnectAsync(X509Extension points, bool isOfServer)
    {
        using var authority = new TestAuthority();
        var own = authority.Issue("server", extension: isOfServer ? points : null);
        await using var server = await TlsServer.StartAsync(
            new TlsOptions
            {
                CertFile = own.File,
                KeyFile = own.KeyFile,
                TrustedCaFile = authority.File,
            }
        );
        using var client = server.Client(authority, authority.Issue("client", extension: isOfServer ? null : points));
        await client.GetStringAsync("/version", TlsServer.Patience);
    }

    private static X509Extension Relative(int count)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            for (var i = 0; i < count; i++)
            {
                using var point = writer.PushSequence();
                using var name = writer.PushSequence(new(TagClass.ContextSpecific, 0));
                using var relative = writer.PushSetOf(new(TagClass.ContextSpecific, 1));
                using var part = writer.PushSequence();
                writer.WriteObjectIdentifier("2.5.4.3");
                writer.WriteCharacterString(UniversalTagNumber.UTF8String, "list");
            }
        }

        return new("2.5.29.31", writer.Encode(), critical: false);
    }
}

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Concord.Shared.Certificates;

namespace Concord.Tests.Tls;

public sealed class TlsKeysTests
{
    private static readonly DateTime Start = new(2030, 1, 1, 0, 0, 0, DateTimeKind.Local);

    [Fact]
    public void A_certificate_is_imported_once_with_its_key_and_kept_until_it_expires()
    {
        using var keys = new TlsKeys();
        var read = PemFor(days: 2);

        var imported = keys.Import(read(), Start);

        Assert.True(imported.HasPrivateKey);
        Assert.NotSame(imported, keys.Import(PemFor(days: 4)(), Start.AddDays(1)));
        Assert.Same(imported, keys.Import(read(), Start.AddDays(1)));
        keys.Import(PemFor(days: 6)(), Start.AddDays(3));
        Assert.NotSame(imported, keys.Import(read(), Start.AddDays(3)));
    }

    private static Func<X509Certificate2> PemFor(int days)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=orders", key, HashAlgorithmName.SHA256);
        using var certificate = request.CreateSelfSigned(Start, Start.AddDays(days));
        var (text, keyText) = (certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
        return () => X509Certificate2.CreateFromPem(text, keyText);
    }
}

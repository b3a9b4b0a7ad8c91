using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Concord.Tests.Tls;

/// <summary>A certificate authority with its own folder for the certificates that it issues.</summary>
internal sealed class TestAuthority : IDisposable
{
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _certificate;
    private readonly TestAuthority? _parent;

    /// <param name="days">An intermediate authority is valid for so many days from now.</param>
    public TestAuthority(string name = "authority", TestAuthority? parent = null, int days = 170)
    {
        _parent = parent;
        Folder = Directory.CreateTempSubdirectory("concord-test-").FullName;
        var request = new CertificateRequest($"CN={name}", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true)
        );
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        var from = DateTimeOffset.UtcNow.AddDays(-30);
        _certificate = parent is null
            ? request.CreateSelfSigned(from, from.AddYears(1))
            : parent.Sign(request, from, from.AddDays(30 + days)).CopyWithPrivateKey(_key);
        File = Path.Combine(Folder, "ca.pem");
        System.IO.File.WriteAllText(File, _certificate.ExportCertificatePem());
    }

    public string Folder { get; }

    /// <summary>The certificate of the authority itself.</summary>
    public string File { get; }

    /// <summary>The same certificate without its key, to revoke it. Nobody can sign in with it.</summary>
    public IssuedCertificate Own => new(File, "", _certificate.SerialNumberBytes.ToArray());

    /// <summary>Issues a certificate for 127.0.0.1 and localhost.</summary>
    /// <param name="name">The common name, or a whole subject with '='.</param>
    /// <param name="days">The days of validity from now. With a negative number, the certificate has expired.</param>
    public IssuedCertificate Issue(string name, string? host = null, int days = 90, X509Extension? extension = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var subject = name.Contains('=', StringComparison.Ordinal) ? name : $"CN={name}";
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        names.AddDnsName(host ?? "localhost");
        request.CertificateExtensions.Add(names.Build());
        if (extension is not null)
        {
            request.CertificateExtensions.Add(extension);
        }

        using var certificate = Sign(request, DateTimeOffset.UtcNow.AddDays(-20), DateTimeOffset.UtcNow.AddDays(days));
        var path = Path.Combine(Folder, Path.GetRandomFileName());
        var issued = new IssuedCertificate(path + ".crt", path + ".key", certificate.SerialNumberBytes.ToArray());
        var chain =
            certificate.ExportCertificatePem() + "\n" + (_parent is null ? "" : _certificate.ExportCertificatePem());
        System.IO.File.WriteAllText(issued.File, chain);
        System.IO.File.WriteAllText(issued.KeyFile, key.ExportPkcs8PrivateKeyPem());
        return issued;
    }

    /// <summary>A list of revoked certificates, in DER.</summary>
    public byte[] Revoke(params IssuedCertificate[] certificates)
    {
        var list = new CertificateRevocationListBuilder();
        foreach (var certificate in certificates)
        {
            list.AddEntry(certificate.Serial);
        }

        return list.Build(_certificate, 1, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256);
    }

    /// <summary>A list whose issuer is written in another way than in the certificate of the authority.</summary>
    public byte[] RevokeAs(X500DistinguishedName issuer, bool namesKey, IssuedCertificate certificate)
    {
        var list = new CertificateRevocationListBuilder();
        list.AddEntry(certificate.Serial);
        return list.Build(
            issuer,
            X509SignatureGenerator.CreateForECDsa(_key),
            1,
            DateTimeOffset.UtcNow.AddDays(1),
            HashAlgorithmName.SHA256,
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(_certificate, namesKey, !namesKey)
        );
    }

    public void Dispose()
    {
        _certificate.Dispose();
        _key.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    /// <summary>Like OpenSSL, it also signs a certificate that is valid for longer than the authority.</summary>
    private X509Certificate2 Sign(CertificateRequest request, DateTimeOffset from, DateTimeOffset until) =>
        request.Create(
            _certificate.SubjectName,
            X509SignatureGenerator.CreateForECDsa(_key),
            from,
            until,
            RandomNumberGenerator.GetBytes(8)
        );
}

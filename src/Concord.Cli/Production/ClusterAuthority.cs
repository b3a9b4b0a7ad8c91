using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Concord.Shared.Certificates;

namespace Concord.Cli.Production;

/// <summary>
/// The certificate authority of one cluster, as PEM texts. It signs only members, so each of its certificates may join.
/// </summary>
internal sealed record ClusterAuthority(string Certificate, string Key)
{
    private const int AuthorityYears = 10;

    /// <summary>Apple's systems refuse a server's certificate that lasts longer.</summary>
    private const int MemberDays = 825;

    public static ClusterAuthority Create(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        // A client may trust the authorities of several clusters, so their names differ.
        var name = $"O=Concord, CN=Concord authority {RandomNumberGenerator.GetHexString(8, lowercase: true)}";
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(certificateAuthority: true, true, 0, critical: true)
        );
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true)
        );
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        var from = now - NewCertificates.Backdating;
        using var certificate = NewCertificates.Sign(
            request,
            request.SubjectName,
            key,
            from,
            from.AddYears(AuthorityYears)
        );
        return new(certificate.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    /// <summary>A new key for a member, and its certificate.</summary>
    /// <exception cref="CommandException">The authority cannot sign.</exception>
    public (string Certificate, string Key) Issue(MemberPlan member, DateTimeOffset now)
    {
        using var authority = Load();
        using var authorityKey = authority.GetECDsaPrivateKey() ?? throw Unusable("its key is not an ECDSA key");
        DateTimeOffset end = authority.NotAfter;
        if (end <= now)
        {
            throw new CommandException(
                ExitCode.Failure,
                "The authority in admin/ca.crt has expired.",
                "Change the authority: docs/secure/tls.md."
            );
        }

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var hosts = member.Aliases.Prepend(member.Host).Distinct();
        var request = NewCertificates.ForServer($"O=Concord, CN={member.Name}", key, hosts);

        // Strict clients, such as Python's, need it.
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(authority, true, includeIssuerAndSerial: false)
        );
        var from = now - NewCertificates.Backdating;
        var until = from.AddDays(MemberDays) < end ? from.AddDays(MemberDays) : end;
        using var certificate = NewCertificates.Sign(request, authority.SubjectName, authorityKey, from, until);
        return (certificate.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    /// <summary>The generated text would contain the key.</summary>
    public override string ToString() => nameof(ClusterAuthority);

    private static CommandException Unusable(string reason) =>
        new(
            ExitCode.Failure,
            $"admin/ca.crt and admin/ca.key are not an authority: {reason.TrimEnd('.')}.",
            "Put back the two files that 'concord init' has written."
        );

    private X509Certificate2 Load()
    {
        try
        {
            return X509Certificate2.CreateFromPem(Certificate, Key);
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            throw Unusable(error.Message);
        }
    }
}

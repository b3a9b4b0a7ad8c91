using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Concord.Shared.Certificates;

/// <summary>Makes the certificates of <c>--auto-tls</c> and of <c>concord init</c>.</summary>
internal static class NewCertificates
{
    /// <summary>A certificate starts this much earlier, for clients whose clocks are slow.</summary>
    public static readonly TimeSpan Backdating = TimeSpan.FromHours(1);

    private const int SerialBytes = 16;

    /// <summary>It is for both directions, because a member also connects to the others.</summary>
    /// <param name="hosts">Names and IP addresses.</param>
    public static CertificateRequest ForServer(string subject, ECDsa key, IEnumerable<string> hosts)
    {
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
        {
            if (IPAddress.TryParse(host, out var address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host);
            }
        }

        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(certificateAuthority: false, false, 0, critical: true)
        );
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true)
        );
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension([new("1.3.6.1.5.5.7.3.1"), new("1.3.6.1.5.5.7.3.2")], critical: false)
        );
        return request;
    }

    public static X509Certificate2 Sign(
        CertificateRequest request,
        X500DistinguishedName issuer,
        ECDsa issuerKey,
        DateTimeOffset from,
        DateTimeOffset until
    ) =>
        request.Create(
            issuer,
            X509SignatureGenerator.CreateForECDsa(issuerKey),
            from,
            until,
            RandomNumberGenerator.GetBytes(SerialBytes)
        );
}

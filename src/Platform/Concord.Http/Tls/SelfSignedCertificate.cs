using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Concord.Shared.Certificates;
using Concord.Shared.Files;

namespace Concord.Http.Tls;

/// <summary>
/// The certificate of <c>--auto-tls</c>. It is kept in the data directory, so that clients that trust it can connect
/// again after a restart. A new one is made when it is missing, about to expire, or not valid for all host names.
/// </summary>
/// <param name="directory">Where certificate and key are, or will be.</param>
/// <param name="name">What their files are called.</param>
/// <param name="urls">Where this server is reached.</param>
public sealed class SelfSignedCertificate(
    string directory,
    string name,
    IEnumerable<Uri> urls,
    int years,
    TlsLog log,
    TimeProvider time
)
{
    private readonly string[] _hosts = Hosts(urls);

    public string CertificateFile { get; } = Path.Combine(directory, name + ".crt");

    public string KeyFile { get; } = Path.Combine(directory, name + ".key");

    /// <summary>Creates the files unless they exist and are valid for some time.</summary>
    /// <exception cref="IOException">They cannot be written.</exception>
    public void Ensure()
    {
        if (!IsGood())
        {
            CreateDirectory(directory);
            Make();
            log.Made(CertificateFile);
        }
    }

    private static string[] Hosts(IEnumerable<Uri> urls)
    {
        var named = urls.Select(url => url.DnsSafeHost).Where(host => host is not ("0.0.0.0" or "::"));
        return
        [
            .. named
                .Concat(["localhost", "127.0.0.1", "::1", Dns.GetHostName()])
                .Distinct(StringComparer.OrdinalIgnoreCase),
        ];
    }

    private bool IsGood()
    {
        if (!File.Exists(CertificateFile) || !File.Exists(KeyFile))
        {
            return false;
        }

        try
        {
            using var certificate = X509Certificate2.CreateFromPemFile(CertificateFile, KeyFile);
            var rest = certificate.NotAfter.ToUniversalTime() - time.GetUtcNow().UtcDateTime;
            return rest > (certificate.NotAfter - certificate.NotBefore) / 10
                && _hosts.All(host => certificate.MatchesHostname(host, allowWildcards: false, allowCommonName: false));
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            // After a crash, only one of the two files may exist. They are then replaced by a new pair.
            return false;
        }
    }

    private void Make()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = NewCertificates.ForServer("O=Concord, CN=concord-server", key, _hosts);
        var from = time.GetUtcNow() - NewCertificates.Backdating;
        using var certificate = NewCertificates.Sign(request, request.SubjectName, key, from, from.AddYears(years));
        LocalFiles.Replace(KeyFile, file => file.Write(Encoding.UTF8.GetBytes(key.ExportPkcs8PrivateKeyPem())));
        var pem = Encoding.UTF8.GetBytes(certificate.ExportCertificatePem());
        LocalFiles.Replace(CertificateFile, file => file.Write(pem), LocalFiles.Readable);
    }

    /// <summary>
    /// Only this user may read the directory, like the rest of the data. These may be the first files in a new data
    /// directory. An existing directory keeps its permissions.
    /// </summary>
    private static void CreateDirectory(string path)
    {
        if (Directory.Exists(path))
        {
            return;
        }

        if (Path.GetDirectoryName(path) is { Length: > 0 } parent)
        {
            CreateDirectory(parent);
        }

        LocalFiles.CreatePrivateDirectory(path);
    }
}

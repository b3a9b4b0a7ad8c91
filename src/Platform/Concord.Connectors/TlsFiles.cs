using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Concord.Shared.Certificates;

namespace Concord.Connectors;

/// <summary>The PEM files for one store. They have the names that a Kubernetes TLS Secret gives them.</summary>
/// <param name="Authorities">Null to trust those of the system.</param>
/// <param name="Identity">The client certificate, if there is one.</param>
internal sealed record TlsFiles(X509Certificate2Collection? Authorities, SslStreamCertificateContext? Identity)
{
    private const string AuthorityFile = "ca.crt";
    private const string CertificateFile = "tls.crt";
    private const string KeyFile = "tls.key";

    public static bool HasIdentity(string directory) =>
        File.Exists(Path.Combine(directory, CertificateFile)) || File.Exists(Path.Combine(directory, KeyFile));

    /// <param name="problem">Names the file, and quotes nothing from it.</param>
    public static TlsFiles? Read(string directory, out string problem)
    {
        problem = "";
        var file = Path.Combine(directory, AuthorityFile);
        if (!Directory.Exists(directory) || !(File.Exists(file) || HasIdentity(directory)))
        {
            problem = $"'{directory}' is not a directory with {AuthorityFile}, or with {CertificateFile} and {KeyFile}";
            return null;
        }

        var content = "certificate in PEM format";
        try
        {
            var authorities = File.Exists(file) ? Certificates(file) : null;
            if (!HasIdentity(directory))
            {
                return new(authorities, null);
            }

            file = Path.Combine(directory, CertificateFile);
            var chain = Certificates(file);
            (file, content) = (Path.Combine(directory, KeyFile), $"unencrypted PEM key for {CertificateFile}");
            var own = X509Certificate2.CreateFromPem(chain[0].ExportCertificatePem(), File.ReadAllText(file));
            return new(
                authorities,
                SslStreamCertificateContext.Create(TlsKeys.ForHandshakes(own), chain, offline: true)
            );
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException or NotSupportedException)
        {
            problem = $"'{file}' holds no {content}";
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            problem = $"'{file}' cannot be read: {error.Message.TrimEnd('.')}";
        }

        return null;
    }

    private static X509Certificate2Collection Certificates(string file)
    {
        X509Certificate2Collection certificates = [];
        certificates.ImportFromPemFile(file);
        return certificates.Count > 0 ? certificates : throw new CryptographicException();
    }
}

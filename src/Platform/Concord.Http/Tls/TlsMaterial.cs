using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Concord.Shared.Certificates;

namespace Concord.Http.Tls;

/// <summary>The content of the files for one kind of port, after its check.</summary>
/// <param name="Certificate">The certificate to show, with the intermediate ones.</param>
/// <param name="Authorities">The trusted authorities. Null means those of the system.</param>
/// <param name="Revoked">The revoked certificates, or null.</param>
internal sealed record TlsMaterial(
    SslStreamCertificateContext Certificate,
    X509Certificate2Collection? Authorities,
    RevocationList? Revoked
)
{
    /// <exception cref="TlsFilesException">A file has the wrong content.</exception>
    public static TlsMaterial Of(
        TlsFile certificateFile,
        TlsFile keyFile,
        TlsFile? authorityFile,
        TlsFile? revocationFile
    )
    {
        var shown = Certificates(certificateFile);
        X509Certificate2 certificate;
        try
        {
            certificate = TlsKeys.ForHandshakes(X509Certificate2.CreateFromPem(Text(certificateFile), Text(keyFile)));
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            throw new TlsFilesException(
                keyFile.Flag,
                keyFile.Path,
                $"contains no unencrypted key (PEM) that matches the certificate in '{certificateFile.Path}': "
                    + $"{error.Message}"
            );
        }

        shown.RemoveAt(0);
        var context = SslStreamCertificateContext.Create(certificate, shown, offline: true);
        return new(
            context,
            authorityFile is null ? null : Certificates(authorityFile),
            revocationFile is null ? null : Revocations(revocationFile)
        );
    }

    private static X509Certificate2Collection Certificates(TlsFile file)
    {
        X509Certificate2Collection certificates = [];
        try
        {
            certificates.ImportFromPem(Text(file));
        }
        catch (CryptographicException error)
        {
            throw new TlsFilesException(
                file.Flag,
                file.Path,
                $"holds a certificate that cannot be read: {error.Message}"
            );
        }

        return certificates.Count > 0
            ? certificates
            : throw new TlsFilesException(file.Flag, file.Path, "holds no certificate (PEM)");
    }

    private static RevocationList Revocations(TlsFile file)
    {
        try
        {
            return RevocationList.Parse(file.Content);
        }
        catch (CryptographicException error)
        {
            throw new TlsFilesException(file.Flag, file.Path, error.Message);
        }
    }

    private static string Text(TlsFile file) => Encoding.UTF8.GetString(file.Content);
}

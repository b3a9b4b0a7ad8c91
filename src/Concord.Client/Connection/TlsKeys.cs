using System.Security.Cryptography.X509Certificates;

namespace Concord.Client.Connection;

internal static class TlsKeys
{
    /// <summary>
    /// Prepares a certificate from PEM text for handshakes, and takes ownership of it. Its key exists only in this
    /// process, and the TLS of Windows refuses such keys (dotnet/runtime issue 23749). An import gives the key to the
    /// system until the certificate is freed.
    /// </summary>
    public static X509Certificate2 ForHandshakes(X509Certificate2 certificate)
    {
        if (!OperatingSystem.IsWindows())
        {
            return certificate;
        }

        using (certificate)
        {
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
        }
    }
}

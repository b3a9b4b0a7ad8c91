using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Concord.Admission;

/// <summary>
/// Refuses certificates that OpenSSL would expand to hundreds of megabytes. A certificate can name its revocation lists
/// relative to its issuer, and OpenSSL copies the name of the issuer for each of them.
/// </summary>
/// <remarks>
/// That happens before .NET shows a certificate to any callback, so anybody can cause it. OpenSSL has an earlier
/// callback, but .NET does not offer it. So this class sets it for each TLS context that the process creates. That
/// includes the connections that it opens, such as health checks.
/// </remarks>
public static unsafe partial class CostlyCertificates
{
    /// <summary>The copied names of one handshake, as they are encoded. Usual certificates have none.</summary>
    public const int CopiedBytesMax = 4 << 10;

    private const string Library = "libssl.so.3";

    /// <summary>CRYPTO_EX_INDEX_SSL_CTX.</summary>
    private const int ContextClass = 1;

    /// <summary>NID_crl_distribution_points.</summary>
    private const int PointsExtension = 103;

    /// <summary>The type of a DIST_POINT_NAME that is relative to the issuer.</summary>
    private const int RelativeName = 1;

    /// <summary>SSL_VERIFY_PEER.</summary>
    private const int VerifyPeer = 1;

    /// <summary>X509_V_ERR_CERT_REJECTED.</summary>
    private const int Rejected = 28;

    /// <summary>
    /// SSL_OP_NO_RX_CERTIFICATE_COMPRESSION. The limits of a handshake count the bytes that arrive, and compressed
    /// certificates (RFC 8879) would pass them. Versions before 3.2 have no such compression and ignore this bit.
    /// </summary>
    private const ulong NoCompressedCertificates = 1UL << 33;

    private static readonly Lazy<bool> IsRefusing = new(Install);

    /// <summary>Call this before the first connection. It does nothing where .NET does not use OpenSSL 3.</summary>
    public static void Refuse() => _ = IsRefusing.Value;

    internal static bool RefusesCompression(nint connection) =>
        (SSL_get_options(connection) & NoCompressedCertificates) != 0;

    // The version is read first, so that .NET initialises the library in its own way.
    private static bool Install() =>
        OperatingSystem.IsLinux()
        && SafeEvpPKeyHandle.OpenSslVersion >> 28 == 3
        && NativeLibrary.TryLoad(Library, out _)
        && CRYPTO_get_ex_new_index(ContextClass, default, 0, &OnNewContext, 0, 0) >= 0;

    [UnmanagedCallersOnly]
    private static void OnNewContext(nint context, nint data, nint allData, int index, CLong number, nint argument)
    {
        SSL_CTX_set_cert_verify_callback(context, &Verify, 0);
        _ = SSL_CTX_set_options(context, NoCompressedCertificates);
        HandshakeLists.EmptyIn(context);
    }

    [UnmanagedCallersOnly]
    private static int Verify(nint check, nint argument)
    {
        // These are all certificates of the other side, including its own.
        var shown = X509_STORE_CTX_get0_untrusted(check);
        var copied = 0L;
        for (var i = 0; i < OPENSSL_sk_num(shown); i++)
        {
            copied += CopiedBytes(OPENSSL_sk_value(shown, i));
        }

        if (copied <= CopiedBytesMax)
        {
            // OpenSSL does the same without a callback. Version 3.0.1 would take -1 as a request to try again.
            return Math.Max(0, X509_verify_cert(check));
        }

        // The side that connects would otherwise ignore the result and pass the certificates on to .NET.
        SSL_set_verify(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()), VerifyPeer, 0);
        X509_STORE_CTX_set_error(check, Rejected);
        return 0;
    }

    /// <summary>OpenSSL decodes the extension itself, because it accepts more encodings than .NET.</summary>
    private static long CopiedBytes(nint certificate)
    {
        // An error that stays in the queue of this thread would fail the handshake.
        _ = ERR_set_mark();
        var points = X509_get_ext_d2i(certificate, PointsExtension, 0, 0);
        var relative = 0L;
        for (var i = 0; i < OPENSSL_sk_num(points); i++)
        {
            // Both structures are public. A point begins with its name, and a name begins with its type.
            var name = *(int**)OPENSSL_sk_value(points, i);
            relative += name is not null && *name == RelativeName ? 1 : 0;
        }

        CRL_DIST_POINTS_free(points);
        var issuerBytes = i2d_X509_NAME(X509_get_issuer_name(certificate), 0);
        _ = ERR_pop_to_mark();
        return relative * Math.Max(0, issuerBytes);
    }

    [LibraryImport(Library)]
    private static partial int CRYPTO_get_ex_new_index(
        int kind,
        CLong number,
        nint argument,
        delegate* unmanaged<nint, nint, nint, int, CLong, nint, void> created,
        nint copied,
        nint freed
    );

    [LibraryImport(Library)]
    private static partial void SSL_CTX_set_cert_verify_callback(
        nint context,
        delegate* unmanaged<nint, nint, int> verify,
        nint argument
    );

    [LibraryImport(Library)]
    private static partial ulong SSL_CTX_set_options(nint context, ulong options);

    [LibraryImport(Library)]
    private static partial ulong SSL_get_options(nint connection);

    [LibraryImport(Library)]
    private static partial void SSL_set_verify(nint connection, int mode, nint callback);

    [LibraryImport(Library)]
    private static partial int SSL_get_ex_data_X509_STORE_CTX_idx();

    [LibraryImport(Library)]
    private static partial nint X509_STORE_CTX_get_ex_data(nint check, int index);

    [LibraryImport(Library)]
    private static partial nint X509_STORE_CTX_get0_untrusted(nint check);

    [LibraryImport(Library)]
    private static partial void X509_STORE_CTX_set_error(nint check, int error);

    [LibraryImport(Library)]
    private static partial int X509_verify_cert(nint check);

    [LibraryImport(Library)]
    private static partial nint X509_get_ext_d2i(nint certificate, int extension, nint critical, nint index);

    [LibraryImport(Library)]
    private static partial nint X509_get_issuer_name(nint certificate);

    [LibraryImport(Library)]
    private static partial int i2d_X509_NAME(nint name, nint output);

    [LibraryImport(Library)]
    private static partial void CRL_DIST_POINTS_free(nint points);

    [LibraryImport(Library)]
    private static partial int OPENSSL_sk_num(nint list);

    [LibraryImport(Library)]
    private static partial nint OPENSSL_sk_value(nint list, int index);

    [LibraryImport(Library)]
    private static partial int ERR_set_mark();

    [LibraryImport(Library)]
    private static partial int ERR_pop_to_mark();
}

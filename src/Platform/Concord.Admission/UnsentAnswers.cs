using System.Runtime.InteropServices;

namespace Concord.Admission;

/// <summary>
/// Ends a connection of TLS 1.3 whose other side keeps asking for new keys or for a certificate. OpenSSL answers each
/// request at once, but .NET sends these answers only with its next write. Until then they wait outside of the heap,
/// without any limit.
/// </summary>
internal static partial class UnsentAnswers
{
    /// <summary>About 150 short answers. Usual programs ask for new keys only after hours or after gigabytes.</summary>
    public const int ShortBytesMax = 4 << 10;

    /// <summary>More than the longest certificates of a handshake.</summary>
    private const int BytesMax = 256 << 10;

    private const string Library = "libssl.so.3";

    /// <summary>SSL_KEY_UPDATE_NONE.</summary>
    private const int NoKeyUpdate = -1;

    /// <summary>SSL_RECEIVED_SHUTDOWN: all further reads fail.</summary>
    private const int ReadsEnded = 2;

    /// <summary>Call this when OpenSSL writes a message of its own.</summary>
    public static void Limit(nint connection)
    {
        var isShort = SSL_get_key_update_type(connection) != NoKeyUpdate;
        if ((long)BIO_ctrl_pending(SSL_get_wbio(connection)) > (isShort ? ShortBytesMax : BytesMax))
        {
            SSL_set_shutdown(connection, SSL_get_shutdown(connection) | ReadsEnded);
        }
    }

    [LibraryImport(Library)]
    private static partial int SSL_get_key_update_type(nint connection);

    [LibraryImport(Library)]
    private static partial nint SSL_get_wbio(nint connection);

    [LibraryImport(Library)]
    private static partial nuint BIO_ctrl_pending(nint output);

    [LibraryImport(Library)]
    private static partial int SSL_get_shutdown(nint connection);

    [LibraryImport(Library)]
    private static partial void SSL_set_shutdown(nint connection, int mode);
}

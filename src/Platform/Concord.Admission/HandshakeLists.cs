using System.Runtime.InteropServices;

namespace Concord.Admission;

/// <summary>
/// Empties the lists that OpenSSL decodes from a handshake and would keep until the connection ends: the authorities
/// that the other side trusts, and its wishes for OCSP. They take up to 50 times the bytes that were sent.
/// </summary>
/// <remarks>A context has only one callback for its steps, so it serves <see cref="UnsentAnswers"/> too.</remarks>
internal static unsafe partial class HandshakeLists
{
    private const string Library = "libssl.so.3";

    /// <summary>SSL_CB_ACCEPT_EXIT: a server has handled all bytes that it has. .NET uses no list there.</summary>
    private const int ServerWaits = 0x2002;

    /// <summary>SSL_CB_HANDSHAKE_DONE. Until then, a client needs the authorities to choose its certificate.</summary>
    private const int Done = 0x20;

    /// <summary>SSL_CB_LOOP: this bit is set before each message, on both sides.</summary>
    private const int NextMessage = 0x01;

    /// <summary>SSL_CTRL_GET_TLSEXT_STATUS_REQ_EXTS.</summary>
    private const int OcspExtensions = 66;

    /// <summary>SSL_CTRL_GET_TLSEXT_STATUS_REQ_IDS.</summary>
    private const int OcspResponders = 68;

    public static void EmptyIn(nint context) => SSL_CTX_set_info_callback(context, &OnStep);

    public static int AuthorityCount(nint connection) => OPENSSL_sk_num(SSL_get0_peer_CA_list(connection));

    [UnmanagedCallersOnly]
    private static void OnStep(nint connection, int step, int result)
    {
        if (step is ServerWaits or Done)
        {
            Empty(SSL_get0_peer_CA_list(connection), &X509_NAME_free);
            Empty(ListOf(connection, OcspExtensions), &X509_EXTENSION_free);
            Empty(ListOf(connection, OcspResponders), &OCSP_RESPID_free);
        }
        else if ((step & NextMessage) != 0)
        {
            UnsentAnswers.Limit(connection);
        }
    }

    private static nint ListOf(nint connection, int kind)
    {
        nint list = 0;
        _ = SSL_ctrl(connection, kind, default, &list);
        return list;
    }

    /// <summary>OpenSSL still owns the list itself.</summary>
    private static void Empty(nint list, delegate* <nint, void> free)
    {
        while (OPENSSL_sk_num(list) > 0)
        {
            free(OPENSSL_sk_pop(list));
        }
    }

    [LibraryImport(Library)]
    private static partial void SSL_CTX_set_info_callback(nint context, delegate* unmanaged<nint, int, int, void> step);

    [LibraryImport(Library)]
    private static partial nint SSL_get0_peer_CA_list(nint connection);

    [LibraryImport(Library)]
    private static partial CLong SSL_ctrl(nint connection, int command, CLong number, nint* result);

    [LibraryImport(Library)]
    private static partial int OPENSSL_sk_num(nint list);

    [LibraryImport(Library)]
    private static partial nint OPENSSL_sk_pop(nint list);

    [LibraryImport(Library)]
    private static partial void X509_NAME_free(nint name);

    [LibraryImport(Library)]
    private static partial void X509_EXTENSION_free(nint extension);

    [LibraryImport(Library)]
    private static partial void OCSP_RESPID_free(nint responder);
}

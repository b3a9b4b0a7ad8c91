using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace Concord.Http.Tls;

/// <summary>
/// The certificates that the other side has sent in a handshake. The TLS library keeps them outside of the heap. One
/// with thousands of short names takes up to forty times its size there.
/// </summary>
internal static class ShownCertificates
{
    /// <summary>The memory of one decoded value, as measured.</summary>
    private const long ValueBytes = 112;

    /// <summary>The library keeps the encoded form, the decoded texts, and a form to compare names.</summary>
    private const long Copies = 3;

    /// <summary>Real certificates have about ten levels.</summary>
    private const int DepthMax = 24;

    /// <summary>The memory that stays with the connection. This includes certificates that no chain needs.</summary>
    public static long Bytes(X509Certificate2? certificate, X509Chain? chain) =>
        (certificate is null ? 0 : Bytes(certificate)) + (chain?.ChainPolicy.ExtraStore.Sum(Bytes) ?? 0);

    /// <summary>
    /// Call this at the end of a validation callback. .NET leaves these certificates to the garbage collector then,
    /// which does not know their size and may not run for hundreds of handshakes.
    /// </summary>
    public static void Release(X509Chain? chain)
    {
        if (chain is null)
        {
            return;
        }

        foreach (var element in chain.ChainElements)
        {
            element.Certificate.Dispose();
        }

        foreach (var certificate in chain.ChainPolicy.ExtraStore)
        {
            certificate.Dispose();
        }

        chain.ChainPolicy.ExtraStore.Clear();
    }

    private static long Bytes(X509Certificate2 certificate)
    {
        var encoded = certificate.RawDataMemory.Span;
        return (Copies * encoded.Length) + (ValueBytes * Values(encoded, DepthMax));
    }

    /// <summary>The library accepts more encodings than this method. Those count as the shortest values.</summary>
    private static int Values(ReadOnlySpan<byte> encoded, int depth)
    {
        var count = 0;
        while (
            depth > 0
            && AsnDecoder.TryReadEncodedValue(
                encoded,
                AsnEncodingRules.DER,
                out var tag,
                out var start,
                out var length,
                out var size
            )
        )
        {
            // An extension is encoded within an octet string. One in several pieces cannot be followed.
            var isText = tag.HasSameClassAndValue(Asn1Tag.PrimitiveOctetString);
            var inner = isText && tag.IsConstructed ? 0 : depth - 1;
            count += 1 + (isText || tag.IsConstructed ? Values(encoded.Slice(start, length), inner) : 0);
            encoded = encoded[size..];
        }

        return count + (encoded.Length / 2);
    }
}

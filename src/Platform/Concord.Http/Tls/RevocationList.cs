using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Org.BouncyCastle.Asn1.X509;

namespace Concord.Http.Tls;

/// <summary>
/// A list of revoked certificates (RFC 5280, section 5). The signature is not checked: anybody who can write the file
/// can also replace the server's key. BouncyCastle decodes each list, but its <c>X509CrlParser</c> does not split the
/// file, because it silently skips a list that is indented or follows a line break in DER.
/// </summary>
internal sealed class RevocationList
{
    private const byte SequenceTag = 0x30;
    private const byte ObjectIdentifierTag = 0x06;

    /// <summary>
    /// An authority is known by the text of its name, and by the id of its key. The bytes of the name can differ:
    /// cfssl encodes the name again, sorts its parts, and leaves out those that it does not know.
    /// </summary>
    private readonly HashSet<(string Issuer, string Serial)> _byName = [];
    private readonly HashSet<(string KeyId, string Serial)> _byKey = [];
    private int _lists;

    private RevocationList() { }

    /// <summary>The time at which the oldest part should have been replaced.</summary>
    public DateTimeOffset? NextUpdate { get; private set; }

    /// <param name="content">Any number of lists, in DER or in PEM.</param>
    /// <exception cref="CryptographicException">The content is neither of them.</exception>
    public static RevocationList Parse(byte[] content)
    {
        var list = new RevocationList();
        var derBytes = 0;
        try
        {
            var rest = content.AsSpan();
            if (!PemEncoding.TryFindUtf8(rest, out var fields))
            {
                var lists = new AsnReader(content, AsnEncodingRules.DER);
                while (derBytes < content.Length && content[derBytes] == SequenceTag)
                {
                    var one = lists.ReadEncodedValue();
                    list.Add(one.ToArray());
                    derBytes += one.Length;
                }
            }

            for (; PemEncoding.TryFindUtf8(rest, out fields); rest = rest[fields.Location.End..])
            {
                if (rest[fields.Label].SequenceEqual("X509 CRL"u8))
                {
                    list.Add(Convert.FromBase64String(Encoding.ASCII.GetString(rest[fields.Base64Data])));
                }
            }
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // BouncyCastle reports damaged content with many types of exceptions.
            throw new CryptographicException($"it holds no list of revoked certificates: {error.Message}", error);
        }

        // The search for PEM skips a damaged list, and the certificates in it would be accepted.
        if (content.AsSpan().Count("-----BEGIN X509 CRL"u8) > (derBytes == 0 ? list._lists : 0))
        {
            throw new CryptographicException("it holds a damaged list of revoked certificates (X509 CRL)");
        }

        // Each list in DER has this byte, and no text has it.
        if (list._lists > 0 && content.AsSpan(derBytes).Contains(ObjectIdentifierTag))
        {
            throw new CryptographicException("it mixes a list in DER with text; write all lists in PEM");
        }

        return list._lists > 0
            ? list
            : throw new CryptographicException("it holds no list of revoked certificates (X509 CRL)");
    }

    /// <summary>The first revoked certificate of a chain, or null.</summary>
    /// <param name="chain">Each certificate is followed by its issuer.</param>
    public X509Certificate2? FindIn(IReadOnlyList<X509Certificate2> chain) =>
        chain.Where((certificate, i) => Contains(certificate, chain.ElementAtOrDefault(i + 1))).FirstOrDefault();

    private bool Contains(X509Certificate2 certificate, X509Certificate2? issuer)
    {
        var serial = Number(certificate.SerialNumberBytes.Span);
        var key = certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier
            ?? issuer
                ?.Extensions.OfType<X509SubjectKeyIdentifierExtension>()
                .FirstOrDefault()
                ?.SubjectKeyIdentifierBytes;
        return _byName.Contains((certificate.IssuerName.Name, serial))
            || (key is { } id && _byKey.Contains((Convert.ToHexString(id.Span), serial)));
    }

    private void Add(byte[] der)
    {
        var list = CertificateList.GetInstance(der).TbsCertList;
        if (list.NextUpdate?.ToDateTime() is { } next && !(next > NextUpdate))
        {
            NextUpdate = next;
        }

        var issuer = new X500DistinguishedName(list.Issuer.GetEncoded()).Name;
        var key = AuthorityKeyIdentifier.FromExtensions(list.Extensions)?.KeyIdentifier?.GetOctets();
        foreach (var entry in list.GetRevokedCertificateEnumeration())
        {
            var serial = Number(entry.UserCertificate.Value.ToByteArray());
            _byName.Add((issuer, serial));
            if (key is not null)
            {
                _byKey.Add((Convert.ToHexString(key), serial));
            }
        }

        _lists++;
    }

    /// <summary>Removes zeros at the start, because not all programs write them.</summary>
    private static string Number(ReadOnlySpan<byte> bigEndian) => Convert.ToHexString(bigEndian.TrimStart((byte)0));
}

using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.IdentityModel.Tokens;
using Org.BouncyCastle.Crypto.Parameters;

namespace Concord.AccessControl;

/// <summary>
/// An Ed25519 key that signs and checks JSON Web Tokens with <c>EdDSA</c> (RFC 8037). .NET has no such key type. So
/// .NET only reads the file, and Bouncy Castle does the computation.
/// </summary>
internal sealed class Ed25519Key : AsymmetricSecurityKey
{
    /// <summary>RFC 8410 section 3.</summary>
    private const string Ed25519Oid = "1.3.101.112";

    private Ed25519Key(Ed25519PrivateKeyParameters? privateKey, Ed25519PublicKeyParameters publicKey)
    {
        (Private, Public) = (privateKey, publicKey);
        CryptoProviderFactory = new() { CustomCryptoProvider = new Ed25519Provider() };
    }

    public Ed25519PrivateKeyParameters? Private { get; }

    public Ed25519PublicKeyParameters Public { get; }

    public override int KeySize => Ed25519PublicKeyParameters.KeySize * 8;

    public override PrivateKeyStatus PrivateKeyStatus =>
        Private is null ? PrivateKeyStatus.DoesNotExist : PrivateKeyStatus.Exists;

    [Obsolete("The base class requires it. Use PrivateKeyStatus instead.")]
    public override bool HasPrivateKey => Private is not null;

    /// <param name="pem">PKCS#8, as <c>openssl genpkey -algorithm ed25519</c> writes it.</param>
    /// <exception cref="CryptographicException">The text is not such a key.</exception>
    public static Ed25519Key FromPrivatePem(string pem)
    {
        var der = Block(pem, "PRIVATE KEY");
        try
        {
            // RFC 5958 section 2: version, algorithm, key; here the key is the 32 bytes in an octet string of their own
            // (RFC 8410 section 7).
            var info = new AsnReader(der, AsnEncodingRules.DER).ReadSequence();
            info.ReadInteger();
            Demand(new(info.ReadSequence().ReadObjectIdentifier()));
            var key = new Ed25519PrivateKeyParameters(
                AsnDecoder.ReadOctetString(info.ReadOctetString(), AsnEncodingRules.DER, out _)
            );
            return new(key, key.GeneratePublicKey());
        }
        catch (Exception error) when (error is AsnContentException or ArgumentException)
        {
            throw new CryptographicException("the Ed25519 key in it is damaged", error);
        }
    }

    /// <param name="pem">The public key alone, as <c>openssl pkey -pubout</c> writes it, or a certificate that has
    /// it.</param>
    /// <exception cref="CryptographicException">The text is not such a key.</exception>
    public static Ed25519Key FromPublicPem(string pem)
    {
        if (pem.Contains("BEGIN CERTIFICATE", StringComparison.Ordinal))
        {
            using var certificate = X509Certificate2.CreateFromPem(pem);
            return FromPublic(certificate.PublicKey);
        }

        return FromPublic(PublicKey.CreateFromSubjectPublicKeyInfo(Block(pem, "PUBLIC KEY"), out _));
    }

    private static Ed25519Key FromPublic(PublicKey key)
    {
        Demand(key.Oid);
        try
        {
            return new(null, new(key.EncodedKeyValue.RawData));
        }
        catch (ArgumentException error)
        {
            throw new CryptographicException("the Ed25519 key in it is damaged", error);
        }
    }

    private static void Demand(Oid found)
    {
        if (found.Value != Ed25519Oid)
        {
            throw new CryptographicException(
                $"its key is of another kind ({found.FriendlyName ?? found.Value}); "
                    + $"EdDSA needs a key from 'openssl genpkey -algorithm ed25519'"
            );
        }
    }

    private static byte[] Block(string pem, string label)
    {
        if (!PemEncoding.TryFind(pem, out var fields))
        {
            throw new CryptographicException($"it has no line '-----BEGIN {label}-----'");
        }

        var found = pem[fields.Label];
        return found == label
            ? Convert.FromBase64String(pem[fields.Base64Data])
            : throw new CryptographicException(
                $"it has '-----BEGIN {found}-----' where '-----BEGIN {label}-----' is needed"
            );
    }
}

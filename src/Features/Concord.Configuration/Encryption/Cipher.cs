using System.Security.Cryptography;

namespace Concord.Configuration.Encryption;

/// <summary>AES-256-GCM as nonce, ciphertext and tag. Random nonces are safe for 2^32 values under one key.</summary>
internal static class Cipher
{
    public const int KeyBytes = 32;

    public const int OverheadBytes = NonceBytes + TagBytes;

    private const int NonceBytes = 12;

    private const int TagBytes = 16;

    public static AesGcm Of(byte[] key) => new(key, TagBytes);

    public static byte[] Seal(this AesGcm key, ReadOnlySpan<byte> plain, ReadOnlySpan<byte> associated)
    {
        var box = new byte[plain.Length + OverheadBytes];
        var nonce = box.AsSpan(..NonceBytes);
        RandomNumberGenerator.Fill(nonce);
        key.Encrypt(nonce, plain, box.AsSpan(NonceBytes..^TagBytes), box.AsSpan(^TagBytes..), associated);
        return box;
    }

    /// <exception cref="CryptographicException">The key, the box or the associated data is wrong.</exception>
    public static byte[] Open(this AesGcm key, ReadOnlySpan<byte> box, ReadOnlySpan<byte> associated)
    {
        if (box.Length < OverheadBytes)
        {
            throw new CryptographicException("The ciphertext is truncated.");
        }

        var plain = new byte[box.Length - OverheadBytes];
        key.Decrypt(box[..NonceBytes], box[NonceBytes..^TagBytes], box[^TagBytes..], plain, associated);
        return plain;
    }
}

using System.Security.Cryptography;

namespace Concord.Configuration.Encryption;

/// <summary>A master key from a file or an environment variable: 32 random bytes in Base64.</summary>
public sealed class LocalMasterKey : IMasterKey
{
    private readonly byte[] _key;

    private LocalMasterKey(byte[] key) => _key = key;

    public string Id => "local:" + Convert.ToHexStringLower(SHA256.HashData(_key), 0, 4);

    private static ReadOnlySpan<byte> Purpose => "concord data key 1"u8;

    public static string Generate() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(Cipher.KeyBytes));

    /// <param name="text">At least one key. White space or commas separate them.</param>
    /// <param name="source">Names the text in errors, which never quote it.</param>
    /// <exception cref="MasterKeyException">The text holds something else.</exception>
    public static IReadOnlyList<IMasterKey> Parse(string text, string source)
    {
        var words = text.Split([' ', '\t', '\r', '\n', ','], StringSplitOptions.RemoveEmptyEntries);
        return [.. words.DefaultIfEmpty("").Select(ParseOne)];

        LocalMasterKey ParseOne(string word, int index)
        {
            var key = new byte[Cipher.KeyBytes];
            return Convert.TryFromBase64String(word, key, out var length) && length == key.Length
                ? new(key)
                : throw new MasterKeyException(
                    $"{source}: entry {index + 1} is not a master key. 'concord secrets keygen' prints one."
                );
        }
    }

    public string Wrap(byte[] dataKey)
    {
        using var cipher = Cipher.Of(_key);
        return Convert.ToBase64String(cipher.Seal(dataKey, Purpose));
    }

    public byte[] Unwrap(string wrapped)
    {
        using var cipher = Cipher.Of(_key);
        try
        {
            return cipher.Open(Convert.FromBase64String(wrapped), Purpose);
        }
        catch (Exception e) when (e is CryptographicException or FormatException)
        {
            throw new MasterKeyException($"The master key {Id} does not decrypt the stored data key.", e);
        }
    }
}

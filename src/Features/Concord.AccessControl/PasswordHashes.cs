using System.Buffers;
using System.Buffers.Text;
using System.Text;
using BCrypt.Net;

namespace Concord.AccessControl;

/// <summary>
/// bcrypt hashes. They are slow on purpose, so they must not be computed while the log is applied, or on the caller's
/// thread.
/// </summary>
public static class PasswordHashes
{
    /// <summary>
    /// bcrypt ignores everything after this length. A longer password would be accepted even without its last part, so
    /// this server refuses to set one. Users from etcd may have one, and it stays valid.
    /// </summary>
    public const int PasswordBytesMax = 72;

    public const int CostMin = 4;

    /// <summary>
    /// A check of a hash with cost 16 takes some seconds. The format allows a cost up to 31, for which it takes days.
    /// </summary>
    public const int CostMax = 16;

    private const int HashLength = 60;

    private static readonly SearchValues<char> Digits = SearchValues.Create(
        "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
    );

    public static bool IsTooLong(string password) => Encoding.UTF8.GetByteCount(password) > PasswordBytesMax;

    /// <summary>A beginning with the same hash. bcrypt refuses half of a surrogate pair.</summary>
    public static string UsedPart(string password) =>
        password.Length <= PasswordBytesMax
            ? password
            : password[..(PasswordBytesMax + (char.IsLowSurrogate(password[PasswordBytesMax]) ? 1 : 0))];

    /// <summary>
    /// The shortest password with the same hash, in UTF-8. bcrypt repeats a password and a NUL character until it has
    /// <see cref="PasswordBytesMax"/> bytes. So countless spellings of each password are correct.
    /// </summary>
    public static byte[] Shortest(string password)
    {
        var once = Encoding.UTF8.GetBytes(UsedPart(password) + '\0');
        var key = new byte[PasswordBytesMax];
        for (var i = 0; i < key.Length; i++)
        {
            key[i] = once[i % once.Length];
        }

        for (var end = 0; end < key.Length; end++)
        {
            if (key[end] == 0 && key.AsSpan().StartsWith(key.AsSpan(end + 1)))
            {
                return key[..end];
            }
        }

        return key;
    }

    public static string Hash(string password, int cost) => BCrypt.Net.BCrypt.HashPassword(password, cost);

    public static bool Verify(string password, string hash)
    {
        try
        {
            return BCrypt.Net.BCrypt.Verify(password, hash);
        }
        catch (SaltParseException)
        {
            // The hash came from an imported backup and is not a bcrypt hash. No password matches it.
            return false;
        }
    }

    /// <summary>
    /// Reads a hash that a client made itself. It has the form that bcrypt writes, or that form in Base64, as in etcd's
    /// message. Returns null if it has neither form, or if its cost is too high for each sign-in on this server.
    /// </summary>
    public static string? Read(string given)
    {
        var text = given;
        if (!given.StartsWith('$'))
        {
            var bytes = new byte[Base64.GetMaxDecodedFromUtf8Length(given.Length)];
            if (!Convert.TryFromBase64String(given, bytes, out var length))
            {
                return null;
            }

            text = Encoding.ASCII.GetString(bytes.AsSpan(0, length));
        }

        var isHash =
            text.Length == HashLength
            && text[0] == '$'
            && text[1] == '2'
            && text[2] is 'a' or 'b' or 'y'
            && text[3] == '$'
            && text[6] == '$'
            && int.TryParse(text.AsSpan(4, 2), out var cost)
            && cost is >= CostMin and <= CostMax
            && text.AsSpan(7).IndexOfAnyExcept(Digits) < 0;
        return isHash ? text : null;
    }
}

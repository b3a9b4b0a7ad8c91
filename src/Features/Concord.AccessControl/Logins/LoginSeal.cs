using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.AccessControl.Logins;

/// <summary>
/// Signs a <see cref="Login"/> with the key that signs tokens, so every member can check it. Stored sessions are signed
/// too: the permission to write their keys must not be enough to become another user.
/// </summary>
/// <remarks><c>version (1 byte), login, signature</c></remarks>
/// <param name="use">A signature for one purpose is not valid for another.</param>
internal sealed class LoginSeal(IStore store, TimeProvider time, string use)
{
    public const byte Version = 1;

    private const int SignatureBytes = 16;

    /// <summary>From RFC 8628: without vowels, no code is a word. Eight of them have 34 bits.</summary>
    private const string CodeLetters = "BCDFGHJKLMNPQRSTVWXZ";

    public byte[] Seal(TokenKey key, Login login)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Version);
        login.Write(writer);
        writer.Write(Sign(key, use, bytes.ToArray()));
        return bytes.ToArray();
    }

    /// <summary>Null if it is not genuine, or its key is too old.</summary>
    public Login? Open(AuthState state, byte[] signed)
    {
        if (KeyOf(state, signed) is null)
        {
            return null;
        }

        using var reader = new BinaryReader(new MemoryStream(signed[1..]));
        return Login.Read(reader);
    }

    /// <summary>The user code of a genuine request, such as WDJB-MJHT. The request does not reveal it.</summary>
    public string CodeOf(AuthState state, byte[] signed)
    {
        var number = BinaryPrimitives.ReadUInt64LittleEndian(Sign(KeyOf(state, signed)!, "user code", signed));
        var code = new StringBuilder();
        for (; code.Length < 8; number /= (ulong)CodeLetters.Length)
        {
            code.Append(CodeLetters[(int)(number % (ulong)CodeLetters.Length)]);
        }

        return code.Insert(4, '-').ToString();
    }

    private TokenKey? KeyOf(AuthState state, byte[] signed) =>
        signed is [Version, ..] && signed.Length > SignatureBytes
            ? Array.Find([state.Key, state.FormerKey], key => key is not null && HasSigned(key, signed))
            : null;

    private bool HasSigned(TokenKey key, ReadOnlySpan<byte> signed) =>
        time.GetUtcNow() - DateTimeOffset.FromUnixTimeSeconds(key.MadeUnixSeconds) < TokenKeyRotation.IsKnownFor
        && CryptographicOperations.FixedTimeEquals(
            Sign(key, use, signed[..^SignatureBytes]),
            signed[^SignatureBytes..]
        );

    /// <summary>With the cluster id, a restored copy does not accept the sessions of the original.</summary>
    private byte[] Sign(TokenKey key, string purpose, ReadOnlySpan<byte> bytes)
    {
        var label = Encoding.UTF8.GetBytes(FormattableString.Invariant($"{store.Status.ClusterId:x16} {purpose}"));
        return HMACSHA256.HashData(HMACSHA256.HashData(key.Secret.Span, label), bytes)[..SignatureBytes];
    }
}

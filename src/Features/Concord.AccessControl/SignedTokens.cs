using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Concord.Admission;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.AccessControl;

/// <summary>
/// Tokens of <c>--auth-token simple</c>. They are opaque to clients. They are signed with a key that all members share
/// in their replicated state. So any member recognises a token without asking another member, also after a restart.
/// Issuing a token writes nothing.
/// </summary>
/// <remarks>
/// <code>
/// version (1 byte), number of the key, revision of the rights, issued (Unix ms), random (8 bytes each), user (UTF-8),
/// signature
/// </code>
/// The signature is HMAC-SHA256, cut to 24 bytes. Its key is derived from the shared key and the cluster id. So a
/// cluster that was restored from a copy does not accept the tokens of the original. On the member where a token is
/// used, the TTL counts from its last use. It counts from the time of issue on other members, and also if too many
/// other tokens were used since. A token is never valid for longer than its key.</remarks>
/// <param name="use">A token for one purpose is not valid for another.</param>
public sealed class SignedTokens(ulong clusterId, TimeSpan ttl, TimeProvider time, string use = "") : TokenIssuer
{
    private const byte Version = 1;
    private const byte EarlyVersion = 2;
    private const int UserOffset = 33;
    private const int SignatureBytes = 24;

    /// <summary>
    /// The number of tokens whose use is remembered. Two of these lists take about 30 MB. For further tokens, the
    /// lifetime counts from the time of issue.
    /// </summary>
    private const int UsesMax = 50_000;

    private readonly Recent<TokenId, Use> _uses = new(UsesMax, ttl, time);
    private volatile Derived? _derived;

    /// <summary>A genuine token and when it was used last.</summary>
    private sealed class Use(Caller caller, long keyNumber, long lastUsed)
    {
        public Caller Caller { get; } = caller;

        public long KeyNumber { get; } = keyNumber;

        public long LastUsed { get; set; } = lastUsed;
    }

    private sealed record Derived(TokenKey Of, byte[] Key);

    /// <summary>
    /// Tokens can be issued while access control is off, for the key that enabling it will make. The hash of the user's
    /// password signs them. That hash is in old backups too, so they count only until that first key is replaced.
    /// </summary>
    public bool AllowsEarly { get; init; }

    public override string Issue(AuthState state, string user) =>
        Issue(state, user, BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))));

    /// <param name="id">The random part. A renewed session keeps it.</param>
    public string Issue(AuthState state, string user, long id)
    {
        var key = state.Key
            ?? EarlyKey(state, user, state.LastKeyNumber + 1)
            ?? throw new InvalidOperationException("A token cannot be issued while access control is off.");
        var name = Encoding.UTF8.GetBytes(user);
        var token = new byte[UserOffset + name.Length + SignatureBytes];
        token[0] = state.Key is null ? EarlyVersion : Version;
        BinaryPrimitives.WriteInt64LittleEndian(token.AsSpan(1), key.Number);
        BinaryPrimitives.WriteInt64LittleEndian(token.AsSpan(9), state.Revision);
        BinaryPrimitives.WriteInt64LittleEndian(token.AsSpan(17), time.GetUtcNow().ToUnixTimeMilliseconds());
        BinaryPrimitives.WriteInt64LittleEndian(token.AsSpan(25), id);
        name.CopyTo(token, UserOffset);
        Sign(key, token.AsSpan(0, UserOffset + name.Length), token.AsSpan(UserOffset + name.Length));
        return Base64Url.EncodeToString(token);
    }

    /// <summary>The random part of a token that was recognised.</summary>
    public static long IdOf(string token) =>
        BinaryPrimitives.ReadInt64LittleEndian(Base64Url.DecodeFromChars(token).AsSpan(25));

    /// <summary>The time of issue of a token that was recognised.</summary>
    public static DateTimeOffset IssuedAt(string token) =>
        DateTimeOffset.FromUnixTimeMilliseconds(
            BinaryPrimitives.ReadInt64LittleEndian(Base64Url.DecodeFromChars(token).AsSpan(17))
        );

    public override ValueTask<TokenVerdict> RecogniseAsync(AuthState state, string token) =>
        new(_uses.TryGet(TokenId.Of(token), out var known) ? UseAgain(state, known) : Read(state, token));

    public override Caller? Recall(AuthState state, TokenId token) =>
        _uses.TryGet(token, out var known) ? UseAgain(state, known).Caller : null;

    private TokenVerdict UseAgain(AuthState state, Use known)
    {
        var now = time.GetTimestamp();
        if (Key(state, known.KeyNumber) is null || time.GetElapsedTime(known.LastUsed, now) > ttl)
        {
            return TokenVerdict.Bad(AuthRefusal.InvalidToken);
        }

        known.LastUsed = now;
        return Evaluate(state, known.Caller);
    }

    private TokenVerdict Read(AuthState state, string token)
    {
        var bytes = new byte[Base64Url.GetMaxDecodedLength(token.Length)];
        if (
            Base64Url.DecodeFromChars(token, bytes, out _, out var length) != OperationStatus.Done
            || length <= UserOffset + SignatureBytes
            || bytes[0] is not (Version or EarlyVersion)
            // Decoding ignores spaces. With spaces, one token would have any number of forms, and each would be
            // remembered.
            || Base64Url.GetEncodedLength(length) != token.Length
        )
        {
            return TokenVerdict.Bad(AuthRefusal.InvalidToken);
        }

        var number = BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(1));
        if (number > state.LastKeyNumber)
        {
            return TokenVerdict.Ahead;
        }

        var signed = bytes.AsSpan(0, length - SignatureBytes);
        Span<byte> signature = stackalloc byte[SignatureBytes];
        var name = Encoding.UTF8.GetString(signed[UserOffset..]);
        if (
            Key(state, number) is not { } shared
            || (bytes[0] == Version ? shared : EarlyKey(state, name, number)) is not { } key
        )
        {
            return TokenVerdict.Bad(AuthRefusal.InvalidToken);
        }

        Sign(key, signed, signature);
        if (!CryptographicOperations.FixedTimeEquals(signature, bytes.AsSpan(length - SignatureBytes, SignatureBytes)))
        {
            return TokenVerdict.Bad(AuthRefusal.InvalidToken);
        }

        var issued = DateTimeOffset.FromUnixTimeMilliseconds(BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(17)));
        if (time.GetUtcNow() - issued > ttl)
        {
            return TokenVerdict.Bad(AuthRefusal.InvalidToken);
        }

        // All tokens of a user share one copy of the name.
        var caller = new Caller(
            state.User(name)?.Name ?? name,
            BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(9))
        );
        var verdict = Evaluate(state, caller);
        if (verdict.Caller is not null)
        {
            _uses.Set(TokenId.Of(token), new(caller, number, time.GetTimestamp()));
        }

        return verdict;
    }

    /// <summary>
    /// Null if the key is unknown or too old. A key is replaced when somebody signs in. Even if nobody signs in for
    /// days, an old backup must not allow making tokens.
    /// </summary>
    private TokenKey? Key(AuthState state, long number)
    {
        var key =
            state.Key?.Number == number ? state.Key
            : state.FormerKey?.Number == number ? state.FormerKey
            : null;
        return
            key is not null
            && time.GetUtcNow().ToUnixTimeSeconds() - key.MadeUnixSeconds
                < (long)TokenKeyRotation.IsKnownFor.TotalSeconds
            ? key
            : null;
    }

    private TokenKey? EarlyKey(AuthState state, string user, long number) =>
        AllowsEarly
        && state.FormerKey is null
        && state.User(user) is { HasNoPassword: false, PasswordHash: [_, ..] hash }
            ? new(number, Encoding.UTF8.GetBytes(hash), MadeUnixSeconds: 0)
            : null;

    private void Sign(TokenKey key, ReadOnlySpan<byte> token, Span<byte> signature)
    {
        Span<byte> whole = stackalloc byte[HMACSHA256.HashSizeInBytes];
        HMACSHA256.HashData(Derive(key), token, whole);
        whole[..signature.Length].CopyTo(signature);
    }

    private byte[] Derive(TokenKey key)
    {
        var derived = _derived;
        if (derived is null || !ReferenceEquals(derived.Of, key))
        {
            var id = new byte[sizeof(ulong) + use.Length];
            BinaryPrimitives.WriteUInt64LittleEndian(id, clusterId);
            Encoding.ASCII.GetBytes(use, id.AsSpan(sizeof(ulong)));
            derived = new(key, HMACSHA256.HashData(key.Secret.Span, id));
            _derived = derived;
        }

        return derived.Key;
    }
}

using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Concord.Admission;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.AccessControl;

/// <summary>The result of checking a token.</summary>
/// <param name="Caller">
/// Set only if the token is valid, or if it counts as valid when it is still ahead of the newest state.
/// </param>
/// <param name="IsAhead">
/// The token may be valid: the member that issued it has a newer state than this member. Check it again in a newer
/// state.
/// </param>
public readonly record struct TokenVerdict(Caller? Caller, AuthRefusal Refusal, bool IsAhead)
{
    public static TokenVerdict Good(Caller caller) => new(caller, default, false);

    public static TokenVerdict Bad(AuthRefusal refusal) => new(null, refusal, false);

    public static TokenVerdict Ahead => new(null, AuthRefusal.InvalidToken, true);
}

/// <summary>
/// Identifies a token in little memory. A token contains the name of its user, and can take kilobytes. So a long one is
/// known by its hash. The others are found faster by their text.
/// </summary>
public readonly record struct TokenId(string? Text, Guid Hash)
{
    private const int KeptCharactersMax = 100;

    public static TokenId Of(string token)
    {
        if (token.Length <= KeptCharactersMax)
        {
            return new(token, default);
        }

        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(MemoryMarshal.AsBytes(token.AsSpan()), hash);
        return new(null, new(hash[..16]));
    }
}

/// <summary>Makes tokens after a sign-in and recognises them later, also those of other members.</summary>
public abstract class TokenIssuer : IDisposable
{
    /// <summary>False if this server only recognises tokens.</summary>
    public virtual bool CanIssue => true;

    /// <summary>Schedules signatures. Null if a signature needs only microseconds.</summary>
    public FairScheduler? Signing { get; protected init; }

    public abstract string Issue(AuthState state, string user);

    public abstract ValueTask<TokenVerdict> RecogniseAsync(AuthState state, string token);

    /// <summary>
    /// The user of a token that was recognised recently and is still valid. This checks no signature. If the result is
    /// null, only <see cref="RecogniseAsync"/> can decide.
    /// </summary>
    public abstract Caller? Recall(AuthState state, TokenId token);

    /// <summary>Makes a token when the client's address gets a permit.</summary>
    public ValueTask<string> IssueAsync(AuthState state, string user, string address, CancellationToken cancellation) =>
        Signing?.RunAsync(address, () => Issue(state, user), cancellation) ?? new(Issue(state, user));

    public virtual void Dispose() => GC.SuppressFinalize(this);

    /// <summary>
    /// Checks the name in a genuine token against a state. It must be a user: an external issuer may write any name.
    /// </summary>
    protected static TokenVerdict Evaluate(AuthState state, Caller caller) =>
        caller.AuthRevision > state.Revision ? TokenVerdict.Ahead
        : state.User(caller.User) is { } user && user.ChangedRevision <= caller.AuthRevision ? TokenVerdict.Good(caller)
        : TokenVerdict.Bad(AuthRefusal.InvalidToken);
}

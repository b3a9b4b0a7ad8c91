using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.AccessControl;

/// <summary>
/// Sessions of the web console. A session is a token like those of the API, but the API does not accept it from other
/// clients, and it lasts for a working day instead of minutes. Every member accepts it. It ends when its user changes,
/// like a token.
/// </summary>
public sealed class ConsoleSessions(IStore store, TokenKeyRotation keys, TimeProvider time) : IDisposable
{
    /// <summary>
    /// The name prefix of users who signed in with an external identity provider. Their account and groups are checked
    /// only at sign-in. So their sessions expire a fixed time after the sign-in, not after the last page.
    /// </summary>
    public const string ProviderPrefix = "oidc:";

    /// <summary>
    /// The lifetime of a session, counted from the last page. It covers a lunch break, but not a night.
    /// </summary>
    private static readonly TimeSpan Lasts = TimeSpan.FromHours(10);

    /// <summary>
    /// A session token is replaced after this time, so that every member counts its lifetime from about its last use.
    /// </summary>
    private static readonly TimeSpan IsFresh = TimeSpan.FromMinutes(10);

    public SignedTokens Tokens { get; } = new(store.Status.ClusterId, Lasts, time, use: "console");

    public async ValueTask<string> IssueAsync(AuthState state, string user, CancellationToken cancellation) =>
        Tokens.Issue(await keys.RenewAsync(state, cancellation), user);

    /// <summary>Whether the user must sign in again although the token is valid.</summary>
    public bool IsOver(string session, Caller caller) =>
        IsOfProvider(caller) && time.GetUtcNow() - SignedTokens.IssuedAt(session) > Lasts;

    /// <summary>Renews a valid session that is getting old. Null if that is not needed, or not possible now.</summary>
    public async ValueTask<string?> RenewAsync(string session, Caller caller, CancellationToken cancellation)
    {
        if (IsOfProvider(caller) || time.GetUtcNow() - SignedTokens.IssuedAt(session) < IsFresh)
        {
            return null;
        }

        try
        {
            // Permissions are looked up by the user's name, so changes to them apply. Only a change of the user
            // invalidates a token.
            return await IssueAsync(store.View.Auth with { Revision = caller.AuthRevision }, caller.User, cancellation);
        }
        catch (StoreException)
        {
            // Without a leader, no new key can be made. The old session stays valid for hours.
            return null;
        }
    }

    public void Dispose() => Tokens.Dispose();

    private static bool IsOfProvider(Caller caller) => caller.User.StartsWith(ProviderPrefix, StringComparison.Ordinal);
}

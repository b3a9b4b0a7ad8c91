using System.Text;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.AccessControl;

/// <summary>
/// Sessions of the web console. A session is a token like those of the API, but the API does not accept it from other
/// clients, and it lasts for a working day instead of minutes. Every member accepts it. It ends when its user changes,
/// like a token, and when it is signed out.
/// </summary>
public sealed class ConsoleSessions(IStore store, TokenKeyRotation keys, TimeProvider time) : IDisposable
{
    /// <summary>
    /// The name prefix of users who signed in with an external identity provider. Their account and groups are checked
    /// only at sign-in. So their sessions expire a fixed time after the sign-in, not after the last page.
    /// </summary>
    public const string ProviderPrefix = "oidc:";

    /// <summary>
    /// A sign-out is stored under the number of the signing key of that moment. A token is valid under two successive
    /// keys, and a member may have renewed it with the next key just then. So older records can be deleted.
    /// </summary>
    private const int KeysWithSignOuts = 3;

    /// <summary>
    /// The lifetime of a session, counted from the last page. It covers a lunch break, but not a night.
    /// </summary>
    internal static readonly TimeSpan Lasts = TimeSpan.FromHours(10);

    /// <summary>
    /// A session token is replaced after this time, so that every member counts its lifetime from about its last use.
    /// </summary>
    private static readonly TimeSpan IsFresh = TimeSpan.FromMinutes(10);

    public SignedTokens Tokens { get; } = new(store.Status.ClusterId, Lasts, time, use: "console");

    public async ValueTask<string> IssueAsync(AuthState state, string user, CancellationToken cancellation) =>
        Tokens.Issue(await keys.RenewAsync(state, cancellation), user);

    /// <summary>Whether the user must sign in again although the token is valid.</summary>
    public bool IsOver(string session, Caller caller) =>
        (IsOfProvider(caller) && time.GetUtcNow() - SignedTokens.IssuedAt(session) > Lasts) || IsSignedOut(session);

    /// <summary>When a recognised session ends if it is not used again.</summary>
    public DateTimeOffset EndOf(string session, Caller caller) =>
        (IsOfProvider(caller) ? SignedTokens.IssuedAt(session) : time.GetUtcNow()) + Lasts;

    /// <summary>Ends a recognised session with all its copies and renewals, on all members.</summary>
    /// <exception cref="StoreException">It may still be valid.</exception>
    public async Task EndAsync(string session, AuditEvent audit)
    {
        // It goes on if the browser is closed at once.
        var number = (await store.ReadAsync(CancellationToken.None)).Auth.LastKeyNumber;
        var obsolete = new KeyRange(SignOutKey(0, 0), SignOutKey(Math.Max(1, number - KeysWithSignOuts + 1), 0));
        var record = new PutOperation(SignOutKey(number, SignedTokens.IdOf(session)), ReadOnlyMemory<byte>.Empty);
        var command = new WriteCommand(new TransactionOperation([], [new DeleteOperation(obsolete), record], []))
        {
            Caller = Caller.Server,
            Audit = audit,
        };
        await store.ProposeAnywayAsync(command, CancellationToken.None);
    }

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
            var state = await keys.RenewAsync(store.View.Auth with { Revision = caller.AuthRevision }, cancellation);
            return Tokens.Issue(state, caller.User, SignedTokens.IdOf(session));
        }
        catch (StoreException)
        {
            // Without a leader, no new key can be made. The old session stays valid for hours.
            return null;
        }
    }

    public void Dispose() => Tokens.Dispose();

    private bool IsSignedOut(string session)
    {
        var (view, id) = (store.View, SignedTokens.IdOf(session));
        return Enumerable
            .Range(0, KeysWithSignOuts)
            .Any(age => view.Get(SignOutKey(view.Auth.LastKeyNumber - age, id)) is not null);
    }

    private static byte[] SignOutKey(long keyNumber, long id) =>
        Encoding.UTF8.GetBytes(FormattableString.Invariant($"/concord/console/signed-out/{keyNumber:D10}/{id:x16}"));

    private static bool IsOfProvider(Caller caller) => caller.User.StartsWith(ProviderPrefix, StringComparison.Ordinal);
}

using System.Security.Cryptography.X509Certificates;
using Concord.AccessControl;
using Concord.AccessControl.Logins;
using Concord.AccessControl.Machines;
using Concord.Http.InProcess;
using Concord.Http.Tls;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.Api;

/// <summary>What a request shows about its user. It can be checked again without the request.</summary>
/// <param name="Token">If there is a token, the certificate does not count.</param>
/// <param name="CommonName">The name in the certificate of the connection, or empty.</param>
public sealed record Credentials(TokenId? Token, string CommonName);

/// <summary>
/// Finds out who makes a request: by a token, by name and password, or by the certificate of the connection.
/// </summary>
/// <param name="trustsCertificates">The connection's certificate was checked, and its common name is a user
/// (--client-cert-auth).</param>
public sealed class CallerAuthenticator(
    IStore store,
    TokenIssuer tokens,
    PasswordVerifier passwords,
    ConsoleSessions sessions,
    SignInAudit audit,
    MachineTokens machines,
    LoginSessions logins,
    bool trustsCertificates
)
{
    /// <summary>The caller, or why there is none. Used only while access control is on.</summary>
    public ValueTask<(Caller? Caller, AuthRefusal Refusal)> IdentifyAsync(HttpContext http) =>
        ForwardedClient.SessionOf(http) is { Length: > 0 } session
            ? BySessionAsync(session, http.RequestAborted)
            : IdentifyAsync(http, http.Policy().Credentials(http.Request));

    /// <summary>The same, for a protocol that has its credentials in the body.</summary>
    public ValueTask<(Caller? Caller, AuthRefusal Refusal)> IdentifyAsync(
        HttpContext http,
        RequestCredentials? claim
    ) =>
        claim switch
        {
            RequestCredentials.Token { Text: var text } when MachineTokens.HasShape(text) => ByBearerAsync(text, http),
            RequestCredentials.Password { Text: var text } when MachineTokens.HasShape(text) => ByMachineAsync(
                text,
                http
            ),
            RequestCredentials.Token token => ByTokenAsync(tokens, token.Text, http, http.RequestAborted),
            RequestCredentials.Password password => ByPasswordAsync(
                password.User,
                password.Text,
                ForwardedClient.AddressOf(http),
                http.RequestAborted
            ),
            RequestCredentials.Signature signature => BySignatureAsync(signature, http),
            RequestCredentials.Malformed malformed => new((null, malformed.Refusal)),
            null when ByCommonName(ForwardedClient.CommonNameOf(http)) is { } caller => new((caller, AuthRefusal.None)),
            _ => new((null, AuthRefusal.UserEmpty)),
        };

    /// <summary>
    /// The token or the certificate of a request from the network. Null if it has neither, or if it has a password,
    /// because the check of a password may have to wait.
    /// </summary>
    public Credentials? CredentialsOf(HttpContext http) =>
        RequestCredentials.FromHeaders(http.Request) switch
        {
            null when trustsCertificates => new(null, ForwardedClient.CommonNameOf(http)),
            RequestCredentials.Token token => new(TokenId.Of(token.Text), ""),
            _ => null,
        };

    /// <summary>
    /// The user that <c>IdentifyAsync</c> would find and that the gate would let pass. Null if that is not
    /// certain without a signature check or a newer state.
    /// </summary>
    public Caller? Recall(AuthState state, Credentials credentials) =>
        (
            credentials.Token is { } token
                ? tokens.Recall(state, token) ?? machines.Recall(state, token)
                : ByCommonName(credentials.CommonName)
        )
            is { } caller
        && AuthGate.Evaluate(state, caller, AccessLevel.User) == AuthRefusal.None
            ? caller
            : null;

    /// <summary>
    /// The user that the connection's certificate names; null if there is none, or if certificates do not name users
    /// here.
    /// </summary>
    public Caller? ByCertificate(X509Certificate2? certificate) =>
        certificate is null ? null : ByCommonName(certificate.CommonName());

    /// <summary>If there is no such user, the call is refused later, like that of a user without rights.</summary>
    private Caller? ByCommonName(string name) =>
        trustsCertificates && name.Length > 0 ? new Caller(name, store.View.Auth.Revision) : null;

    /// <summary>Signs a user in. The returned state has every change that was acknowledged before the call.</summary>
    /// <param name="address">The address that sent the password.</param>
    /// <exception cref="TooManySignInsException">Too many sign-ins are waiting already.</exception>
    /// <exception cref="StoreException">
    /// There is no leader, the server has stopped, or the call has timed out.
    /// </exception>
    public async ValueTask<(AuthState State, bool IsGood)> CheckPasswordAsync(
        string user,
        string password,
        string address,
        CancellationToken cancellation
    )
    {
        // A wrong password waits for seconds. A view would keep all values that the store drops meanwhile.
        var state = (await store.ReadAsync(cancellation).ConfigureAwait(false)).Auth;
        var isGood =
            state.IsEnabled
            && await passwords
                .VerifyAsync(user, state.User(user), password, address, cancellation)
                .ConfigureAwait(false);
        if (isGood)
        {
            audit.Succeeded(user, address, "password");
        }
        else if (state.IsEnabled)
        {
            audit.Failed(user, address, "password");
        }

        return (state, isGood);
    }

    /// <inheritdoc cref="LoginSessions.Watch"/>
    public ITimer? WatchSession(Caller? caller, Action end) => logins.Watch(caller, end);

    /// <summary>Identifies the user of a web console session.</summary>
    public async ValueTask<(Caller? Caller, AuthRefusal Refusal)> BySessionAsync(
        string session,
        CancellationToken cancellation
    )
    {
        var (caller, refusal) =
            session.Length > RequestCredentials.CharactersMax
                ? (null, AuthRefusal.InvalidToken)
                : await ByTokenAsync(sessions.Tokens, session, null, cancellation).ConfigureAwait(false);
        return caller is not null && sessions.IsOver(session, caller)
            ? (null, AuthRefusal.InvalidToken)
            : (caller, refusal);
    }

    /// <summary>With <c>--auth-token jwt</c>, the server's own tokens look like those of trusted issuers.</summary>
    private async ValueTask<(Caller?, AuthRefusal)> ByBearerAsync(string token, HttpContext http) =>
        tokens is JwtTokens
        && machines.Recall(store.View.Auth, TokenId.Of(token)) is null
        && await ByTokenAsync(tokens, token, http, http.RequestAborted).ConfigureAwait(false)
            is var own
                and not
                (null, AuthRefusal.InvalidToken)
            ? own
            : await ByMachineAsync(token, http).ConfigureAwait(false);

    private async ValueTask<(Caller?, AuthRefusal)> BySignatureAsync(
        RequestCredentials.Signature claim,
        HttpContext http
    ) => await IdentifyAsync(http, await claim.VerifyAsync(http).ConfigureAwait(false)).ConfigureAwait(false);

    private async ValueTask<(Caller?, AuthRefusal)> ByMachineAsync(string token, HttpContext http)
    {
        var result = await ByLongTokenAsync(token, ForwardedClient.AddressOf(http), http.RequestAborted)
            .ConfigureAwait(false);
        if (WatchSession(result.Caller, http.Abort) is { } revocation)
        {
            http.Response.RegisterForDisposeAsync(revocation);
        }

        if (result.Caller is { } caller && machines.BeginCall(caller) is { } call)
        {
            http.Response.RegisterForDispose(call);
        }

        // Every client opens a broken stream again, and takes its present JWT for that.
        if (!http.Policy().OutlivesJwt && JwtExpiry.Watch(result.Caller, store.Time, http.Abort) is { } expiry)
        {
            http.Response.RegisterForDisposeAsync(expiry);
        }

        return result;
    }

    private ValueTask<(Caller? Caller, AuthRefusal Refusal)> ByLongTokenAsync(
        string token,
        string address,
        CancellationToken cancellation
    ) =>
        LoginSessions.HasShape(token)
            ? logins.IdentifyAsync(token, cancellation)
            : machines.IdentifyAsync(token, address, cancellation);

    /// <summary>Identifies the user of a token of this issuer.</summary>
    /// <param name="http">Null if the check need not wait for its turn.</param>
    public async ValueTask<(Caller? Caller, AuthRefusal Refusal)> ByTokenAsync(
        TokenIssuer issuer,
        string token,
        HttpContext? http,
        CancellationToken cancellation
    )
    {
        var verdict = await RecogniseAsync(issuer, token, http, cancellation).ConfigureAwait(false);
        if (!verdict.IsAhead)
        {
            return (verdict.Caller, verdict.Refusal);
        }

        try
        {
            // A member that has applied more entries issued the token. One linearizable read makes this member catch
            // up. The call then leaves the thread that completes the calls of others.
            await store.ReadAsync(cancellation).ConfigureAwait(false);
            await Task.Yield();
            verdict = await RecogniseAsync(issuer, token, http, cancellation).ConfigureAwait(false);
            return (verdict.Caller, verdict.Refusal);
        }
        catch (StoreException)
        {
            return (null, AuthRefusal.Unavailable);
        }
    }

    private ValueTask<TokenVerdict> RecogniseAsync(
        TokenIssuer issuer,
        string token,
        HttpContext? http,
        CancellationToken cancellation
    ) =>
        issuer.Recall(store.View.Auth, TokenId.Of(token)) is { } caller ? new(TokenVerdict.Good(caller))
        : issuer.Signing is null || http is null ? issuer.RecogniseAsync(store.View.Auth, token)
        : RecogniseQueuedAsync(issuer, token, ForwardedClient.AddressOf(http), cancellation);

    private async ValueTask<TokenVerdict> RecogniseQueuedAsync(
        TokenIssuer issuer,
        string token,
        string address,
        CancellationToken cancellation
    )
    {
        using var permit = await issuer.Signing!.AcquireAsync(address, cancellation).ConfigureAwait(false);
        return await issuer.RecogniseAsync(store.View.Auth, token).ConfigureAwait(false);
    }

    /// <param name="address">The address that sent the password.</param>
    public async ValueTask<(Caller? Caller, AuthRefusal Refusal)> ByPasswordAsync(
        string user,
        string password,
        string address,
        CancellationToken cancellation
    )
    {
        // For clients that can only send a password, a token serves as one. It names its user itself.
        if (MachineTokens.HasShape(password) && password.Length <= RequestCredentials.CharactersMax)
        {
            return await ByLongTokenAsync(password, address, cancellation).ConfigureAwait(false);
        }

        try
        {
            var (state, isGood) = await CheckPasswordAsync(user, password, address, cancellation).ConfigureAwait(false);
            return isGood ? (new Caller(user, state.Revision), default) : (null, AuthRefusal.WrongPassword);
        }
        catch (TooManySignInsException)
        {
            return (null, AuthRefusal.TooBusy);
        }
        catch (StoreException)
        {
            return (null, AuthRefusal.Unavailable);
        }
    }
}

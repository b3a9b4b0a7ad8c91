using System.Globalization;
using Concord.Admission;
using Concord.Mvcc.Auth;
using Concord.Store;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Concord.AccessControl;

/// <summary>
/// Tokens of <c>--auth-token jwt,…</c>: JSON Web Tokens with etcd's claims <c>username</c>, <c>revision</c> (of the
/// permissions) and <c>exp</c>. As in etcd, any change of the permissions makes earlier tokens invalid. A token must
/// expire, so one without <c>exp</c> is refused. A token with a later revision than the present one comes from an
/// issuer that does not follow the permissions. It is valid until it expires.
/// </summary>
public sealed class JwtTokens : TokenIssuer
{
    private const string UserClaim = "username";
    private const string RevisionClaim = "revision";

    /// <summary>
    /// The number of genuine tokens that are remembered. They take a few megabytes. If there are more, the server
    /// checks their signatures again.
    /// </summary>
    private const int GenuineMax = 10_000;

    private static readonly TimeSpan GenuineKeep = TimeSpan.FromMinutes(5);

    private readonly Recent<TokenId, (Caller Caller, DateTime Expires)> _genuine;
    private readonly JsonWebTokenHandler _handler = new()
    {
        SetDefaultTimesOnTokenCreation = false,
        MapInboundClaims = false,
    };
    private readonly TimeSpan _ttl;
    private readonly TimeProvider _time;
    private readonly SigningCredentials? _signing;
    private readonly TokenValidationParameters _validation;
    private readonly IDisposable? _key;

    /// <exception cref="AuthTokenOptionException">A key cannot be read or does not suit the method.</exception>
    public JwtTokens(AuthTokenOption option, TimeProvider time, FairScheduler? signing = null)
    {
        var (key, canSign, owned) = JwtKeys.Load(option);

        // A signature with a key pair can take milliseconds, and anybody can have thousands of them checked at once.
        Signing = key is SymmetricSecurityKey ? null : signing;
        _key = owned;
        _ttl = option.Ttl;
        _time = time;
        _genuine = new(GenuineMax, GenuineKeep, time);
        _signing = canSign ? new(key, option.SignMethod) : null;
        _validation = new()
        {
            ValidateIssuer = false,
            ValidateAudience = false,
            RequireExpirationTime = true,
            RequireSignedTokens = true,
            IssuerSigningKey = key,
            ValidAlgorithms = [option.SignMethod],
            ClockSkew = TimeSpan.Zero,
            LifetimeValidator = (from, until, _, _) =>
                until is { } end
                && end > time.GetUtcNow().UtcDateTime
                && (from is null || from <= time.GetUtcNow().UtcDateTime),
        };
    }

    public override bool CanIssue => _signing is not null;

    public override string Issue(AuthState state, string user) =>
        _handler.CreateToken(
            new SecurityTokenDescriptor
            {
                Claims = new Dictionary<string, object> { [UserClaim] = user, [RevisionClaim] = state.Revision },
                Expires = _time.GetUtcNow().UtcDateTime + _ttl,
                SigningCredentials = _signing,
            }
        );

    public override async ValueTask<TokenVerdict> RecogniseAsync(AuthState state, string token)
    {
        var result = await _handler.ValidateTokenAsync(token, _validation).ConfigureAwait(false);
        if (
            !result.IsValid
            || !result.Claims.TryGetValue(UserClaim, out var user)
            // The empty name stands for the server itself.
            || user is not string { Length: > 0 } name
            || !result.Claims.TryGetValue(RevisionClaim, out var claim)
            || !long.TryParse(
                Convert.ToString(claim, CultureInfo.InvariantCulture),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var revision
            )
        )
        {
            return TokenVerdict.Bad(AuthRefusal.InvalidToken);
        }

        if (revision != state.Revision)
        {
            return revision < state.Revision
                ? TokenVerdict.Bad(AuthRefusal.OldRevision)
                : TokenVerdict.Ahead with
                {
                    Caller = new(name, revision),
                };
        }

        // All tokens of a user share one copy of the name.
        var verdict = Evaluate(state, new(state.User(name)?.Name ?? name, revision));
        if (verdict.Caller is { } caller)
        {
            _genuine.Set(TokenId.Of(token), (caller, result.SecurityToken.ValidTo));
        }

        return verdict;
    }

    public override Caller? Recall(AuthState state, TokenId token) =>
        _genuine.TryGet(token, out var known)
        && known.Expires > _time.GetUtcNow().UtcDateTime
        && known.Caller.AuthRevision == state.Revision
            ? Evaluate(state, known.Caller).Caller
            : null;

    public override void Dispose()
    {
        _key?.Dispose();
        base.Dispose();
    }
}

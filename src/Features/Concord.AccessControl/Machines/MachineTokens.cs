using System.Security.Cryptography;
using Concord.AccessControl.Logins;
using Concord.Admission;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.AccessControl.Machines;

/// <summary>
/// Recognises access tokens and the JWTs of trusted issuers. A valid one needs no leader and no write, so a whole fleet
/// can sign in at once.
/// </summary>
public sealed class MachineTokens(
    IStore store,
    MachineDirectory directory,
    AdmissionControl admission,
    SignInAudit audit,
    TimeProvider time
)
{
    /// <summary>Each pod has its own JWT. Beyond this number, signatures are checked more often.</summary>
    private const int ProofsMax = 50_000;

    private const int LogIntervalMs = 1_000;

    /// <summary>After this time a token is checked again, because its issuer may have withdrawn the key.</summary>
    private static readonly TimeSpan ProofLifetime = TimeSpan.FromMinutes(5);

    private readonly Recent<TokenId, Proof> _proofs = new(ProofsMax, ProofLifetime, time);
    private long _loggedInterval;

    private sealed record Proof(Machine Machine, Caller Caller, DateTimeOffset Until);

    private readonly record struct Verdict(
        Proof? Proof,
        string Reason = "",
        AuthRefusal Refusal = AuthRefusal.InvalidToken
    );

    /// <summary>True if the text looks like an access token, a session or a JWT. No password is so long.</summary>
    public static bool HasShape(string text) =>
        text.Length > PasswordHashes.PasswordBytesMax
        && (
            AccessToken.HasShape(text)
            || LoginSessions.HasShape(text)
            || (text[0] == 'e' && text.AsSpan().Count('.') == 2)
        );

    /// <inheritdoc cref="TokenIssuer.Recall"/>
    public Caller? Recall(AuthState state, TokenId token)
    {
        if (
            !_proofs.TryGet(token, out var proof)
            || proof.Caller.AuthRevision != state.Revision
            || time.GetUtcNow() >= proof.Until
        )
        {
            return null;
        }

        proof.Machine.Use();
        return proof.Caller;
    }

    /// <inheritdoc cref="Machine.BeginCall"/>
    public IDisposable? BeginCall(Caller caller) =>
        directory.Current.ByUser.GetValueOrDefault(WorkloadName.Parse(caller.User)?.Rule ?? caller.User)?.BeginCall();

    public async ValueTask<(Caller? Caller, AuthRefusal Refusal)> IdentifyAsync(
        string token,
        string address,
        CancellationToken cancellation
    )
    {
        if (Recall(store.View.Auth, TokenId.Of(token)) is { } known)
        {
            return (known, AuthRefusal.None);
        }

        var isJwt = !AccessToken.HasShape(token);
        var jwt = isJwt ? ForeignJwt.Parse(token) : null;
        if (isJwt && jwt is null)
        {
            return (null, AuthRefusal.InvalidToken);
        }

        Verdict verdict;
        try
        {
            var machines = directory.Current;
            verdict = await CheckAsync(machines);

            // The token or its rule may have been created a moment ago at another member.
            if (verdict.Proof is null && (await store.ReadAsync(cancellation)).Auth.Revision != machines.State.Revision)
            {
                await Task.Yield();
                verdict = await CheckAsync(directory.Current);
            }
        }
        catch (StoreException error)
        {
            return (
                null,
                error.Failure == StoreFailure.TooManyRequests ? AuthRefusal.TooBusy : AuthRefusal.Unavailable
            );
        }

        var method = isJwt ? "jwt" : "token";
        if (verdict.Proof is not { } proof)
        {
            audit.Failed(isJwt ? "" : AccessToken.UserOf(token), address, method);
            LogSparingly(address, isJwt ? $"{verdict.Reason} ({jwt})" : verdict.Reason);
            return (null, verdict.Refusal);
        }

        _proofs.Set(TokenId.Of(token), proof);
        proof.Machine.Use();
        audit.Succeeded(proof.Caller.User, address, method);
        return (proof.Caller, AuthRefusal.None);

        ValueTask<Verdict> CheckAsync(MachineSet set) =>
            jwt is null ? new(CheckAccessToken(set, token)) : CheckJwtAsync(set, jwt, address, cancellation);
    }

    private Verdict CheckAccessToken(MachineSet machines, string token)
    {
        if (!machines.ByUser.TryGetValue(AccessToken.UserOf(token), out var machine))
        {
            return new(null, "there is no token with its name");
        }

        var credential = machine.Credential;
        var until =
            credential.ExpiresUnixMs > 0
                ? DateTimeOffset.FromUnixTimeMilliseconds(credential.ExpiresUnixMs)
                : DateTimeOffset.MaxValue;
        return time.GetUtcNow() >= until ? new(null, $"{machine.User} has expired")
            : CryptographicOperations.FixedTimeEquals(credential.TokenHash, AccessToken.Hash(token))
                ? new(new Proof(machine, machines.CallerOf(machine), until))
            : new(null, $"it is not the present {machine.User}");
    }

    private async ValueTask<Verdict> CheckJwtAsync(
        MachineSet machines,
        ForeignJwt jwt,
        string address,
        CancellationToken cancellation
    )
    {
        // Several rules can match with different keys: Kubernetes clusters often have the same issuer name.
        var verdict = new Verdict(null, "no trust rule matches its issuer, audience and claims");
        foreach (var rule in machines.Rules)
        {
            if (rule.Credential.Trust!.UserFor(rule.User, jwt.Claims) is not { } user)
            {
                continue;
            }

            if (await rule.Keys!.ForAsync(jwt.KeyId, cancellation) is not { } keys)
            {
                verdict = new(null, $"the keys of {rule.User} cannot be loaded", AuthRefusal.Unavailable);
                continue;
            }

            using var permit = await admission.Scheduler(WorkClass.ShortWork).AcquireAsync(address, cancellation);
            var now = time.GetUtcNow();
            if (await jwt.ProblemAsync(rule.Credential.Trust!, keys, now) is not { } problem)
            {
                var caller = machines.CallerOf(rule) with
                {
                    User = user,
                    Subject = jwt.Subject,
                    ExpiresUnixMs = jwt.Expires.ToUnixTimeMilliseconds(),
                };
                return new(
                    new Proof(rule, caller, jwt.Expires < now + ProofLifetime ? jwt.Expires : now + ProofLifetime)
                );
            }

            verdict = verdict with { Reason = problem };
        }

        return verdict;
    }

    private void LogSparingly(string address, string reason)
    {
        var interval = time.GetUtcNow().ToUnixTimeMilliseconds() / LogIntervalMs;
        if (Interlocked.Exchange(ref _loggedInterval, interval) != interval)
        {
            directory.Log.Refused(address, reason);
        }
    }
}

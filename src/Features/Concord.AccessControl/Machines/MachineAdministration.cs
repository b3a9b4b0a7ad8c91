using Concord.Kernel;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;
using JwtTrustRule = Concord.Protocol.V1.JwtTrustRule;
using TokenSummary = Concord.Protocol.V1.TokenSummary;

namespace Concord.AccessControl.Machines;

/// <summary>Creates, lists and removes tokens and trust rules. All of it needs the role root.</summary>
public sealed class MachineAdministration(
    IStore store,
    MachineDirectory directory,
    AuthWriter writer,
    TimeProvider time
)
{
    private const int NameCharactersMax = 64;
    private const long LifetimeSecondsMax = 100L * 365 * 24 * 3600;

    /// <returns>The text of the token, which is not stored.</returns>
    public async Task<string> CreateTokenAsync(
        RequestContext request,
        string name,
        IReadOnlyList<string> roles,
        long lifetimeSeconds
    )
    {
        if (lifetimeSeconds is < 0 or > LifetimeSecondsMax)
        {
            throw IdentityException.Invalid(
                "lifetime_seconds",
                "The lifetime of a token must be positive and at most 100 years.",
                "Leave it out for a token that does not expire."
            );
        }

        var machines = await ReadAsync(request);
        var user = MachineDirectory.TokenPrefix + name;
        Check(machines.State, name, roles);
        RequireUnused(machines.State, user, "Choose another name, or revoke that token first.");

        var (token, now) = (AccessToken.Create(name), time.GetUtcNow());
        var expires = now.AddSeconds(lifetimeSeconds);
        var credential = new MachineCredential(request.Caller?.User ?? "", now.ToUnixTimeMilliseconds())
        {
            TokenHash = AccessToken.Hash(token),
            ExpiresUnixMs = lifetimeSeconds > 0 ? expires.ToUnixTimeMilliseconds() : 0,
        };
        var detail = $"roles {string.Join(", ", roles)}; expires {(lifetimeSeconds > 0 ? $"{expires:u}" : "never")}";
        await CommitAsync(request, [.. credential.ToAdd(user, roles)], new("token.create", name) { Detail = detail });
        return token;
    }

    public async Task AddRuleAsync(RequestContext request, JwtTrustRule rule, bool replace)
    {
        var machines = await ReadAsync(request);
        Check(machines.State, rule.Name, rule.Roles);
        var (user, trust) = (MachineDirectory.RulePrefix + rule.Name, TrustedIssuer.Of(rule));
        if (trust.MapsWorkloads)
        {
            store.Require(Feature.MappedWorkloads);
        }

        AuthChange[] removal = replace && machines.ByUser.ContainsKey(user) ? [new DeleteUser(user)] : [];
        if (removal.Length == 0)
        {
            RequireUnused(machines.State, user, "Choose another name, or replace that rule.");
        }

        // A mistake shows now and not at the first deployment. But anonymous callers must not send the server anywhere.
        if (trust.Keys.Length == 0 && machines.State.IsEnabled)
        {
            IssuerClient.ParseKeys(await IssuerClient.LoadAsync(trust));
        }

        var credential = new MachineCredential(request.Caller?.User ?? "", time.GetUtcNow().ToUnixTimeMilliseconds())
        {
            Trust = trust,
        };
        var claims = string.Join(' ', trust.Claims.Select(static claim => $"{claim.Key}={claim.Value}"));
        var audit = new AuditEvent(removal.Length > 0 ? "trust.replace" : "trust.add", rule.Name)
        {
            Detail = $"roles {string.Join(", ", rule.Roles)}; iss={trust.Issuer} aud={trust.Audience} {claims}",
        };
        await CommitAsync(request, [.. removal, .. credential.ToAdd(user, rule.Roles)], audit);
        if (removal.Length > 0)
        {
            await DeleteKeysAsync(user);
        }
    }

    public Task RevokeTokenAsync(RequestContext request, string name) =>
        RemoveAsync(request, MachineDirectory.TokenPrefix + name, new("token.revoke", name), "token");

    public Task DeleteRuleAsync(RequestContext request, string name) =>
        RemoveAsync(request, MachineDirectory.RulePrefix + name, new("trust.delete", name), "trust rule");

    public async Task<IEnumerable<TokenSummary>> ListTokensAsync(RequestContext request)
    {
        var machines = await ReadAsync(request);
        return machines
            .ByUser.Values.Except(machines.Rules)
            .OrderBy(static token => token.User, StringComparer.Ordinal)
            .Select(token => new TokenSummary
            {
                Name = token.Name,
                Roles = { machines.RolesOf(token) },
                CreatedBy = token.Credential.CreatedBy,
                CreatedUnixMs = token.Credential.CreatedUnixMs,
                ExpiresUnixMs = token.Credential.ExpiresUnixMs,
                LastUsedUnixMs = LastUse(token),
            });
    }

    /// <summary>In the order in which they are tried.</summary>
    public async Task<IEnumerable<JwtTrustRule>> ListRulesAsync(RequestContext request)
    {
        var machines = await ReadAsync(request);
        return from rule in machines.Rules
            let trust = rule.Credential.Trust!
            select new JwtTrustRule
            {
                Name = rule.Name,
                Issuer = trust.Issuer,
                Audience = trust.Audience,
                Claims = { trust.Claims },
                Roles = { machines.RolesOf(rule) },
                Keys = trust.Keys,
                KeysUrl = trust.KeysUrl,
                CertificateAuthority = trust.Authority,
                LastUsedUnixMs = LastUse(rule),
            };
    }

    private long LastUse(Machine machine) => Math.Max(machine.UsedUnixMs, machine.StoredUse(store.View));

    private async Task RemoveAsync(RequestContext request, string user, AuditEvent audit, string what)
    {
        if (!(await ReadAsync(request)).ByUser.ContainsKey(user))
        {
            throw IdentityException.NotFound("name", $"There is no {what} '{audit.Target}'.", $"List the {what}s.");
        }

        await CommitAsync(request, [new DeleteUser(user)], audit);
        await writer.EndLeasesAsync(user);
        await DeleteKeysAsync(user);
    }

    private Task DeleteKeysAsync(string user) =>
        writer.FollowUpAsync(new WriteCommand(new DeleteOperation(Machine.KeysOf(user))));

    private Task CommitAsync(RequestContext request, IReadOnlyList<AuthChange> changes, AuditEvent audit) =>
        writer.CommitAsync(request.Caller, changes, audit.By(request), request.Cancellation);

    private async Task<MachineSet> ReadAsync(RequestContext request)
    {
        await (
            request.IsForPage ? store.ReadForPageAsync(request.Cancellation) : store.ReadAsync(request.Cancellation)
        );

        // The store completes many calls on one thread, and the work of this call would delay the others.
        await Task.Yield();
        var machines = directory.Current;
        var error = machines.State.Identify(request.Caller, out var rights);
        return error != StoreError.None ? throw IdentityException.Of(AuthRefusals.Of(error))
            : rights!.IsRoot ? machines
            : throw IdentityException.Of(AuthRefusal.PermissionDenied);
    }

    private static void Check(AuthState state, string name, IReadOnlyList<string> roles)
    {
        if (
            name.Length is 0 or > NameCharactersMax
            || !name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-')
        )
        {
            throw IdentityException.Invalid(
                "name",
                $"A name has 1 to {NameCharactersMax} letters, digits, '.', '_' and '-'.",
                "Choose one such as orders-ci."
            );
        }

        if (roles.Count == 0)
        {
            throw IdentityException.Invalid("roles", "Without a role, it could do nothing.", "Give it a role.");
        }

        if (roles.FirstOrDefault(role => role != AuthNames.Root && state.Role(role) is null) is { } unknown)
        {
            throw IdentityException.UnknownRole(unknown);
        }
    }

    private static void RequireUnused(AuthState state, string user, string remedy)
    {
        if (state.User(user) is not null)
        {
            throw new IdentityException(
                ErrorKind.WrongState,
                "already_exists",
                "name",
                $"{user} exists already.",
                remedy
            );
        }
    }
}

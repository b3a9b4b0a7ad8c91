using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Users;

/// <summary>
/// Manages tokens and trust rules, which needs the role root, and rights on configurations, which their owners may
/// manage too.
/// </summary>
public sealed class IdentitiesClient
{
    internal IdentitiesClient(CallInvoker invoker) => Api = new(invoker);

    /// <summary>For the sessions of the command line.</summary>
    internal V1.Identities.IdentitiesClient Api { get; }

    public async Task<CallerIdentity> WhoAmIAsync(CancellationToken cancellationToken = default)
    {
        var me = await Api.WhoAmIAsync(new(), cancellationToken: cancellationToken).ResponseAsync.ConfigureAwait(false);
        return new(Optional(me.User), [.. me.Roles], Optional(me.Subject));
    }

    /// <summary>Afterwards, this client needs to be replaced by one with the new password.</summary>
    public async Task ChangeOwnPasswordAsync(
        string currentPassword,
        string newPassword,
        CancellationToken cancellationToken = default
    ) =>
        await Api.ChangeOwnPasswordAsync(
                new() { CurrentPassword = currentPassword, NewPassword = newPassword },
                cancellationToken: cancellationToken
            )
            .ResponseAsync.ConfigureAwait(false);

    /// <param name="lifetime">Null: it is valid until it is revoked.</param>
    /// <returns>The token. The servers cannot show it again.</returns>
    public async Task<string> CreateTokenAsync(
        string name,
        IEnumerable<string> roles,
        TimeSpan? lifetime = null,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.CreateTokenRequest { Name = name, Roles = { roles } };
        if (lifetime is { } limited)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(limited, TimeSpan.FromSeconds(1), nameof(lifetime));
            request.LifetimeSeconds = (long)limited.TotalSeconds;
        }

        var created = await Api.CreateTokenAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return created.Token;
    }

    public async Task<IReadOnlyList<TokenInfo>> ListTokensAsync(CancellationToken cancellationToken = default)
    {
        var list = await Api.ListTokensAsync(new(), cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return
        [
            .. list.Tokens.Select(static one => new TokenInfo(
                one.Name,
                [.. one.Roles],
                one.CreatedBy,
                DateTimeOffset.FromUnixTimeMilliseconds(one.CreatedUnixMs),
                Time(one.ExpiresUnixMs),
                Time(one.LastUsedUnixMs)
            )),
        ];
    }

    /// <summary>Also ends the open streams and the leases of the token.</summary>
    public async Task RevokeTokenAsync(string name, CancellationToken cancellationToken = default) =>
        await Api.RevokeTokenAsync(new() { Name = name }, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);

    /// <param name="replace">Replaces a rule with this name. Its clients sign in again.</param>
    public async Task AddTrustRuleAsync(
        TrustRule rule,
        bool replace = false,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(rule);
        var message = new V1.JwtTrustRule
        {
            Name = rule.Name,
            Issuer = rule.Issuer,
            Audience = rule.Audience,
            Claims = { rule.Claims.ToDictionary() },
            Roles = { rule.Roles },
            Keys = rule.Keys ?? "",
            KeysUrl = rule.KeysUrl ?? "",
            CertificateAuthority = rule.CertificateAuthority ?? "",
        };
        await Api.AddTrustRuleAsync(new() { Rule = message, Replace = replace }, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
    }

    /// <summary>The first rule that accepts a JWT applies.</summary>
    public async Task<IReadOnlyList<TrustRule>> ListTrustRulesAsync(CancellationToken cancellationToken = default)
    {
        var list = await Api.ListTrustRulesAsync(new(), cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return
        [
            .. list.Rules.Select(static one => new TrustRule(one.Name, one.Issuer, one.Audience, one.Claims, one.Roles)
            {
                Keys = Optional(one.Keys),
                KeysUrl = Optional(one.KeysUrl),
                CertificateAuthority = Optional(one.CertificateAuthority),
                LastUsed = Time(one.LastUsedUnixMs),
            }),
        ];
    }

    /// <summary>Also ends the open streams and the leases of its clients.</summary>
    public async Task DeleteTrustRuleAsync(string name, CancellationToken cancellationToken = default) =>
        await Api.DeleteTrustRuleAsync(new() { Name = name }, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);

    /// <param name="right">A name of <see cref="V1.ConfigurationRight.All"/>.</param>
    /// <param name="target"><c>APP</c> or <c>APP/ENV</c>. In both, * stands for any text.</param>
    public async Task GrantAsync(
        string role,
        string right,
        string target,
        CancellationToken cancellationToken = default
    ) =>
        await Api.GrantRightAsync(
                new()
                {
                    Role = role,
                    Right = right,
                    Target = target,
                },
                cancellationToken: cancellationToken
            )
            .ResponseAsync.ConfigureAwait(false);

    /// <param name="right">Null for all rights.</param>
    /// <param name="target">Exactly as it was granted.</param>
    public async Task RevokeAsync(
        string role,
        string? right,
        string target,
        CancellationToken cancellationToken = default
    ) =>
        await Api.RevokeRightAsync(
                new()
                {
                    Role = role,
                    Right = right ?? "",
                    Target = target,
                },
                cancellationToken: cancellationToken
            )
            .ResponseAsync.ConfigureAwait(false);

    /// <summary>Lists the grants that concern what the caller owns.</summary>
    public async Task<IReadOnlyList<RoleGrant>> ListGrantsAsync(
        string? application = null,
        CancellationToken cancellationToken = default
    )
    {
        var list = await Api.ListRightsAsync(
                new() { Application = application ?? "" },
                cancellationToken: cancellationToken
            )
            .ResponseAsync.ConfigureAwait(false);
        return [.. list.Rights.Select(static one => new RoleGrant(one.Role, one.Right, one.Target))];
    }

    private static string? Optional(string text) => text.Length > 0 ? text : null;

    private static DateTimeOffset? Time(long unixMs) =>
        unixMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(unixMs) : null;
}

using Concord.Cli.Output;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Access;

/// <summary>The JSON form of <c>concord auth</c>.</summary>
/// <param name="Revision">Counts the changes of users and roles; left out after a change.</param>
internal sealed record AccessJson(bool Enabled, ulong? Revision);

/// <summary>
/// What a command of <c>concord user</c> or <c>concord role</c> has changed. Fields that do not apply are left out.
/// </summary>
internal sealed record AccessChanged
{
    public string? User { get; init; }

    public string? Role { get; init; }

    /// <summary>added, deleted, changed, granted or revoked.</summary>
    public required string Done { get; init; }

    public IReadOnlyList<PermissionJson>? Permissions { get; init; }
}

internal sealed record UserList(IReadOnlyList<string> Users);

internal sealed record UserJson(string User, IReadOnlyList<string> Roles);

internal sealed record RoleList(IReadOnlyList<string> Roles);

internal sealed record RoleJson(string Role, IReadOnlyList<PermissionJson> Permissions);

/// <summary>One permission; <see cref="Encoding"/> says how the keys are written: text or base64.</summary>
internal sealed record PermissionJson
{
    /// <summary>read, write or readwrite.</summary>
    public required string Access { get; init; }

    public required string Encoding { get; init; }

    public required string Key { get; init; }

    /// <summary>Left out for a single key, and for a range of all keys from <see cref="Key"/> on.</summary>
    public string? End { get; init; }

    /// <summary>True for a range of all keys from <see cref="Key"/> on. Otherwise it is left out.</summary>
    public bool? ToEnd { get; init; }
}

/// <summary>What a command of <c>concord token</c> or <c>concord trust</c> has changed.</summary>
/// <param name="Done">created, revoked, added or deleted.</param>
internal sealed record MachineChanged(string Name, string Done, string? Token = null);

internal sealed record TokenList(IReadOnlyList<TokenJson> Tokens);

internal sealed record TrustRuleList(IReadOnlyList<TrustRuleJson> Rules);

internal sealed record GrantList(IReadOnlyList<GrantJson> Grants);

/// <summary>Who the servers take the caller for.</summary>
/// <param name="User">Null while access control is off.</param>
/// <param name="Subject">The claim <c>sub</c>, if the caller has sent a JWT.</param>
internal sealed record CallerIdentity(string? User, IReadOnlyList<string> Roles, string? Subject);

internal sealed record TokenJson(
    string Name,
    IReadOnlyList<string> Roles,
    string CreatedBy,
    DateTimeOffset Created,
    DateTimeOffset? Expires,
    DateTimeOffset? LastUsed
)
{
    public static TokenJson Of(V1.TokenSummary token) =>
        new(
            token.Name,
            token.Roles,
            token.CreatedBy,
            DateTimeOffset.FromUnixTimeMilliseconds(token.CreatedUnixMs),
            Json.OptionalTime(token.ExpiresUnixMs),
            Json.OptionalTime(token.LastUsedUnixMs)
        );
}

internal sealed record TrustRuleJson(
    string Name,
    string Issuer,
    string Audience,
    IReadOnlyDictionary<string, string> Claims,
    IReadOnlyList<string> Roles,
    string? Keys,
    string? KeysUrl,
    string? CertificateAuthority,
    DateTimeOffset? LastUsed
)
{
    public static TrustRuleJson Of(V1.JwtTrustRule rule) =>
        new(
            rule.Name,
            rule.Issuer,
            rule.Audience,
            rule.Claims,
            rule.Roles,
            Json.Optional(rule.Keys),
            Json.Optional(rule.KeysUrl),
            Json.Optional(rule.CertificateAuthority),
            Json.OptionalTime(rule.LastUsedUnixMs)
        );
}

internal sealed record GrantJson(string Role, string Right, string Target);

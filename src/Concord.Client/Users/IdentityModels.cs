namespace Concord.Client.Users;

/// <summary>Who the servers take a client for.</summary>
/// <param name="User">Null while access control is off.</param>
/// <param name="Subject">The claim <c>sub</c>, if the client has sent a JWT.</param>
public sealed record CallerIdentity(string? User, IReadOnlyList<string> Roles, string? Subject);

/// <summary>An access token without its secret. It acts as the user <c>token:NAME</c>.</summary>
/// <param name="LastUsed">Up to ten minutes before the true last use.</param>
public sealed record TokenInfo(
    string Name,
    IReadOnlyList<string> Roles,
    string CreatedBy,
    DateTimeOffset Created,
    DateTimeOffset? Expires,
    DateTimeOffset? LastUsed
);

/// <summary>Whoever sends a JWT that matches acts as the user <c>jwt:NAME</c>.</summary>
/// <param name="Claims">All must match. A name may be a path with dots. In a value, * stands for any text.</param>
public sealed record TrustRule(
    string Name,
    string Issuer,
    string Audience,
    IReadOnlyDictionary<string, string> Claims,
    IReadOnlyList<string> Roles
)
{
    /// <summary>The issuer's public keys as a JWK set. With null, the servers load them.</summary>
    public string? Keys { get; init; }

    /// <summary>Where the servers load the keys. With null, they use OpenID Connect discovery.</summary>
    public string? KeysUrl { get; init; }

    /// <summary>PEM certificates to trust when the keys are loaded. With null, those of the system.</summary>
    public string? CertificateAuthority { get; init; }

    /// <summary>Set in lists, as for tokens.</summary>
    public DateTimeOffset? LastUsed { get; init; }
}

/// <summary>A right of a role on configurations.</summary>
public sealed record RoleGrant(string Role, string Right, string Target);

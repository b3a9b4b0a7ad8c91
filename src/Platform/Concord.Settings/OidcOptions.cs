namespace Concord.Settings;

/// <summary>The settings for signing in to the console with an OpenID Connect provider.</summary>
public sealed record OidcOptions
{
    /// <summary>In <see cref="Roles"/>, this means everybody with an account at the provider.</summary>
    public const string Everybody = "*";

    /// <summary>Null if people can only sign in with name and password.</summary>
    public Uri? Issuer { get; init; }

    public string ClientId { get; init; } = "";

    public string ClientSecretFile { get; init; } = "";

    public IReadOnlyList<string> Scopes { get; init; } = ["openid", "profile", "email"];

    /// <summary>The claim with the name of a person.</summary>
    public string NameClaim { get; init; } = "preferred_username";

    public string GroupsClaim { get; init; } = "groups";

    /// <summary>The role for each group. A group may be listed several times.</summary>
    public IReadOnlyList<(string Group, string Role)> Roles { get; init; } = [];

    /// <summary>The address of the console for browsers. Null if it is the one in the requests.</summary>
    public Uri? Console { get; init; }
}

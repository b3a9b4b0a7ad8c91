using System.Text.Json;
using Concord.Protocol;

namespace Concord.WebConsole.Identity;

/// <summary>Collects a person's groups from the ID token and the user info, and explains their absence.</summary>
internal sealed class GroupsClaim(string path)
{
    private const int ShownClaimsMax = 30;

    private readonly SortedSet<string> _claims = new(StringComparer.Ordinal);
    private bool _isPresent;
    private bool _isOversized;

    public List<string> Names { get; } = [];

    /// <summary>Null if the provider has sent a list, even an empty one.</summary>
    public string? Problem =>
        _isPresent ? null
        : _isOversized
            ? $"The provider left out the claim '{path}' because the account is in too many groups. "
                + "Its administrator can limit the claim to the groups of this application."
        : $"The provider did not send the claim '{path}', only {string.Join(", ", _claims.Take(ShownClaimsMax))}. "
            + "Its administrator can add it, or the operator of this server can change --oidc-groups-claim.";

    public void Read(JsonElement claims)
    {
        if (ClaimPath.Values(claims, path) is { } names)
        {
            _isPresent = true;
            Names.AddRange(names);
        }

        // Entra ID replaces a long list by a reference (a "distributed claim") or by a flag.
        _isOversized |=
            (ClaimPath.Values(claims, $"_claim_names.{path}") ?? ClaimPath.Values(claims, "hasgroups")) is not null;
        _claims.UnionWith(claims.EnumerateObject().Select(static claim => claim.Name));
    }
}

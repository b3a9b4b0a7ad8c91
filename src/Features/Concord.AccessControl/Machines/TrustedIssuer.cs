using System.Text.Json;
using Concord.Protocol;
using Concord.Protocol.V1;

namespace Concord.AccessControl.Machines;

/// <summary>Which JWTs a rule accepts. <see cref="JwtTrustRule"/> explains the fields.</summary>
internal sealed record TrustedIssuer(
    string Issuer,
    string Audience,
    Dictionary<string, string> Claims,
    string Keys,
    string KeysUrl,
    string Authority
)
{
    /// <summary>Enough for a hundred keys, or for all authorities of an operating system.</summary>
    public const int BytesMax = 256 << 10;

    /// <summary>Its claims have <see cref="WorkloadClaims">placeholders</see>. Older rules have none.</summary>
    public bool MapsWorkloads { get; init; }

    /// <exception cref="IdentityException">The rule is incomplete or malformed.</exception>
    public static TrustedIssuer Of(JwtTrustRule rule)
    {
        Require(rule.CalculateSize() <= BytesMax, "rule", $"A rule has at most {BytesMax} bytes.", "Shorten it.");
        Require(rule.Issuer.Length > 0, "issuer", "The issuer is missing.", "Give the claim 'iss' of its tokens.");
        Require(
            rule.Audience.Length > 0,
            "audience",
            "Without an audience, the rule would accept tokens that were issued for other services.",
            "Choose one, such as concord, and request the tokens with it."
        );
        Require(
            rule.Claims.Count > 0 && rule.Claims.All(static claim => claim.Key.Length > 0 && claim.Value.Length > 0),
            "claims",
            "A rule needs a claim with a name and a value. Otherwise it would accept every customer of the issuer.",
            "Add one, such as sub=system:serviceaccount:shop:orders."
        );
        if (rule.Keys.Length > 0)
        {
            Require(
                rule.KeysUrl.Length + rule.CertificateAuthority.Length == 0,
                "keys",
                "A rule with keys loads none.",
                "Give either the keys, or their URL and authority."
            );
            IssuerClient.ParseKeys(rule.Keys);
        }
        else
        {
            IssuerClient.SafeUrl(rule.KeysUrl.Length > 0 ? rule.KeysUrl : rule.Issuer);
            IssuerClient.ChainPolicy(rule.CertificateAuthority);
        }

        var mapping = rule.Claims.Values.Where(WorkloadClaims.HasPlaceholder).ToList();
        if (mapping.Count > 0 && WorkloadClaims.ProblemOf(mapping) is { } problem)
        {
            throw IdentityException.Invalid(
                "claims",
                problem,
                "Write one such as sub=system:serviceaccount:{env}:{app}."
            );
        }

        return new(rule.Issuer, rule.Audience, new(rule.Claims), rule.Keys, rule.KeysUrl, rule.CertificateAuthority)
        {
            MapsWorkloads = mapping.Count > 0,
        };
    }

    /// <summary>If several rules match a JWT, the one that fixes the most characters applies.</summary>
    public int Specificity() =>
        Claims.Values.Select(PatternOf).Sum(static pattern => pattern.Length - pattern.AsSpan().Count('*'));

    /// <summary>The name under which the sender of a JWT acts. Null if the JWT does not match.</summary>
    /// <param name="user">That of this rule.</param>
    public string? UserFor(string user, JsonElement claims) =>
        !Matches(claims) ? null
        : !MapsWorkloads ? user
        : WorkloadClaims.Map(user, Claims.Where(static one => WorkloadClaims.HasPlaceholder(one.Value)), claims)?.User;

    private bool Matches(JsonElement claims) =>
        ClaimPath.Values(claims, "iss") is [var issuer]
        && issuer == Issuer
        && ClaimPath.Values(claims, "aud")?.Contains(Audience) == true
        && Claims.All(claim =>
            ClaimPath.Values(claims, claim.Key)?.Any(value => NamePattern.Matches(PatternOf(claim.Value), value))
            == true
        );

    private string PatternOf(string claim) => MapsWorkloads ? WorkloadClaims.AsWildcards(claim) : claim;

    private static void Require(bool holds, string field, string message, string remedy)
    {
        if (!holds)
        {
            throw IdentityException.Invalid(field, message, remedy);
        }
    }
}

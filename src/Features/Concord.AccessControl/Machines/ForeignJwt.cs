using System.Buffers.Text;
using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Concord.AccessControl.Machines;

/// <summary>A JWT of another issuer. Nothing in it is proven before <see cref="ProblemAsync"/> returns null.</summary>
internal sealed class ForeignJwt(JsonWebToken token, JsonElement claims)
{
    /// <summary>A pod uses its token in the second of its issue, and the issuer's clock may be ahead.</summary>
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(1);

    /// <summary>Only key pairs. With HMAC, everybody who knows the public key could sign.</summary>
    private static readonly string[] Algorithms =
    [
        "RS256",
        "RS384",
        "RS512",
        "PS256",
        "PS384",
        "PS512",
        "ES256",
        "ES384",
        "ES512",
    ];

    private static readonly JsonWebTokenHandler Handler = new();

    private readonly DateTime _validFrom = token.ValidFrom;

    public JsonElement Claims => claims;

    public string KeyId { get; } = token.Kid ?? "";

    public string Subject { get; } = token.Subject;

    /// <summary>In the past if the claim is missing.</summary>
    public DateTimeOffset Expires { get; } = new(token.ValidTo.Ticks, TimeSpan.Zero);

    /// <summary>Null if the text is malformed or names no issuer.</summary>
    public static ForeignJwt? Parse(string text)
    {
        try
        {
            var token = new JsonWebToken(text);
            var payload = Base64Url.DecodeFromChars(token.EncodedPayload);

            // JSON finds invalid Unicode only when a string is read, which must not be in the middle of a match.
            for (var reader = new Utf8JsonReader(payload); reader.Read(); )
            {
                _ = reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName ? reader.GetString() : null;
            }

            return string.IsNullOrEmpty(token.Issuer) ? null : new(token, JsonElement.Parse(payload));
        }
        catch (Exception e)
            when (e is ArgumentException or FormatException or JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Checks the lifetime and the signature. Returns the reason for a refusal.</summary>
    public async Task<string?> ProblemAsync(TrustedIssuer trust, IEnumerable<SecurityKey> keys, DateTimeOffset now)
    {
        var validation = new TokenValidationParameters
        {
            ValidIssuer = trust.Issuer,
            ValidAudience = trust.Audience,
            IssuerSigningKeys = keys,
            ValidAlgorithms = Algorithms,
            LifetimeValidator = (_, _, _, _) => now < Expires && _validFrom <= (now + ClockSkew).UtcDateTime,
        };
        return await Handler.ValidateTokenAsync(token, validation) switch
        {
            { IsValid: true } => null,
            { Exception: SecurityTokenInvalidLifetimeException } => "it has expired, is not valid yet or has no 'exp'",
            _ => "no key of the issuer has signed it",
        };
    }

    /// <summary>For the log. Anybody can choose these texts.</summary>
    public override string ToString() =>
        string.Concat(
            $"iss={token.Issuer} aud={string.Join(',', token.Audiences)} sub={Subject}"
                .Where(static c => !char.IsControl(c))
                .Take(400)
        );
}

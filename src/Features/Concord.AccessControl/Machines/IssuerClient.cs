using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Concord.Protocol;
using Microsoft.IdentityModel.Tokens;

namespace Concord.AccessControl.Machines;

/// <summary>Loads and parses an issuer's public keys. All failures are <see cref="IdentityException"/>s.</summary>
internal static class IssuerClient
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(4);

    /// <summary>Returns the JWK set. It asks only addresses that the rule or the issuer names, never a JWT.</summary>
    public static async Task<string> LoadAsync(TrustedIssuer trust)
    {
        using var handler = new SocketsHttpHandler { AllowAutoRedirect = false };
        handler.SslOptions.CertificateChainPolicy = ChainPolicy(trust.Authority);
        using var http = new HttpClient(handler)
        {
            Timeout = TimeLimit,
            MaxResponseContentBufferSize = TrustedIssuer.BytesMax,
        };
        var url = trust.KeysUrl;
        try
        {
            if (url.Length == 0)
            {
                url = $"{trust.Issuer.TrimEnd('/')}/.well-known/openid-configuration";
                using var discovery = JsonDocument.Parse(await http.GetStringAsync(SafeUrl(url)));
                url = ClaimPath.Values(discovery.RootElement, "jwks_uri") is [var found]
                    ? found
                    : throw new JsonException("The document has no jwks_uri.");
            }

            return await http.GetStringAsync(SafeUrl(url));
        }
        catch (Exception e)
            when (e is HttpRequestException or TaskCanceledException or JsonException or InvalidOperationException)
        {
            throw IdentityException.Invalid(
                "issuer",
                $"The server cannot load {url}: {(e is HttpRequestException ? e.GetBaseException() : e).Message}",
                "It must be readable without credentials. Give the issuer's certificate authority, or its keys."
            );
        }
    }

    public static IReadOnlyList<SecurityKey> ParseKeys(string text)
    {
        try
        {
            var set = new JsonWebKeySet(text);
            return set.Keys.Any(static key => !string.IsNullOrEmpty(key.D + key.K)) ? throw Bad("contains a secret key")
                : set.GetSigningKeys() is { Count: > 0 } keys ? [.. keys]
                : throw Bad("has no RSA or EC key for signatures");
        }
        catch (Exception e) when (e is ArgumentException or FormatException or CryptographicException)
        {
            throw Bad("is not valid JSON of that format");
        }

        static IdentityException Bad(string problem) =>
            IdentityException.Invalid("keys", $"The JWK set {problem}.", "Use the document at the issuer's jwks_uri.");
    }

    /// <summary>Whoever can change the keys on their way can sign in.</summary>
    public static Uri SafeUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url)
        && url is { UserInfo: "" } and ({ Scheme: "https" } or { Scheme: "http", IsLoopback: true })
            ? url
            : throw IdentityException.Invalid(
                "issuer",
                "Keys are loaded only from an https URL without credentials.",
                "Give such a URL as the issuer or for its keys, or give the keys themselves."
            );

    /// <summary>Null for the authorities of the system.</summary>
    public static X509ChainPolicy? ChainPolicy(string pem)
    {
        if (pem.Length == 0)
        {
            return null;
        }

        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        try
        {
            policy.CustomTrustStore.ImportFromPem(pem);
            return policy.CustomTrustStore.Count > 0 && !pem.Contains("PRIVATE KEY", StringComparison.Ordinal)
                ? policy
                : throw Bad();
        }
        catch (CryptographicException)
        {
            throw Bad();
        }

        static IdentityException Bad() =>
            IdentityException.Invalid(
                "certificate_authority",
                "The certificate authority must consist of PEM certificates.",
                "Use a file with 'BEGIN CERTIFICATE' and without a private key."
            );
    }
}

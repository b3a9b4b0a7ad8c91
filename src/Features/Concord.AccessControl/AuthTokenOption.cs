using Concord.Shared.Text;

namespace Concord.AccessControl;

/// <summary>The parts of a value of <c>--auth-token</c>.</summary>
/// <param name="SignMethod">The method of a JSON Web Token, with its name in RFC 7518. Empty for simple tokens.</param>
/// <param name="Ttl">The lifetime of a JSON Web Token.</param>
public sealed record AuthTokenOption(string SignMethod, string PublicKeyFile, string PrivateKeyFile, TimeSpan Ttl)
{
    public const string SimpleWord = "simple";

    private const string JwtWord = "jwt";

    private static readonly TimeSpan DefaultTtl = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Ten years. A token must expire, and an operator who asks for a longer time really wants no expiry.
    /// </summary>
    private static readonly TimeSpan LongestTtl = TimeSpan.FromDays(3650);

    private static readonly string[] Methods =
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
        "HS256",
        "HS384",
        "HS512",
        "EdDSA",
    ];

    public bool IsSimple => SignMethod.Length == 0;

    /// <summary><c>simple</c>, or <c>jwt,sign-method=METHOD,priv-key=FILE,pub-key=FILE,ttl=5m</c>.</summary>
    /// <exception cref="AuthTokenOptionException">What is wrong and what to do.</exception>
    public static AuthTokenOption Parse(string text)
    {
        var parts = text.Split(',', StringSplitOptions.TrimEntries);
        if (parts is [SimpleWord])
        {
            return new("", "", "", TimeSpan.Zero);
        }

        if (parts[0] != JwtWord)
        {
            throw new AuthTokenOptionException(
                $"'{text}' is not a kind of token; use simple, or jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE"
            );
        }

        var option = new AuthTokenOption("", "", "", DefaultTtl);
        foreach (var part in parts.Skip(1))
        {
            option = part.Split('=', 2) switch
            {
                ["sign-method", var method] when Methods.Contains(method) => option with { SignMethod = method },
                ["sign-method", var method] => throw new AuthTokenOptionException(
                    $"'{method}' is not a sign-method; use one of {string.Join(' ', Methods)}"
                ),
                ["pub-key", { Length: > 0 } file] => option with { PublicKeyFile = file },
                ["priv-key", { Length: > 0 } file] => option with { PrivateKeyFile = file },
                ["ttl", var ttl] => option with { Ttl = Duration(ttl) },
                _ => throw new AuthTokenOptionException(
                    $"'{part}' is not known; use sign-method=, pub-key=, priv-key= and ttl="
                ),
            };
        }

        return option.SignMethod.Length == 0
                ? throw new AuthTokenOptionException("jwt needs sign-method=, such as sign-method=RS256")
            : option.PublicKeyFile.Length + option.PrivateKeyFile.Length == 0
                ? throw new AuthTokenOptionException("jwt needs priv-key=FILE to sign, or pub-key=FILE to check only")
            : option;
    }

    private static TimeSpan Duration(string text) =>
        DurationText.TryParse(text, LongestTtl, out var ttl) && ttl >= TimeSpan.FromSeconds(1)
            ? ttl
            : throw new AuthTokenOptionException(
                $"'{text}' is not a time to live from 1s to {LongestTtl.TotalHours}h; "
                    + $"use numbers with their units, such as 300s, 5m or 1h30m"
            );
}

/// <summary>A value of <c>--auth-token</c> is invalid. The message has the reason and the remedy.</summary>
public sealed class AuthTokenOptionException(string message, Exception? inner = null) : Exception(message, inner);

using System.Buffers.Text;

namespace Concord.Client;

/// <summary>A user's name and password, or a token. Its text form contains only the name.</summary>
public sealed class ConcordCredentials
{
    /// <summary>The environment variable with the user: <c>name:password</c>, or the name alone.</summary>
    internal const string UserVariable = "CONCORD_USER";

    /// <summary>The environment variable with the password of a user that is named without one.</summary>
    internal const string PasswordVariable = "CONCORD_PASSWORD";

    /// <summary>The environment variable with an access token, or with the JWT of a trusted issuer.</summary>
    internal const string TokenVariable = "CONCORD_TOKEN";

    /// <summary>The environment variable with the path of a file that contains a token.</summary>
    internal const string TokenFileVariable = "CONCORD_TOKEN_FILE";

    /// <summary>A token signs in like a password. The servers ignore the name that comes with it.</summary>
    private const string TokenUser = "token";

    /// <exception cref="ArgumentException">There is no name.</exception>
    public ConcordCredentials(string user, string password)
    {
        ArgumentException.ThrowIfNullOrEmpty(user);
        ArgumentNullException.ThrowIfNull(password);
        User = user;
        Password = password;
    }

    public string User { get; }

    public string Password { get; }

    /// <summary>If true, only the servers know the user's name.</summary>
    internal bool IsToken { get; private init; }

    /// <summary>The file that is read at each sign-in. Null if there is none.</summary>
    public string? TokenFile { get; private init; }

    /// <summary>Gets a new token for each sign-in.</summary>
    internal Func<Task<string>>? Issue { get; private init; }

    /// <param name="token">An access token, or the JWT of a trusted issuer.</param>
    public static ConcordCredentials FromToken(string token)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(token);
        return new(TokenUser, token.Trim()) { IsToken = true };
    }

    /// <summary>The file is read again when the servers refuse its token, so the token can be rotated.</summary>
    public static ConcordCredentials FromTokenFile(string path)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        return new(TokenUser, "") { IsToken = true, TokenFile = Path.GetFullPath(path) };
    }

    /// <summary>The token if there is one, or else the file. Null if both are null or blank.</summary>
    internal static ConcordCredentials? FromTokenOrFile(string? token, string? path) =>
        !string.IsNullOrWhiteSpace(token) ? FromToken(token)
        : !string.IsNullOrWhiteSpace(path) ? FromTokenFile(path)
        : null;

    /// <summary>Reads <c>name:password</c>; the password may hold further colons.</summary>
    /// <param name="text">The text; null or empty: no user.</param>
    /// <param name="password">The password if the text has none.</param>
    /// <returns>Null if there is no name.</returns>
    /// <exception cref="FormatException">There is a name and no password, or the reverse.</exception>
    public static ConcordCredentials? Parse(string? text, string? password = null)
    {
        if (string.IsNullOrEmpty(text))
        {
            return null;
        }

        var colon = text.IndexOf(':', StringComparison.Ordinal);
        if (colon == 0)
        {
            throw new FormatException("The user has no name: write name:password.");
        }

        if (colon > 0)
        {
            return new(text[..colon], text[(colon + 1)..]);
        }

        return password is not null
            ? new(text, password)
            : throw new FormatException(
                $"The user '{text}' has no password: write name:password, or set {PasswordVariable}."
            );
    }

    /// <summary>The credentials from the environment variables; null if there are none.</summary>
    /// <exception cref="FormatException">There is a name but no password.</exception>
    internal static ConcordCredentials? FromEnvironment() => FromVariables(Environment.GetEnvironmentVariable);

    /// <summary>
    /// As <see cref="FromEnvironment"/>. An access token or the JWT of an issuer takes precedence over a user. Any
    /// other text in its variable is ignored: scripts keep the token of a sign-in there, for other programs.
    /// </summary>
    /// <exception cref="FormatException">There is a name but no password.</exception>
    internal static ConcordCredentials? FromVariables(Func<string, string?> variable)
    {
        ArgumentNullException.ThrowIfNull(variable);
        var token = variable(TokenVariable)?.Trim() ?? "";
        return FromTokenOrFile(CanSignIn(token) ? token : null, variable(TokenFileVariable))
            ?? Parse(variable(UserVariable), variable(PasswordVariable));
    }

    public override string ToString() => User;

    internal static ConcordCredentials FromIssuer(Func<Task<string>> issue) =>
        new(TokenUser, "") { IsToken = true, Issue = issue };

    /// <summary>The token of a sign-in can be a JWT too, but it names no issuer.</summary>
    private static bool CanSignIn(string token) =>
        token.StartsWith("concord_", StringComparison.Ordinal)
        || (
            token.Split('.') is [_, var claims, _]
            && Base64Url.IsValid(claims)
            && Base64Url.DecodeFromChars(claims).AsSpan().IndexOf("\"iss\""u8) >= 0
        );
}

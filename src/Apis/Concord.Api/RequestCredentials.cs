using System.Text;
using Concord.Protocol.Etcd;
using Concord.Store;

namespace Concord.Api;

/// <summary>Finds the credentials where a protocol has them. With null, the client's certificate counts.</summary>
public delegate RequestCredentials? CredentialReader(HttpRequest request);

/// <summary>What a request claims about its user. <see cref="CallerAuthenticator"/> checks it.</summary>
public abstract class RequestCredentials
{
    /// <summary>No valid token or pair of name and password is longer.</summary>
    public const int CharactersMax = 8 * 1024;

    private const string Basic = "Basic ";
    private const string Bearer = "Bearer ";

    /// <summary>Reads etcd's header <c>token</c>, or <c>authorization</c>: Basic, Bearer or a bare token.</summary>
    public static RequestCredentials? FromHeaders(HttpRequest request)
    {
        // python3-etcd3 sends its token twice over TLS, and etcd uses the first one.
        var values = request.Headers.TryGetValue(EtcdHeaders.Token, out var token)
            ? token
            : request.Headers.Authorization;
        return values is not [{ Length: > 0 } text, ..] ? null
            : text.Length > CharactersMax ? new Malformed(AuthRefusal.InvalidToken)
            : text.StartsWith(Basic, StringComparison.OrdinalIgnoreCase) ? FromBase64(text[Basic.Length..])
            : text.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? new Token(text[Bearer.Length..].Trim())
            : new Token(text);
    }

    /// <summary>Reads <c>USER:PASSWORD</c>.</summary>
    public static RequestCredentials FromPair(string pair) =>
        pair.IndexOf(':') is >= 0 and var colon ? new Password(pair[..colon], pair[(colon + 1)..]) : new(pair, "");

    private static RequestCredentials FromBase64(string encoded)
    {
        try
        {
            return FromPair(Encoding.UTF8.GetString(Convert.FromBase64String(encoded.Trim())));
        }
        catch (FormatException)
        {
            return new Malformed(AuthRefusal.WrongPassword);
        }
    }

    public sealed class Token(string text) : RequestCredentials
    {
        public string Text => text;
    }

    public sealed class Password(string user, string text) : RequestCredentials
    {
        public string User => user;

        public string Text => text;
    }

    /// <summary>The protocol checks it, and returns the credentials that belong to its key.</summary>
    public sealed class Signature(Func<HttpContext, Task<RequestCredentials>> verify) : RequestCredentials
    {
        public Task<RequestCredentials> VerifyAsync(HttpContext http) => verify(http);
    }

    public sealed class Malformed(AuthRefusal refusal) : RequestCredentials
    {
        public AuthRefusal Refusal => refusal;
    }
}

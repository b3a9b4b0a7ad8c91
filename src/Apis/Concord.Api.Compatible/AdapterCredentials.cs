using Concord.Store;

namespace Concord.Api.Compatible;

/// <summary>For protocols with a single field for a secret.</summary>
internal static class AdapterCredentials
{
    /// <summary>Reads a token or <c>USER:PASSWORD</c>. No token has a colon.</summary>
    public static RequestCredentials? From(string? text) =>
        string.IsNullOrEmpty(text) ? null
        : text.Length > RequestCredentials.CharactersMax ? new RequestCredentials.Malformed(AuthRefusal.InvalidToken)
        : text.Contains(':', StringComparison.Ordinal) ? RequestCredentials.FromPair(text)
        : new RequestCredentials.Token(text);
}

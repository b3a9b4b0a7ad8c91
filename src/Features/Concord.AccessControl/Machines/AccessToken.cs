using System.Security.Cryptography;
using System.Text;

namespace Concord.AccessControl.Machines;

/// <summary>
/// The text of a token: <c>concord_NAME_SECRET</c>. It needs no escaping in a URL or a header, secret scanners can find
/// it, and it is longer than any password. The secret has 256 random bits, so a fast hash is enough.
/// </summary>
internal static class AccessToken
{
    private const string Prefix = "concord_";
    private const int SecretCharacters = 64;

    public static string Create(string name) =>
        $"{Prefix}{name}_{RandomNumberGenerator.GetHexString(SecretCharacters, lowercase: true)}";

    public static bool HasShape(string text) =>
        text.Length > Prefix.Length + 1 + SecretCharacters
        && text.StartsWith(Prefix, StringComparison.Ordinal)
        && text[^(SecretCharacters + 1)] == '_';

    public static string UserOf(string token) =>
        MachineDirectory.TokenPrefix + token[Prefix.Length..^(SecretCharacters + 1)];

    public static byte[] Hash(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));
}

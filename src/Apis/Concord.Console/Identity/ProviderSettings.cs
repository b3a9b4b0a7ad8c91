namespace Concord.WebConsole.Identity;

/// <summary>The OpenID Connect provider that people can sign in with.</summary>
/// <param name="Issuer">The address of the provider.</param>
/// <param name="ReadSecret">Called at each sign-in, so that a new secret in the file needs no
/// restart.</param>
/// <param name="NameClaim">The claim with the user's name. It must be unique, and people must not be able to change
/// it to somebody else's.</param>
/// <param name="GroupsClaim">The claim with the groups that decide about the roles.</param>
/// <param name="Console">The address at which browsers reach the console; null to take it from the
/// request.</param>
public sealed record ProviderSettings(
    Uri Issuer,
    string ClientId,
    Func<string> ReadSecret,
    IReadOnlyList<string> Scopes,
    string NameClaim,
    string GroupsClaim,
    Uri? Console
)
{
    /// <summary>
    /// Anybody can make the server ask the provider, and each connection takes a file descriptor. The others wait.
    /// </summary>
    public const int ConnectionsMax = 16;

    /// <summary>
    /// The framework makes many copies of an answer, for all connections at once. This is enough for thousands of
    /// groups.
    /// </summary>
    public const int AnswerBytesMax = 512 << 10;

    /// <summary>The name of the provider for people: its host.</summary>
    public string Name => Issuer.Host;
}

/// <summary>Somebody who has signed in at the provider.</summary>
/// <param name="Subject">The provider's id of the account, which no other account ever gets.</param>
public sealed record ProvenPerson(string Name, string Subject, IReadOnlyList<string> Groups)
{
    /// <summary>Why the provider has sent no list of groups, and the remedy. Null if it has sent one.</summary>
    public string? GroupsProblem { get; init; }
}

namespace Concord.Configuration.Model;

/// <summary>Who makes a change.</summary>
/// <param name="User">The authenticated user. Empty without access control, and for the server itself.</param>
/// <param name="Author">The name for the history. The client chooses a part of it, so it proves nothing.</param>
public sealed record Actor(string User, string Author);

namespace Concord.Protocol.V1;

/// <summary>
/// An author is <c>NAME (as USER)</c> if a signed-in user's client has given a name of its own, such as
/// <c>login@host</c>. Only the user is proven.
/// </summary>
public static class AuthorName
{
    private const string As = " (as ";

    /// <summary>Null if the author has only one name.</summary>
    public static (string Given, string User)? Split(string author) =>
        author is [.., ')'] && author.LastIndexOf(As, StringComparison.Ordinal) is > 0 and var at
            ? (author[..at], author[(at + As.Length)..^1])
            : null;

    /// <summary>For people, with the user first: <c>ann (root@laptop)</c>.</summary>
    public static string Shown(string author) => Split(author) is var (given, user) ? $"{user} ({given})" : author;

    public static string Shown(IEnumerable<string> authors) => string.Join(", ", authors.Select(Shown));
}

using System.Text.RegularExpressions;
using Concord.Configuration.Storage;
using Concord.Protocol.V1;

namespace Concord.Configuration.Drafts;

/// <summary>
/// Compares authors. The command line adds the host to the name that it gives (<c>ann@laptop</c>), and Ann is the same
/// person on every host. The name of a signed-in user is compared whole, because <c>ann@a.com</c> and <c>ann@b.com</c>
/// are two users. The console gives no name, so a user alone is that user under any name. Only two different names
/// mean two people, who share an account.
/// </summary>
public static partial class People
{
    /// <summary>Each author once, except <paramref name="self"/>.</summary>
    internal static IReadOnlyList<string> Others(ConfigRights caller, IEnumerable<string> authors, string self) =>
        [
            .. authors
                .Where(author => !AreSame(caller, author, self))
                .DistinctBy(author => Person(author, caller.IsSignedIn)),
        ];

    internal static bool AreSame(ConfigRights caller, string one, string other)
    {
        var (a, b) = (Person(one, caller.IsSignedIn), Person(other, caller.IsSignedIn));
        return a.User == b.User && (a.Given == b.Given || a.Given is null || b.Given is null);
    }

    /// <summary>
    /// True if the author is the user, or is another account that has named the user, as a pipeline does. The default
    /// name of the command line, such as <c>root@runner</c>, is a login on some host and names no user.
    /// </summary>
    internal static bool Names(string author, string user)
    {
        if (author == user || AuthorName.Split(author) is not var (given, account))
        {
            return author == user;
        }

        // "ann" and "ann@a.com" are one person, but "ann@a.com" and "ann@b.com" are two.
        var (named, own) = (Address().Match(given.Trim()), Address().Match(user));
        return account == user
            || (Equal("name") && (Equal("domain") || !named.Groups["domain"].Success || !own.Groups["domain"].Success));

        bool Equal(string part) =>
            named.Groups[part].Value.Equals(own.Groups[part].Value, StringComparison.OrdinalIgnoreCase);
    }

    /// <param name="isSignedIn">While people sign in, a name that stands alone is the name of a user.</param>
    private static (string? Given, string? User) Person(string author, bool isSignedIn) =>
        AuthorName.Split(author) is var (given, user) ? ((string?)Name(given), (string?)user)
        : isSignedIn ? (null, author)
        : (Name(author), null);

    public static string Name(string given) => Host().Replace(given, "").ToUpperInvariant();

    [GeneratedRegex(@"(?<=\S)@\S+")]
    private static partial Regex Host();

    /// <summary>Matches any text. Users of single sign-on have a prefix, and a mail domain has a dot.</summary>
    [GeneratedRegex(@"^(oidc:)?(?<name>.*?)(@(?<domain>[^@.]+\.[^@]+))?$", RegexOptions.Singleline)]
    private static partial Regex Address();
}

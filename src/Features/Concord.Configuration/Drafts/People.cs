using System.Text.RegularExpressions;
using Concord.Configuration.Storage;
using Concord.Protocol.V1;

namespace Concord.Configuration.Drafts;

/// <summary>
/// Compares authors. The command line adds the host to the name that it gives (<c>ann@laptop</c>), and Ann is the same
/// person on every host. A signed-in user is one person, whatever name the client adds. The user's name is
/// compared whole, because <c>ann@a.com</c> and <c>ann@b.com</c> are two users.
/// </summary>
internal static partial class People
{
    /// <summary>Each author once, except <paramref name="self"/>.</summary>
    public static IReadOnlyList<string> Others(ConfigRights caller, IEnumerable<string> authors, string self)
    {
        var known = new HashSet<(string Given, string? User)> { Person(self, caller.IsSignedIn) };
        return authors.Where(author => known.Add(Person(author, caller.IsSignedIn))).ToList();
    }

    public static bool AreSame(ConfigRights caller, string one, string other) =>
        Person(one, caller.IsSignedIn) == Person(other, caller.IsSignedIn);

    /// <param name="isSignedIn">While people sign in, a name that stands alone is the name of a user.</param>
    private static (string Given, string? User) Person(string author, bool isSignedIn) =>
        AuthorName.Split(author) is var (_, user) ? ("", user)
        : isSignedIn ? ("", author)
        : (Name(author), null);

    public static string Name(string given) => Host().Replace(given, "").ToUpperInvariant();

    [GeneratedRegex(@"(?<=\S)@\S+")]
    private static partial Regex Host();
}

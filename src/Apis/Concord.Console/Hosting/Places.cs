using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Hosting;

/// <summary>
/// The path of a page below the console's root. All addresses in pages are relative to that root, and the page gives
/// the root relative to itself. So the console works below any path of a proxy without a setting.
/// </summary>
/// <param name="Text">Without a slash in front; empty for the first page.</param>
/// <param name="ToRoot">The relative address of the root, seen from the page: <c>../../</c>.</param>
public sealed partial record Places(string Text, string ToRoot)
{
    public const string Root = "/console";

    internal static Places Of(PathString path)
    {
        var text = path.ToUriComponent()[Root.Length..];

        // With one slash in front a link would leave the console, and with two it would lead to another server. A colon
        // in the first part would make this part a scheme.
        var place = text.TrimStart('/');
        return new(
            place.Split('/')[0].Contains(':', StringComparison.Ordinal) ? "./" + place : place,
            Up(text.Count(static one => one == '/') - 1)
        );
    }

    /// <summary>
    /// Checks an address that came with a request. The first page replaces an address outside the console.
    /// </summary>
    public static string Within(string place) => Own().IsMatch(place) ? place : "";

    /// <summary>
    /// The first part of every page's address is a plain word, so there is neither a scheme nor a host. Other
    /// characters are escaped in addresses, and could not be sent in a header.
    /// </summary>
    [GeneratedRegex(@"^[a-z]+(?:[/?][!-\[\]-~]*)?\z")]
    private static partial Regex Own();

    private static string Up(int levels) => levels == 0 ? "./" : string.Concat(Enumerable.Repeat("../", levels));
}

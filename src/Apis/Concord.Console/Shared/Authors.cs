using Concord.WebConsole.Hosting;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Shared;

/// <summary>The name that people give themselves where nobody signs in. A cookie remembers it.</summary>
internal static class Authors
{
    public const string Field = "author";

    private const string Cookie = "concord-author";

    /// <summary>The API refuses longer names. The memory of a long cookie would not be counted.</summary>
    private const int CharactersMax = 200;

    /// <summary>
    /// What the visitor has just typed, or gave earlier. A name from before the sign-in would make a user two people.
    /// </summary>
    public static string Of(Visit visit) =>
        visit.Visitor.User is not null ? ""
        : HttpMethods.IsPost(visit.Http.Request.Method) && visit.Form(Field) is { Length: > 0 } typed ? typed
        : visit.Http.Request.Cookies[Cookie] ?? "";

    /// <summary>
    /// The name in a form that was sent. Where people sign in, the server uses the name of the user instead.
    /// </summary>
    public static string Take(Visit visit)
    {
        var name = visit.Form(Field).Trim();
        if (name.Length is > 0 and <= CharactersMax)
        {
            visit.Http.Response.Cookies.Append(
                Cookie,
                name,
                new CookieOptions
                {
                    Path = "/",
                    HttpOnly = true,
                    SameSite = SameSiteMode.Strict,
                    Secure = visit.Http.Request.IsHttps,
                    MaxAge = TimeSpan.FromDays(365),
                }
            );
        }

        return name;
    }
}

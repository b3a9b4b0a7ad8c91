using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Hosting;

/// <summary>
/// The script keeps what somebody types until the server has accepted it. The script gives each form that it sends a
/// number. A cookie with this number says that the form was accepted. If the server dies before that, it sends no
/// cookie, so the text is kept.
/// </summary>
internal static partial class UnsavedTexts
{
    private const string Field = "_sent";
    private const string Cookie = "concord-taken";

    public static void TellWhenTaken(Visit visit)
    {
        var http = visit.Http;
        if (HttpMethods.IsPost(http.Request.Method) && visit.Form(Field) is var number && Number().IsMatch(number))
        {
            http.Response.OnStarting(() =>
            {
                if (http.Response.StatusCode < StatusCodes.Status400BadRequest)
                {
                    // Without HttpOnly, because the script reads it.
                    http.Response.Cookies.Append(
                        Cookie,
                        number,
                        new CookieOptions
                        {
                            Path = "/",
                            SameSite = SameSiteMode.Strict,
                            Secure = http.Request.IsHttps,
                            MaxAge = TimeSpan.FromMinutes(5),
                        }
                    );
                }

                return Task.CompletedTask;
            });
        }
    }

    [GeneratedRegex("^[a-z0-9]{1,16}$")]
    private static partial Regex Number();
}

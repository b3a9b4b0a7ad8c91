using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Hosting;

/// <summary>The colours that the visitor has chosen. The default is the system's setting.</summary>
public enum Theme
{
    System,
    Light,
    Dark,
}

internal static class Themes
{
    private const string Cookie = "concord-theme";

    public static Theme Of(HttpRequest request) =>
        request.Cookies[Cookie] switch
        {
            "light" => Theme.Light,
            "dark" => Theme.Dark,
            _ => Theme.System,
        };

    /// <summary>
    /// The choice is kept in a cookie, so that the server knows it and the page does not change its colours while it
    /// loads.
    /// </summary>
    public static Task ChooseAsync(Visit visit)
    {
        var options = new CookieOptions
        {
            Path = "/",
            SameSite = SameSiteMode.Strict,
            HttpOnly = true,
            MaxAge = TimeSpan.FromDays(365),
            Secure = visit.Http.Request.IsHttps,
        };
        visit.Http.Response.Cookies.Append(
            Cookie,
            visit.Form("theme") switch
            {
                "light" => "light",
                "dark" => "dark",
                _ => "system",
            },
            options
        );
        return visit.GoTo(Places.Within(visit.Form("back")));
    }
}

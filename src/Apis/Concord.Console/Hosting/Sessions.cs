using Concord.WebConsole.Identity;
using Concord.WebConsole.Pages.Documents;
using Concord.WebConsole.Pages.SignIn;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.WebConsole.Hosting;

/// <summary>
/// Identifies the signed-in user by a cookie that only pages accept. A form that is sent after its session has ended is
/// not lost.
/// </summary>
internal static class Sessions
{
    private const string SignInPlace = "signin";
    private const string FormType = "application/x-www-form-urlencoded";

    /// <summary>Fields of a form that is kept while its writer signs in.</summary>
    private const string Kept = "kept.";
    private const string KeptPlace = "_kept";

    /// <summary>
    /// The limit covers a conflict in the largest document. That form has two fields for each key: the key's values,
    /// and the writer's choice.
    /// </summary>
    private static readonly FormOptions FormLimits = new() { ValueCountLimit = 20_100 };

    private static readonly string[] OpenPlaces =
    [
        SignInPlace,
        "theme",
        "signout",
        ProviderPages.AskPlace,
        IdentityProvider.AnswerPlace,
    ];

    public static void Map(PageRoutes pages)
    {
        pages.Get(SignInPlace, static visit =>
            visit.ShowAsync<SignInPage>(new SignInModel(Places.Within(visit.Query("back")), null, []))
        );
        pages.Post(SignInPlace, SignInAsync);
        pages.Post("signout", SignOutAsync);
        LoginPage.Map(pages);
        pages.Post("theme", Themes.ChooseAsync);
    }

    public static string? Of(HttpContext http, IConsoleServer server) => http.Request.Cookies[Cookie(http, server)];

    public static void Renew(HttpContext http, IConsoleServer server, Visitor visitor)
    {
        if (visitor.Renewed is { } session)
        {
            http.Response.Cookies.Append(Cookie(http, server), session, Options(http, server));
        }
    }

    /// <summary>Gives the browser a new session.</summary>
    public static void Begin(Visit visit, string session) =>
        visit.Http.Response.Cookies.Append(
            Cookie(visit.Http, visit.Server),
            session,
            Options(visit.Http, visit.Server)
        );

    /// <summary>
    /// Whether the page may be made. If not, the visit has been answered: the visitor has to sign in first.
    /// </summary>
    /// <exception cref="Microsoft.AspNetCore.Antiforgery.AntiforgeryValidationException">The form is not from a page of
    /// this visitor.</exception>
    public static async Task<bool> IsWelcomeAsync(Visit visit)
    {
        var isPost = HttpMethods.IsPost(visit.Http.Request.Method);
        if (isPost)
        {
            // No form has files. The framework would take a buffer of 64 KB for each small file, and a file descriptor
            // for each large one.
            if (
                visit
                    .Http.Request.GetTypedHeaders()
                    .ContentType?.MediaType.Equals(FormType, StringComparison.OrdinalIgnoreCase) != true
            )
            {
                throw new InvalidDataException($"Send it as {FormType}.");
            }

            // Browsers send UTF-8, like the page. In UTF-16, the framework takes seconds for one long field.
            visit.Http.Request.ContentType = FormType;
            await visit.Http.Request.ReadFormAsync(FormLimits, visit.Aborted);
        }

        if (visit.Visitor is { IsAccessChecked: true, User: null } && !OpenPlaces.Contains(visit.Place.Text))
        {
            await AskAsync(visit);
            return false;
        }

        if (isPost)
        {
            await visit.ValidateFormAsync();
        }

        return true;
    }

    /// <summary>Asks the visitor to sign in. A form that was sent is kept in the page.</summary>
    public static Task AskAsync(Visit visit)
    {
        var request = visit.Http.Request;
        if (HttpMethods.IsPost(request.Method))
        {
            return visit.ShowAsync<SignInPage>(
                SecretFields.AreInForm(visit)
                    ? new SignInModel(Origin(visit), $"Your session has ended. {KeptForm.SecretNotKept}", [])
                    : new SignInModel("", null, Fields(visit)) { KeptPlace = visit.Here },
                StatusCodes.Status401Unauthorized
            );
        }

        // Browsers do not send the cookie when somebody comes by a link on another site. They do send it when a page of
        // our own loads itself again.
        return request.Headers["Sec-Fetch-Site"] == "cross-site"
            ? visit.ShowAsync<ArrivalPage>(visit.Here)
            : visit.GoTo($"{SignInPlace}?back={Uri.EscapeDataString(visit.Here)}");
    }

    /// <summary>
    /// The form is from a page that is too old, or from another session. Its writer can review it and send it again.
    /// </summary>
    public static Task AskAgainAsync(Visit visit) =>
        visit.Place.Text == SignInPlace
            ? visit.ShowAsync<SignInPage>(
                Sent(visit) with
                {
                    Problem = "This page was open for too long. Sign in again.",
                },
                StatusCodes.Status409Conflict
            )
            : visit.ShowAsync<KeptFormPage>(KeptFormOf(visit), StatusCodes.Status409Conflict);

    /// <summary>The form could not be carried out. Its writer can send it again, or copy what is in it.</summary>
    public static Task GiveBackAsync(Visit visit, PageProblem problem) =>
        visit.Place.Text == SignInPlace
            ? visit.ShowAsync<SignInPage>(Sent(visit) with { Problem = problem.Message }, problem.Status)
            : visit.ShowAsync<KeptFormPage>(KeptFormOf(visit) with { Problem = problem }, problem.Status);

    private static async Task SignInAsync(Visit visit)
    {
        var model = Sent(visit);
        var (user, kept) = (model.User, model.Kept);
        string? session;
        try
        {
            session = await visit.Server.SignInAsync(visit.Http, user, visit.Form("password"));
        }
        catch (RpcException e)
        {
            await visit.ShowAsync<SignInPage>(
                model with
                {
                    Problem = PageProblem.Of(e).Message,
                },
                StatusCodes.Status503ServiceUnavailable
            );
            return;
        }

        if (session is null)
        {
            await visit.ShowAsync<SignInPage>(
                model with
                {
                    Problem = "The user name or the password is wrong.",
                },
                StatusCodes.Status401Unauthorized
            );
            return;
        }

        Begin(visit, session);
        await (
            kept.Count == 0
                ? visit.GoTo(model.Back)
                : visit.As(user, session).ShowAsync<KeptFormPage>(new KeptForm(model.KeptPlace, kept, Origin(visit)))
        );
    }

    private static async Task SignOutAsync(Visit visit)
    {
        visit.Http.Response.Cookies.Delete(Cookie(visit.Http, visit.Server), Options(visit.Http, visit.Server));
        try
        {
            if (visit.Visitor.User is { } user)
            {
                await visit.Server.SignOutAsync(visit.Http, user, Of(visit.Http, visit.Server)!);
            }

            await visit.GoTo("");
        }
        catch (RpcException)
        {
            const string Problem =
                "This browser is signed out, but the cluster could not record it. A copy of your session may still "
                + "work. If somebody could have one, change your password.";
            await visit
                .As(null, null)
                .ShowAsync<SignInPage>(new SignInModel("", Problem, []), StatusCodes.Status503ServiceUnavailable);
        }
    }

    /// <summary>The sign-in form as it was sent, without the password, which never appears in a page.</summary>
    private static SignInModel Sent(Visit visit) =>
        new(Places.Within(visit.Form("back")), null, KeptFields(visit))
        {
            User = visit.Form("user"),
            KeptPlace = Places.Within(visit.Form(KeptPlace)),
        };

    /// <summary>The page that has the form, by the Referer header; the first page if there is none.</summary>
    private static string Origin(Visit visit)
    {
        var page = visit.Http.Request.Headers.Referer.ToString();
        var root = page.IndexOf(Places.Root + "/", StringComparison.Ordinal);
        return root < 0 ? "" : Places.Within(page[(root + Places.Root.Length + 1)..]);
    }

    private static KeptForm KeptFormOf(Visit visit) =>
        SecretFields.AreInForm(visit)
            ? new(visit.Here, [], Origin(visit)) { HadSecret = true }
            : new(visit.Here, Fields(visit), Origin(visit));

    /// <summary>The fields to give back.</summary>
    private static List<KeyValuePair<string, string>> Fields(Visit visit) =>
        [
            .. visit
                .Http.Request.Form.Where(static field => field.Key is not (Visit.TokenField or LoginPage.CodeField))
                .SelectMany(static field => field.Value.Select(value => KeyValuePair.Create(field.Key, value ?? ""))),
        ];

    private static List<KeyValuePair<string, string>> KeptFields(Visit visit) =>
        [
            .. Fields(visit)
                .Where(static field => field.Key.StartsWith(Kept, StringComparison.Ordinal))
                .Select(static field => KeyValuePair.Create(field.Key[Kept.Length..], field.Value)),
        ];

    /// <summary>
    /// The names for http and https differ, because browsers do not let http replace a cookie of https. The gateway
    /// removes the cookies with these names (<c>ConsoleCookies</c>).
    /// </summary>
    private static string Cookie(HttpContext http, IConsoleServer server) =>
        $"concord-{(IsSecure(http.Request, server) ? "secure-" : "")}session-{server.ClusterId}";

    /// <summary>The console's public URL counts too, except for a browser that talks to this server directly.</summary>
    private static bool IsSecure(HttpRequest request, IConsoleServer server) =>
        request.IsHttps
        || (
            server.Provider?.Console is { Scheme: "https" } console
            && (request.Host.Value == console.Authority || request.Headers["X-Forwarded-Proto"] == console.Scheme)
        );

    private static CookieOptions Options(HttpContext http, IConsoleServer server) =>
        new()
        {
            Path = "/",
            HttpOnly = true,
            SameSite = SameSiteMode.Strict,
            Secure = IsSecure(http.Request, server),
        };
}

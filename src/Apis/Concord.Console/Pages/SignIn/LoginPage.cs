using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Access;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Pages.SignIn;

/// <summary>A signed-in person confirms or denies the request of <c>concord login</c>.</summary>
internal static class LoginPage
{
    /// <summary>It is never kept for another page, because only this page says which machine asks.</summary>
    public const string CodeField = "user-code";

    public static void Map(PageRoutes pages) => AccessForms.Map(pages, "login/{request}", ShowAsync, AnswerAsync);

    private static async Task ShowAsync(Visit visit)
    {
        if (visit.Query("answer") is "deny" or "confirm")
        {
            await visit.ShowAsync<LoginEndView>(
                visit.Query("answer") == "deny"
                    ? new LoginEnd("The request is denied", "Nobody was signed in, and the link no longer works.")
                    : new LoginEnd(
                        "The command line is signed in",
                        "You can close this page and return to your terminal."
                    )
            );
            return;
        }

        LoginSession asking;
        try
        {
            asking = await visit.Server.DescribeLoginAsync(visit.Http, visit.Route("request"));
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.InvalidArgument)
        {
            var problem = PageProblem.Of(e);
            await visit.ShowAsync<LoginEndView>(
                new LoginEnd("This link does not work", $"{problem.Message} {problem.Remedy}"),
                StatusCodes.Status410Gone
            );
            return;
        }

        await visit.ShowFormAsync<LoginView>(asking);
    }

    private static async Task AnswerAsync(Visit visit)
    {
        var isDenied = visit.Form("answer") == "deny";
        await visit.Server.AnswerLoginAsync(
            visit.Http,
            Sessions.Of(visit.Http, visit.Server) ?? "",
            visit.Route("request"),
            isDenied ? null : visit.Form(CodeField)
        );

        // A reload must not send the answer again.
        await visit.GoTo($"{visit.Place.Text}?answer={(isDenied ? "deny" : "confirm")}");
    }
}

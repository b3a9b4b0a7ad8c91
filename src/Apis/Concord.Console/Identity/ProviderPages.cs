using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.SignIn;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Identity;

/// <summary>Sends people to the provider, and signs them in when they come back.</summary>
internal static class ProviderPages
{
    public const string AskPlace = "signin/provider";

    private const int LoggedGroupsMax = 50;

    public static void Map(PageRoutes pages)
    {
        pages.Get(AskPlace, AskAsync);
        pages.Get(IdentityProvider.AnswerPlace, ReceiveAsync);
    }

    private static async Task AskAsync(Visit visit)
    {
        var back = Places.Within(visit.Query("back"));
        if (visit.Provider is not { } provider || !visit.Visitor.IsAccessChecked)
        {
            await visit.GoTo(back);
            return;
        }

        var refusing = Task.CompletedTask;
        try
        {
            await provider.AskAsync(visit.Http, visit.Server, back);
        }
        catch (ProviderException e)
        {
            refusing = RefuseAsync(visit, back, e, StatusCodes.Status503ServiceUnavailable);
        }

        await refusing;
    }

    private static async Task ReceiveAsync(Visit visit)
    {
        if (visit.Provider is not { } provider || !visit.Visitor.IsAccessChecked)
        {
            await visit.GoTo("");
            return;
        }

        var refusing = Task.CompletedTask;
        try
        {
            var (person, back) = await provider.ReceiveAsync(visit.Http, visit.Server);
            if (person.GroupsProblem is { } problem)
            {
                visit.Log.NoGroups(person.Name, problem);
            }
            else
            {
                visit.Log.GroupsReceived(person.Name, person.Groups.Count, person.Groups.Take(LoggedGroupsMax));
            }

            Sessions.Begin(visit, await visit.Server.SignInAsync(visit.Http, person));
            await visit.GoTo(Places.Within(back));
        }
        catch (ProviderException e)
        {
            refusing = RefuseAsync(visit, "", e, StatusCodes.Status401Unauthorized);
        }
        catch (RpcException e)
        {
            var problem = PageProblem.Of(e);
            refusing = visit.ShowAsync<SignInPage>(
                new SignInModel("", $"{problem.Message} {problem.Remedy}".Trim(), []),
                problem.Status
            );
        }

        await refusing;
    }

    /// <summary>
    /// Await this after the catch block. The error may quote a long answer, and a page that waits must not keep it.
    /// </summary>
    private static Task RefuseAsync(Visit visit, string back, ProviderException error, int status)
    {
        visit.Log.ProviderFailed(error.InnerException, error.Message);
        return visit.ShowAsync<SignInPage>(new SignInModel(back, error.Message, []), status);
    }
}

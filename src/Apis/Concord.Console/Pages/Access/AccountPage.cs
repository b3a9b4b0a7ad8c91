using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Access;

/// <summary>The visitor's own roles and password.</summary>
internal static class AccountPage
{
    public static void Map(PageRoutes pages) => AccessForms.Map(pages, "account", ShowAsync, ChangePasswordAsync);

    private static async Task ShowAsync(Visit visit) =>
        await visit.ShowFormAsync<AccountView>(
            await visit.Identities().WhoAmIAsync(new(), cancellationToken: visit.Aborted)
        );

    private static async Task ChangePasswordAsync(Visit visit)
    {
        var chosen = visit.Form("new-password");
        if (chosen != visit.Form("repeated-password"))
        {
            throw AccessForms.Invalid("The two new passwords differ.");
        }

        await visit
            .Identities()
            .ChangeOwnPasswordAsync(
                new() { CurrentPassword = visit.Form("password"), NewPassword = chosen },
                cancellationToken: visit.Aborted
            );

        // The change has ended all sessions of the user, this one too.
        if (await visit.Server.SignInAsync(visit.Http, visit.Visitor.User!, chosen) is { } session)
        {
            Sessions.Begin(visit, session);
        }

        await visit.GoTo("account?done=password");
    }
}

using System.Globalization;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Access;

public sealed record TokensModel(IReadOnlyList<TokenSummary> Tokens, IReadOnlyList<string> Roles);

/// <summary>Lists, creates and revokes access tokens.</summary>
internal static class TokensPage
{
    public const string Place = "access/tokens";

    public static void Map(PageRoutes pages) => AccessForms.Map(pages, Place, ShowAsync, ChangeAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var roles = await visit.RolesAsync();
        var list = await visit.Identities().ListTokensAsync(new(), cancellationToken: visit.Aborted);
        await visit.ShowFormAsync<TokensView>(new TokensModel(list.Tokens, roles));
    }

    private static async Task ChangeAsync(Visit visit)
    {
        if (visit.Form("do") == "delete")
        {
            await visit
                .Identities()
                .RevokeTokenAsync(new() { Name = visit.Form("which") }, cancellationToken: visit.Aborted);
            await visit.GoTo(Place);
            return;
        }

        var request = new CreateTokenRequest { Name = visit.Form("name").Trim(), Roles = { visit.ChosenRoles() } };
        if (visit.Form("days") is { Length: > 0 } text)
        {
            request.LifetimeSeconds =
                int.TryParse(text, CultureInfo.InvariantCulture, out var days) && days > 0
                    ? days * TimeSpan.SecondsPerDay
                    : throw AccessForms.Invalid("The lifetime is a positive number of days, or empty.");
        }

        // A redirect would need the token in its address, and a further read could fail and lose it.
        await visit.ShowAsync<NewToken>(
            await visit.Identities().CreateTokenAsync(request, cancellationToken: visit.Aborted)
        );
    }
}

using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Access;

public sealed record TrustModel(IReadOnlyList<JwtTrustRule> Rules, IReadOnlyList<string> Roles);

/// <summary>Lists, adds and deletes the rules for JWTs of other issuers.</summary>
internal static class TrustPage
{
    public const string Place = "access/trust";

    public static void Map(PageRoutes pages) => AccessForms.Map(pages, Place, ShowAsync, ChangeAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var roles = await visit.RolesAsync();
        var list = await visit.Identities().ListTrustRulesAsync(new(), cancellationToken: visit.Aborted);
        await visit.ShowFormAsync<TrustView>(new TrustModel(list.Rules, roles));
    }

    private static async Task ChangeAsync(Visit visit)
    {
        if (visit.Form("do") == "delete")
        {
            await visit
                .Identities()
                .DeleteTrustRuleAsync(new() { Name = visit.Form("which") }, cancellationToken: visit.Aborted);
        }
        else
        {
            await visit
                .Identities()
                .AddTrustRuleAsync(
                    new() { Rule = Sent(visit), Replace = visit.Form("replace") == "on" },
                    cancellationToken: visit.Aborted
                );
        }

        await visit.GoTo(Place);
    }

    private static JwtTrustRule Sent(Visit visit)
    {
        var rule = new JwtTrustRule
        {
            Name = visit.Form("name").Trim(),
            Issuer = visit.Form("issuer").Trim(),
            Audience = visit.Form("audience").Trim(),
            Roles = { visit.ChosenRoles() },
            Keys = visit.Form("keys").Trim(),
            KeysUrl = visit.Form("keys-url").Trim(),
            CertificateAuthority = visit.Form("authority").Trim(),
        };
        foreach (
            var line in visit
                .Form("claims")
                .Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        )
        {
            if (
                line.Split('=', 2, StringSplitOptions.TrimEntries) is not [var name, var value]
                || !rule.Claims.TryAdd(name, value)
            )
            {
                throw AccessForms.Invalid("Write one claim in a line as NAME=VALUE, and each name once.");
            }
        }

        return rule;
    }
}

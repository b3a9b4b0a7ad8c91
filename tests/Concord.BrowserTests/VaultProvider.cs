using System.Net.Http.Json;
using System.Text.Json.Nodes;
using System.Web;
using Concord.Tests.Secrets;

namespace Concord.BrowserTests;

/// <summary>A real Vault as OpenID Connect provider. It has the person maria in the group on-call.</summary>
internal sealed class VaultProvider(RealVault vault) : IDisposable
{
    private const string Provider = "identity/oidc/provider/work";

    private readonly HttpClient _http = new() { BaseAddress = new(vault.Address, "v1/") };

    public Uri Issuer => new(_http.BaseAddress!, Provider);

    public async Task<(string Id, string Secret)> RegisterAsync(Uri redirect)
    {
        await SendAsync("sys/auth/userpass", new { type = "userpass" });
        await SendAsync("auth/userpass/users/maria", new { password = "maria" });
        var person = (string)(await SignInAsync())["entity_id"]!;
        await SendAsync($"identity/entity/id/{person}", new { name = "maria" });
        await SendAsync("identity/group", new { name = "on-call", member_entity_ids = new[] { person } });
        const string Claims =
            """{"preferred_username":{{identity.entity.name}},"groups":{{identity.entity.groups.names}}}""";
        await SendAsync("identity/oidc/scope/profile", new { template = Claims });
        await SendAsync(
            "identity/oidc/client/concord",
            new { redirect_uris = redirect.AbsoluteUri, assignments = "allow_all" }
        );
        await SendAsync(Provider, new { allowed_client_ids = "*", scopes_supported = "profile" });
        var client = (await SendAsync("identity/oidc/client/concord"))["data"]!;
        return ((string)client["client_id"]!, (string)client["client_secret"]!);
    }

    /// <summary>
    /// Makes the two calls of Vault's sign-in page, which not every build has. Returns its redirect.
    /// </summary>
    public async Task<string> AuthorizeAsync(Uri asked)
    {
        var token = (string)(await SignInAsync())["client_token"]!;
        var answer = await SendAsync($"{Provider}/authorize{asked.Query}", token: token);
        var redirect = HttpUtility.ParseQueryString(asked.Query)["redirect_uri"];
        return $"{redirect}?code={answer["code"]}&state={answer["state"]}";
    }

    public void Dispose() => _http.Dispose();

    private async Task<JsonNode> SignInAsync() =>
        (await SendAsync("auth/userpass/login/maria", new { password = "maria" }))["auth"]!;

    private async Task<JsonNode> SendAsync(string route, object? body = null, string token = RealVault.Token)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, route);
        request.Headers.Add("X-Vault-Token", token);
        request.Content = body is null ? null : JsonContent.Create(body);
        using var response = await _http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{route}: {text}");
        return JsonNode.Parse(text.Length > 0 ? text : "{}")!;
    }
}

using Concord.Tests.Configs.Rest;
using Microsoft.AspNetCore.Http;

namespace Concord.Tests.Gateway;

public sealed class ConsoleCookiesTests(RestServer server) : IClassFixture<RestServer>
{
    [Theory]
    [InlineData("first", false, "concord-session-1f=x; cart=3", "cart=3")]
    [InlineData("middle", false, "a=1; concord-secure-session-1f=x; concord-theme=dark", "a=1; concord-theme=dark")]
    [InlineData("only", false, "concord-session-1f=x", "")]
    [InlineData("value", false, "a=concord-session-1f;b=2", "a=concord-session-1f;b=2")]
    [InlineData("allowed", true, "concord-session-1f=x; cart=3", "concord-session-1f=x; cart=3")]
    public async Task Instances_get_sessions_of_the_console_only_if_allowed(
        string name,
        bool isAllowed,
        string sent,
        string received
    )
    {
        await using var backend = await TestBackend.StartAsync(static http =>
            http.Response.WriteAsync(http.Request.Headers.Cookie.ToString())
        );
        await using var gateway = await TestGateway.StartAsync(server, name, passesSessions: isAllowed);
        await gateway.RegisterAsync(name, "a", backend.Url);
        await gateway.RouteAsync($$"""routes: { all: { service: {{name}}, match: { path: /x } } }""");
        using var request = new HttpRequestMessage(HttpMethod.Get, "/x") { Headers = { { "Cookie", sent } } };

        using var answer = await gateway.Http.SendAsync(request, RestServer.Patience);

        Assert.Equal(received, await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync(RestServer.Patience));
    }
}

using System.Net;
using Concord.Api;
using Concord.Server.Hosting.Web;
using Concord.Tests.Configs.Rest;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Hosting.Web;

public sealed class HeaderListsTests(RestServer server) : IClassFixture<RestServer>
{
    [Theory]
    [InlineData("/v1/apps", "Accept", HeaderLists.CharactersMax)]
    [InlineData("/openapi/v1.json", "If-Match", HeaderLists.CharactersMax)]
    [InlineData("/docs/scalar.js", "If-None-Match", HeaderLists.CharactersMax)]
    [InlineData("/v1/apps", "If-Match", 401)]
    [InlineData("/v1/apps", "If-None-Match", 401)]
    public async Task Only_the_lists_that_the_framework_parses_are_shortened(string path, string name, int length)
    {
        var http = new DefaultHttpContext { Request = { Path = path } };
        http.Request.Headers[name] = new([new('a', 200), new('b', 200)]);

        var routes = server.Services.GetRequiredService<LazyRoutes>();
        await routes.SelectPolicy(HeaderLists.Shorten(static _ => Task.CompletedTask))(http);

        Assert.Equal(length, http.Request.Headers[name].ToString().Length);
    }

    [Theory]
    [InlineData(1, HttpStatusCode.NotModified)]
    [InlineData(HeaderLists.CharactersMax, HttpStatusCode.OK)]
    public async Task A_server_searches_only_the_beginning_of_a_list_of_tags(int before, HttpStatusCode status)
    {
        const string Script = "/docs/scalar.aspnetcore.js";
        using var first = await server.SendAsync(HttpMethod.Get, Script);
        using var request = new HttpRequestMessage(HttpMethod.Get, Script);
        request.Headers.IfNoneMatch.Add(new($"\"{new string('a', before)}\""));
        request.Headers.IfNoneMatch.Add(first.Headers.ETag!);

        using var second = await server.Http.SendAsync(request, RestServer.Patience);

        Assert.Equal(status, second.StatusCode);
    }
}

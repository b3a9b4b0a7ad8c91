using Concord.Api;
using Concord.Api.Native.Rest;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Concord.Tests.Configs.Rest;

/// <summary>Anybody may ask for the description of the REST API, so a request must cost little.</summary>
public sealed class DescriptionRouteTests
{
    private int _made;

    [Fact]
    public async Task The_description_is_made_once_for_all_callers()
    {
        await using var app = Describing();
        var route = RouteOf(app);

        var answers = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => AskAsync(app, route)));
        var later = await AskAsync(app, route);

        Assert.Equal(1, _made);
        Assert.NotEmpty(later);
        Assert.All(answers, answer => Assert.Equal(later, answer));
    }

    [Fact]
    public async Task A_failed_description_is_made_again()
    {
        await using var app = Describing(failures: 1);
        var route = RouteOf(app);

        await Assert.ThrowsAsync<InsufficientMemoryException>(() => AskAsync(app, route));

        Assert.NotEmpty(await AskAsync(app, route));
    }

    /// <summary>The services of the framework would keep each name that a caller makes up.</summary>
    [Fact]
    public async Task A_caller_cannot_choose_the_name_of_the_document()
    {
        await using var app = Describing();

        Assert.Equal("/openapi/v1.json", RouteOf(app).RoutePattern.RawText);
    }

    private static async Task<byte[]> AskAsync(WebApplication app, RouteEndpoint route)
    {
        using var body = new MemoryStream();
        var http = new DefaultHttpContext { RequestServices = app.Services, Response = { Body = body } };
        await route.RequestDelegate!(http);
        return body.ToArray();
    }

    private static RouteEndpoint RouteOf(IEndpointRouteBuilder app) =>
        Assert.IsType<RouteEndpoint>(Assert.Single(app.DataSources.SelectMany(static source => source.Endpoints)));

    private WebApplication Describing(int failures = 0)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<LazyRoutes>();
        var app = builder.Build();
        DescriptionRoute.Map(app, openApi =>
            openApi.AddDocumentTransformer(
                (_, _, _) =>
                    Interlocked.Increment(ref _made) <= failures
                        ? throw new InsufficientMemoryException()
                        : Task.CompletedTask
            )
        );
        return app;
    }
}

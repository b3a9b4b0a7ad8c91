using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Concord.Tests.Compatible;

/// <summary>Stands in for an old server on loopback.</summary>
internal sealed class ReplayServer(WebApplication app) : IAsyncDisposable
{
    public Uri Url => new(app.Urls.Single());

    /// <param name="answer">Gives the status and the body.</param>
    public static async Task<ReplayServer> StartAsync(Func<HttpRequest, Task<(int Status, string Body)>> answer)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var app = builder.Build();
        app.Run(async http =>
        {
            (http.Response.StatusCode, var body) = await answer(http.Request);
            await http.Response.WriteAsync(body, http.RequestAborted);
        });
        await app.StartAsync(TestContext.Current.CancellationToken);
        return new(app);
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();
}

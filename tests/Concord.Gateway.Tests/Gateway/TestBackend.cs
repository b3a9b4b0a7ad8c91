using System.Text;
using Concord.Tests.Configs.Rest;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace Concord.Tests.Gateway;

/// <summary>A service that answers with the result of a function.</summary>
internal sealed class TestBackend : IAsyncDisposable
{
    private readonly WebApplication _app;
    private int _calls;

    private TestBackend(RequestDelegate answer, HttpProtocols protocols)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.WebHost.ConfigureKestrel(static kestrel =>
            kestrel.ResponseHeaderEncodingSelector = static _ => Encoding.UTF8
        );
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.ConfigureEndpointDefaults(listen => listen.Protocols = protocols)
        );
        _app = builder.Build();
        _app.UseWebSockets();
        _app.Run(context =>
        {
            Interlocked.Increment(ref _calls);
            return answer(context);
        });
    }

    public Uri Url => new(_app.Urls.First());

    public int Calls => Volatile.Read(ref _calls);

    public static async Task<TestBackend> StartAsync(
        RequestDelegate answer,
        HttpProtocols protocols = HttpProtocols.Http1AndHttp2
    )
    {
        var backend = new TestBackend(answer, protocols);
        await backend._app.StartAsync(RestServer.Patience);
        return backend;
    }

    /// <summary>Answers with its name and the request.</summary>
    public static Task<TestBackend> StartAsync(string name) =>
        StartAsync(context =>
            context.Response.WriteAsync(
                $"{name} {context.Request.Method} {context.Request.Path}{context.Request.QueryString} "
                    + $"{context.Request.Headers["x-from"]}"
            )
        );

    /// <summary>It accepts no more connections.</summary>
    public Task StopAsync() => _app.StopAsync(RestServer.Patience);

    public ValueTask DisposeAsync() => _app.DisposeAsync();
}

using Concord.Api;
using Concord.Http.Http2;
using Concord.Server.Hosting;
using Concord.Tests.Tls;
using Concord.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using static Concord.Tests.Hosting.StrictHttp2Client;

namespace Concord.Tests.Hosting;

public sealed class AbortedCallTests
{
    private const int Cancel = 8;

    /// <summary>Whether the gRPC library logs the exception is a race, so the test does it in its name.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_reset_or_a_disconnect_is_not_logged_but_other_failures_are(bool resets)
    {
        var read = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var server = await StartAsync(http =>
        {
            Task reading = http.Request.BodyReader.ReadAsync(CancellationToken.None).AsTask();
            read.SetResult(reading);
            return reading;
        });
        using (var client = await ConnectAsync(server.UrlsOf("test")[0]))
        {
            var call = client.Begin(Block([0x04, .. Text("/")]));
            await client.PingAsync();
            await read.Task;
            if (resets)
            {
                client.Write(FrameType.Reset, FrameOptions.None, call.Stream, Number(Cancel));
                await client.PingAsync();
            }
        }

        var aborted = await Assert.ThrowsAnyAsync<Exception>(() => read.Task.Unwrap());
        using var log = new RecordedLog();
        using var console = new RateLimitedLoggerProvider(log, TimeProvider.System);
        var grpc = console.CreateLogger("Grpc.AspNetCore.Server.ServerCallHandler");
        Exception[] errors = [aborted, new IOException("disk"), new InvalidOperationException("bug")];
        Array.ForEach(errors, error =>
            grpc.Log(LogLevel.Error, default, error.Message, error, static (text, _) => text)
        );

        Assert.Equal(["disk", "bug"], log.Lines);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task A_handler_starts_only_while_its_caller_waits(bool hasGone, int expected)
    {
        await using var server = await StartAsync(static _ => Task.CompletedTask);
        var (http, started) = (new DefaultHttpContext { RequestAborted = new(hasGone) }, 0);
        http.Features.Set(EndpointPolicy.Open);

        await server.Services.GetRequiredService<AuthGate>().InvokeAsync(http, (_, _) => Task.FromResult(started++));

        Assert.Equal(expected, started);
    }

    private static Task<ConcordServer> StartAsync(RequestDelegate handler)
    {
        Uri[] any = [new("http://127.0.0.1:0")];
        var listener = new ProtocolListener("test", any, EndpointPolicy.Open, routes =>
            routes.Add(EndpointPolicy.Open, map => map.MapPost("/", handler))
        );
        return ConcordServer.StartWithAsync(
            new()
            {
                DataDir = "",
                ListenClientUrls = any,
                ListenPeerUrls = any,
            },
            services => services.AddSingleton(listener),
            NullLoggerFactory.Instance,
            TestContext.Current.CancellationToken
        );
    }
}

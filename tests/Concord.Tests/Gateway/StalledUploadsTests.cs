using System.Net;
using Concord.Tests.Configs.Rest;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Concord.Tests.Gateway;

public sealed class StalledUploadsTests(RestServer server) : IClassFixture<RestServer>
{
    private static CancellationToken Patience => RestServer.Patience;

    [Fact]
    public async Task Uploads_that_an_instance_does_not_read_give_way_to_short_requests()
    {
        await using var backend = await TestBackend.StartAsync(
            static context =>
                context.Request.Path == "/unread"
                    ? new TaskCompletionSource().Task.WaitAsync(context.RequestAborted)
                    : context.Request.BodyReader.CopyToAsync(Stream.Null, context.RequestAborted),
            HttpProtocols.Http2
        );
        await using var gateway = await TestGateway.StartAsync(server, "stalled");
        await gateway.RegisterAsync("stalled", "a", backend.Url, scheme: "grpc");
        await gateway.RouteAsync(
            "routes: { all: { service: stalled, protocol: grpc, match: { path: \"/{**all}\" } } }"
        );
        await gateway.UntilAsync("/", static text => text.Length == 0, "the route works");
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(Patience);
        using var content = new ByteArrayContent(new byte[4 << 20]);
        Task[] uploads =
        [
            .. Enumerable.Range(0, 2).Select(_ => gateway.Http.PostAsync("/unread", content, ending.Token)),
        ];

        // One of these requests finds the window of the connection used up.
        while (!Array.Exists(uploads, static one => one.IsCompleted))
        {
            using var text = new StringContent("short");
            using var answer = await gateway.Http.PostAsync("/read", text, Patience);
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        }

        await Assert.ThrowsAsync<HttpRequestException>(() => Array.Find(uploads, static one => one.IsCompleted)!);
        await ending.CancelAsync();
        await Task.WhenAll(uploads)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }
}

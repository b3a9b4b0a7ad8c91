using System.Net;
using Concord.Client.Balancing;
using Concord.Gateway.Proxying;
using Concord.Tests.Client.Balancing;
using Concord.Tests.Configs.Rest;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Gateway;

public sealed class StalledUploadsTests(RestServer server) : IClassFixture<RestServer>
{
    private static CancellationToken Patience => RestServer.Patience;

    [ResourceTest]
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

    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, 8)]
    public async Task An_upload_without_an_answer_survives_a_pause_of_its_instance(bool hasAnswered, int seconds)
    {
        var (time, upload) = (new FakeTimeProvider(), new Lifetime());
        using var uploads = new StalledUploads(time);
        using var pool = new EndpointPool(Fleet.Service);
        pool.Update(Fleet.View(Fleet.Instance("a")));
        using var large = await SendAsync(upload, 64 << 10, hasAnswered);
        using var small = await SendAsync(new(), 1, isAnswered: false);

        for (var i = 0; i < seconds; i++)
        {
            Assert.False(upload.IsReset);
            time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.True(upload.IsReset);

        async Task<IDisposable?> SendAsync(Lifetime lifetime, int bytes, bool isAnswered)
        {
            var context = new DefaultHttpContext();
            context.Features.Set<IHttpRequestLifetimeFeature>(lifetime);
            context.Request.Body = new TrackedRequestBody(new MemoryStream(new byte[bytes]), time);
            await context.Request.Body.ReadExactlyAsync(new byte[bytes], Patience);
            var attempt = new Attempt(RequestReplay.Of(context, time), pool.RetryBudget, retries: 0);
            if (isAnswered)
            {
                attempt.Answers();
            }

            return uploads.Watch(context, attempt, pool.Endpoints[0]);
        }
    }

    private sealed class Lifetime : IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted { get; set; }

        public bool IsReset { get; private set; }

        public void Abort() => IsReset = true;
    }
}

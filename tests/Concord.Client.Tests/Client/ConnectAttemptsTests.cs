using System.Net;
using System.Net.Sockets;
using Concord.Client.Connection;

namespace Concord.Tests.Client;

public sealed class ConnectAttemptsTests
{
    [Fact]
    public async Task All_waiting_requests_fail_with_one_attempt_and_a_later_request_makes_a_new_one()
    {
        var cancellation = TestContext.Current.CancellationToken;
        var (callbacks, attempts) = (0, 0);
        var (queued, begun) = (new TaskCompletionSource(), new TaskCompletionSource());
        var outcome = new TaskCompletionSource<Stream>();
        using var sockets = new SocketsHttpHandler { UseProxy = false, ConnectCallback = ConnectAsync };
        ConnectAttempts.Observe(sockets);
        using var http = new HttpClient(new ConnectAttempts(sockets))
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };

        var early = Enumerable.Range(0, 5).Select(_ => FailAsync()).ToList();
        queued.SetResult();
        await begun.Task;
        var late = Enumerable.Range(0, 20).Select(_ => FailAsync()).ToList();
        outcome.SetException(new SocketException((int)SocketError.ConnectionReset));
        await Task.WhenAll([.. early, .. late]);

        // The late requests have never been in the queue of the handler.
        Assert.Equal((5, 1), (callbacks, attempts));
        await FailAsync();
        Assert.Equal(2, attempts);

        async Task FailAsync()
        {
            var error = await Assert.ThrowsAsync<HttpRequestException>(() =>
                http.GetAsync(new Uri("http://server.test"), cancellation)
            );
            Assert.Equal(
                SocketError.ConnectionReset,
                Assert.IsType<SocketException>(error.InnerException).SocketErrorCode
            );
        }

        async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken timeout)
        {
            Interlocked.Increment(ref callbacks);
            await queued.Task;
            return await ConnectAttempts.RunAsync(context.InitialRequestMessage, DialAsync, timeout);
        }

        Task<Stream> DialAsync(Func<Socket, Stream> streamOf)
        {
            Interlocked.Increment(ref attempts);
            begun.TrySetResult();
            return outcome.Task;
        }
    }

    [Fact]
    public async Task Requests_do_not_share_the_failure_of_an_attempt_while_another_connection_answers()
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var connected = new ConnectedHandler();
        using var http = new HttpClient(new ConnectAttempts(connected));
        var first = http.GetAsync(new Uri("http://server.test"), cancellation);
        var outcome = new TaskCompletionSource<Stream>();
        var attempt = ConnectAttempts.RunAsync(await connected.First.Task, _ => outcome.Task, cancellation).AsTask();
        var second = http.GetAsync(new Uri("http://server.test"), cancellation);

        connected.HasStreams.SetResult();
        (await first).Dispose();
        outcome.SetException(new SocketException((int)SocketError.TimedOut));

        await Assert.ThrowsAsync<SocketException>(() => attempt);
        using var answer = await second;
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    /// <summary>It has a working connection whose streams are all in use at first.</summary>
    private sealed class ConnectedHandler : HttpMessageHandler
    {
        public TaskCompletionSource<HttpRequestMessage> First { get; } = new();

        public TaskCompletionSource HasStreams { get; } = new();

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            First.TrySetResult(request);
            await HasStreams.Task;
            return new(HttpStatusCode.OK);
        }
    }
}

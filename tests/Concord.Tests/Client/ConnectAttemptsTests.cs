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
}

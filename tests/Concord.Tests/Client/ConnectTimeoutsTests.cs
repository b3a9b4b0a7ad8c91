using System.Net;
using Concord.Client.Connection;

namespace Concord.Tests.Client;

public sealed class ConnectTimeoutsTests
{
    [Fact]
    public async Task All_waiting_requests_fail_with_one_attempt_and_a_later_request_makes_a_new_one()
    {
        var attempts = 0;
        var allWait = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var sockets = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectTimeout = TimeSpan.FromMilliseconds(50),
            ConnectCallback = HangAsync,
        };
        using var http = new HttpClient(new ConnectTimeouts(sockets))
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };

        var requests = Enumerable.Range(0, 20).Select(_ => FailAsync()).ToList();
        allWait.SetResult();
        await Task.WhenAll(requests);
        Assert.Equal(1, attempts);

        await FailAsync();
        Assert.Equal(2, attempts);

        Task FailAsync() =>
            Assert.ThrowsAnyAsync<Exception>(() =>
                http.GetAsync(new Uri("http://server.test"), TestContext.Current.CancellationToken)
            );

        async ValueTask<Stream> HangAsync(SocketsHttpConnectionContext context, CancellationToken timeout)
        {
            await allWait.Task;
            ConnectTimeouts.Begin(context.InitialRequestMessage, timeout);
            Interlocked.Increment(ref attempts);
            return await new TaskCompletionSource<Stream>().Task.WaitAsync(timeout);
        }
    }
}

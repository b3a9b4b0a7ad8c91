using Concord.Client.Connection;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Client;

public sealed class EndpointConnectionsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly List<Handler> _handlers = [];

    [Fact]
    public async Task A_drained_handler_lives_until_its_last_stream_ends()
    {
        using var connections = new EndpointConnections(CreateHandler, _time);
        var stream = await SendAsync(connections);

        connections.Drain();
        (await SendAsync(connections)).Dispose();
        Assert.Equal([false, false], _handlers.Select(static one => one.IsDisposed));

        stream.Dispose();
        Assert.Equal([true, false], _handlers.Select(static one => one.IsDisposed));
    }

    [Fact]
    public async Task Repeated_failures_cause_one_new_connection_per_interval()
    {
        using var connections = new EndpointConnections(CreateHandler, _time);
        for (var i = 0; i < 8; i++)
        {
            (await SendAsync(connections)).Dispose();
            connections.Drain();
            _time.Advance(EndpointConnections.DrainInterval / 4);
        }

        Assert.Equal(3, _handlers.Count);
    }

    private static async Task<HttpResponseMessage> SendAsync(EndpointConnections connections)
    {
        using var invoker = new HttpMessageInvoker(connections, disposeHandler: false);
        using var request = new HttpRequestMessage();
        return await invoker.SendAsync(request, TestContext.Current.CancellationToken);
    }

    private Handler CreateHandler()
    {
        _handlers.Add(new());
        return _handlers[^1];
    }

    private sealed class Handler : HttpMessageHandler
    {
        public bool IsDisposed { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        ) => Task.FromResult(new HttpResponseMessage());

        protected override void Dispose(bool disposing)
        {
            IsDisposed = true;
            base.Dispose(disposing);
        }
    }
}

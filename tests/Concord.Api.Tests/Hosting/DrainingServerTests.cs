using Concord.Server.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Hosting;

public sealed class DrainingServerTests
{
    private const int Many = DrainingServer.EndedConnectionsMax + 1;

    private readonly FakeTimeProvider _time = new();
    private bool _hasWork = true;
    private bool _hasEndedStreams;

    [Theory]
    [InlineData(Many - 1, true)]
    [InlineData(Many, false)]
    public async Task A_usual_stop_ends_the_streams_and_waits_for_the_connections(int connections, bool endsWithProcess)
    {
        using var kestrel = new FakeKestrel();
        using var limit = new CancellationTokenSource();
        _hasWork = false;
        using (var server = BeginStop(kestrel, connections, endsWithProcess))
        {
            var stopping = server.StopAsync(limit.Token);
            _time.Advance(TimeSpan.FromSeconds(1));
            Assert.False(stopping.IsCompleted);

            kestrel.Closed.SetResult();
            await stopping;
        }

        Assert.Equal((true, limit.Token, true), (_hasEndedStreams, kestrel.Abort, kestrel.IsDisposed));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task With_many_connections_it_waits_only_for_calls(bool isTimeOver) =>
        // Without the test's synchronization context, the clock runs the continuations itself.
        Task.Run(
            async () =>
            {
                using var kestrel = new FakeKestrel();
                using var limit = new CancellationTokenSource();
                using (var server = BeginStop(kestrel, Many, endsWithProcess: true))
                {
                    var stopping = server.StopAsync(limit.Token);
                    _time.Advance(DrainingServer.CheckInterval);
                    Assert.False(stopping.IsCompleted);

                    _hasWork = isTimeOver;
                    await (isTimeOver ? limit.CancelAsync() : Task.CompletedTask);
                    _time.Advance(DrainingServer.CheckInterval);
                    await stopping;
                }

                Assert.Equal(
                    (false, CancellationToken.None, false),
                    (_hasEndedStreams, kestrel.Abort, kestrel.IsDisposed)
                );
            },
            TestContext.Current.CancellationToken
        );

    private DrainingServer BeginStop(IServer kestrel, int connections, bool endsWithProcess)
    {
        var server = new DrainingServer(kestrel, () => connections, () => _hasWork, _time, new(NullLogger.Instance))
        {
            EndsWithProcess = endsWithProcess,
        };
        server.BeginStop(() => _hasEndedStreams = true);
        return server;
    }

    private sealed class FakeKestrel : IServer
    {
        public TaskCompletionSource Closed { get; } = new();

        /// <summary>Null until it is told to stop.</summary>
        public CancellationToken? Abort { get; private set; }

        public bool IsDisposed { get; private set; }

        public IFeatureCollection Features { get; } = new FeatureCollection();

        public Task StartAsync<TContext>(IHttpApplication<TContext> application, CancellationToken cancellationToken)
            where TContext : notnull => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken)
        {
            Abort = cancellationToken;
            return Closed.Task;
        }

        public void Dispose() => IsDisposed = true;
    }
}

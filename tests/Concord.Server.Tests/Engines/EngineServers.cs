using System.Text;
using Concord.Engines;
using Concord.Mvcc;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Store;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;
using Microsoft.Extensions.Logging;

namespace Concord.Tests.Engines;

/// <summary>Starts whole servers on a store, and uses them.</summary>
public abstract class EngineServers
{
    /// <summary>Servers with the same number have the same peer address, one after the other.</summary>
    private readonly int[] _ports = [ReservedPorts.Next(), ReservedPorts.Next(), ReservedPorts.Next()];

    private protected Task<ConcordServer> StartAsync(string url, int peer) =>
        ConcordServer.StartAsync(Options(url, peer), cancellation: TestContext.Current.CancellationToken);

    private protected ServerOptions Options(string? url, int peer) =>
        new()
        {
            Name = $"s{peer}",
            Engine = url is null ? null : new EngineAddress(url),

            // Most tests need no log in their Redis.
            AcceptsVolatileEngine = true,
            ListenClientUrls = [new("http://127.0.0.1:0")],
            HasPeerPort = url is not null,
            ListenPeerUrls = [new($"http://127.0.0.1:{_ports[peer - 1]}")],
            InitialAdvertisePeerUrls = [new($"http://127.0.0.1:{_ports[peer - 1]}")],
            LogLevel = LogLevel.Warning,
        };

    private protected static Task PutAsync(ConcordServer server, string key, string value) =>
        RepeatAsync(() => PutOnceAsync(server, key, value), $"{key} is written");

    /// <summary>On a busy machine, a leader may lose its leadership at any time, and calls fail then.</summary>
    private protected static Task RepeatAsync(Func<Task> call, string what) =>
        Wait.UntilAsync(
            async () =>
            {
                try
                {
                    await call();
                    return true;
                }
                catch (StoreException)
                {
                    return false;
                }
            },
            what
        );

    private protected static async Task PutOnceAsync(ConcordServer server, string key, string value) =>
        await server.Replica.ProposeAsync(
            new WriteCommand(new PutOperation(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value))),
            TestContext.Current.CancellationToken
        );

    private protected static async Task<string?> GetAsync(ConcordServer server, string key)
    {
        string? text = null;
        await RepeatAsync(
            async () => text = Text(await server.Replica.ReadAsync(TestContext.Current.CancellationToken), key),
            $"{key} is read"
        );
        return text;
    }

    private protected static string? Text(KeySpaceView view, string key) =>
        view.Get(Encoding.UTF8.GetBytes(key)) is { } found ? Encoding.UTF8.GetString(found.Value.Span) : null;
}

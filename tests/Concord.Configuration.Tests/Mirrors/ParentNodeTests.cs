using System.Net;
using System.Net.Sockets;
using Concord.Connectors;

namespace Concord.Tests.Mirrors;

/// <summary>Each part of a setting's name is a node in ZooKeeper, and each node repeats the path above it.</summary>
public sealed class ParentNodeTests
{
    [Theory]
    [InlineData(2_000, 30)]
    [InlineData(150, 250)]
    public async Task Settings_with_too_many_parents_are_refused(int settings, int parts)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using var mirror = MirrorStores.Open($"zookeeper://{listener.LocalEndpoint}", "orders");
        var rest = string.Concat(Enumerable.Repeat("/a", parts));
        var values = Enumerable.Range(0, settings).ToDictionary(i => $"{i}{rest}", static _ => "");

        var refusal = await Assert.ThrowsAsync<MirrorException>(() =>
            mirror.TryReplaceAsync(new(1, "here", values), TestContext.Current.CancellationToken)
        );

        Assert.Contains("too many parent nodes", refusal.Message, StringComparison.Ordinal);
    }
}

using System.Runtime.CompilerServices;
using Concord.Mvcc;
using Concord.Protocol.Etcd;
using Concord.Server.Calls;
using Concord.Server.Etcd;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Google.Protobuf;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Concord.Tests.Hosting;

/// <summary>The quota does not cover values that the store has dropped and that a waiting call still keeps.</summary>
public sealed class OldValueTests
{
    private const int Keys = 8;
    private const int ValueBytes = 500_000;

    private readonly CancellationToken _cancellation = TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("Range")]
    [InlineData("RangeStream")]
    public async Task A_range_counts_the_values_that_the_store_has_dropped(string method)
    {
        await using var server = await StartAsync();
        var memory = server.Server.Services.GetRequiredService<CallMemory>();
        var request = new RangeRequest { Key = Bytes("k"), RangeEnd = Bytes("l") }.ToByteArray();
        using var client = await RawHttp2Client.ConnectAsync(server.Server.ClientUrls[0], window: 0);
        var stream = await client.CallAsync($"/etcdserverpb.KV/{method}", request, request.Length);
        await Wait.UntilAsync(() => memory.Taken >= ValueBytes, "the answer waits");
        var waiting = memory.Taken;

        await ReplaceAsync(server, Keys / 2);
        await Wait.UntilAsync(
            () => memory.Taken - waiting is > 3 * ValueBytes and < 5 * ValueBytes,
            "the dropped values count"
        );

        var deleted = await new KV.KVClient(server.Anonymous).DeleteRangeAsync(
            new() { Key = Bytes("k"), RangeEnd = Bytes("l") },
            cancellationToken: _cancellation
        );
        memory.Give("others", -memory.Most);
        await server
            .Server.Services.GetRequiredService<EtcdStore>()
            .ProposeAsync(new CompactCommand(deleted.Header.Revision), _cancellation);
        await client.WaitForResetAsync(stream);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(ValueBytes)]
    public async Task An_observer_keeps_no_state_of_the_store(int leaderBytes)
    {
        await using var server = await StartAsync();
        var kv = new KV.KVClient(server.Anonymous);
        List<StrictHttp2Client> clients = [];
        List<WeakReference> states = [];
        try
        {
            for (var i = 0; i < Keys; i++)
            {
                var put = new PutRequest { Key = Bytes($"e{i}/1"), Value = ByteString.CopyFrom(new byte[leaderBytes]) };
                await kv.PutAsync(put, cancellationToken: _cancellation);
                clients.Add(await ConnectAsync(server, new() { Name = Bytes($"e{i}") }));
                await kv.PutAsync(put, cancellationToken: _cancellation);
                states.Add(State(server));
            }

            await ReplaceAsync(server, 1);

            // Other parts of the server may have a recent state.
            await Wait.UntilAsync(
                () =>
                {
                    GC.Collect();
                    return states.Count(static state => state.IsAlive) < Keys / 2;
                },
                "the earlier states are gone"
            );
        }
        finally
        {
            clients.ForEach(static client => client.Dispose());
        }
    }

    private static async Task<StrictHttp2Client> ConnectAsync(AuthServer server, LeaderRequest request)
    {
        var client = await StrictHttp2Client.ConnectAsync(new(server.Url), streamWindow: 0);
        var call = client.Write(
            StrictHttp2Client.Block([0x04, .. StrictHttp2Client.Text("/v3electionpb.Election/Observe")]),
            request
        );
        await client.ReadUntilAsync(() => call.Headers.Count > 0);
        return client;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference State(AuthServer server) =>
        new(server.Server.Services.GetRequiredService<EtcdStore>().View);

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private async Task<AuthServer> StartAsync()
    {
        var server = await AuthServer.StartAsync();
        await ReplaceAsync(server, Keys);
        var memory = server.Server.Services.GetRequiredService<CallMemory>();
        await Wait.UntilAsync(() => memory.Taken == 0, "earlier calls have ended");

        // Otherwise the web server gives up the client after some seconds.
        var kestrel = server.Server.Services.GetRequiredService<IOptions<KestrelServerOptions>>().Value;
        kestrel.Limits.MinResponseDataRate = null;
        return server;
    }

    /// <summary>Writes so many keys and compacts.</summary>
    private async Task ReplaceAsync(AuthServer server, int keys)
    {
        var kv = new KV.KVClient(server.Anonymous);
        for (var i = 0; i < keys; i++)
        {
            var put = new PutRequest { Key = Bytes($"k{i}"), Value = ByteString.CopyFrom(new byte[ValueBytes]) };
            await kv.PutAsync(put, cancellationToken: _cancellation);
        }

        var last = await kv.PutAsync(new() { Key = Bytes("z") }, cancellationToken: _cancellation);
        await kv.CompactAsync(new() { Revision = last.Header.Revision }, cancellationToken: _cancellation);
    }
}

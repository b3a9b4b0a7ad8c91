using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Concord.AccessControl;
using Concord.Admission;
using Concord.Api;
using Concord.Api.Etcd;
using Concord.Api.Redis;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.Etcd;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Hosting;

/// <summary>The quota does not cover values that the store has dropped and that a waiting call still keeps.</summary>
public sealed class OldValueTests
{
    private const int Keys = 8;
    private const int ValueBytes = 500_000;

    private readonly CancellationToken _cancellation = TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_stream_of_short_chunks_counts_the_values_that_the_store_has_dropped()
    {
        const int OldBytes = 200_000;
        await using var server = await StartAsync();
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        var kv = new KV.KVClient(server.Anonymous);
        var key = Bytes(new('a', 8000));
        await kv.PutAsync(
            new() { Key = key, Value = ByteString.CopyFrom(new byte[OldBytes]) },
            cancellationToken: _cancellation
        );
        using var client = await StrictHttp2Client.ConnectAsync(new(server.Url), streamWindow: 100);
        var call = client.Write(
            StrictHttp2Client.Block([0x04, .. StrictHttp2Client.Text("/etcdserverpb.KV/RangeStream")]),
            new RangeRequest { Key = key, KeysOnly = true }
        );
        await client.ReadUntilAsync(() => call.Data.Count > 0);

        await kv.PutAsync(new() { Key = key }, cancellationToken: _cancellation);
        await ReplaceAsync(server, 0);

        await Wait.UntilAsync(() => memory.Used > OldBytes, "the dropped value counts");
    }

    [Theory]
    [InlineData("Range", 1)]
    [InlineData("RangeStream", 4)]
    public async Task A_range_counts_the_values_that_the_store_has_dropped(string method, int valuesInFirstPart)
    {
        await using var server = await StartAsync();
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        var request = new RangeRequest { Key = Bytes("k"), RangeEnd = Bytes("l") }.ToByteArray();
        using var client = await RawHttp2Client.ConnectAsync(server.Server.ClientUrls[0], window: 0);
        var stream = await client.CallAsync($"/etcdserverpb.KV/{method}", request, request.Length);

        // The count grows while the first part is written, so an earlier count would be too low to compare with.
        await Wait.UntilAsync(() => memory.Used >= valuesInFirstPart * ValueBytes, "the answer waits");
        var waiting = memory.Used;

        await ReplaceAsync(server, Keys / 2);
        await Wait.UntilAsync(
            () => memory.Used - waiting is > 3 * ValueBytes and < 5 * ValueBytes,
            "the dropped values count"
        );

        var deleted = await new KV.KVClient(server.Anonymous).DeleteRangeAsync(
            new() { Key = Bytes("k"), RangeEnd = Bytes("l") },
            cancellationToken: _cancellation
        );
        memory.Give("others", -memory.Limit);
        await server
            .Server.Services.GetRequiredService<EtcdStore>()
            .ProposeAsync(new CompactCommand(deleted.Header.Revision), _cancellation);
        await client.WaitForResetAsync(stream);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_the_slowest_watch_is_ended_when_the_dropped_values_take_too_much(bool inFragments)
    {
        await using var server = await StartAsync();
        server.Server.Services.GetRequiredService<WatchBacklogs>().Most = 3 * ValueBytes;
        var request = new WatchCreateRequest
        {
            Key = Bytes("k"),
            RangeEnd = Bytes("l"),
            Fragment = inFragments,
        };
        using var slowest = await StallAsync(server, request);
        await ReplaceAsync(server, 2);

        // These two share their events, so they fit together.
        using var first = await StallAsync(server, request);
        using var second = await StallAsync(server, request);
        await ReplaceAsync(server, 2);

        await slowest.Client.ReadUntilAsync(() => slowest.Call.IsOver);
        Assert.InRange(slowest.Call.Data.Count, 0, ValueBytes);
        foreach (var (client, call) in new[] { first, second })
        {
            client.Allow(null, 4 * ValueBytes);
            client.Allow(call, 4 * ValueBytes);
            await client.ReadUntilAsync(() => call.IsOver || call.Data.Count > 2 * ValueBytes);
            Assert.False(call.IsOver);
        }
    }

    [Fact]
    public async Task The_previous_pairs_of_a_watch_count_only_after_a_compaction()
    {
        await using var server = await StartAsync();
        var backlogs = server.Server.Services.GetRequiredService<WatchBacklogs>();
        backlogs.Most = ValueBytes;
        var request = new WatchCreateRequest
        {
            Key = Bytes("k"),
            RangeEnd = Bytes("l"),
            PrevKv = true,
        };
        using var watch = await StallAsync(server, request);
        var before = watch.Call.Data.Count;
        await new KV.KVClient(server.Anonymous).DeleteRangeAsync(
            new() { Key = Bytes("k"), RangeEnd = Bytes("l") },
            cancellationToken: _cancellation
        );
        await watch.Client.ReadUntilAsync(() => watch.Call.Data.Count > before);

        backlogs.Check();
        watch.Client.Allow(null, ValueBytes);
        watch.Client.Allow(watch.Call, ValueBytes);
        await watch.Client.ReadUntilAsync(() => watch.Call.IsOver || watch.Call.Data.Count > ValueBytes);
        Assert.False(watch.Call.IsOver);

        await ReplaceAsync(server, 0);
        await watch.Client.ReadUntilAsync(() => watch.Call.IsOver);
    }

    [ResourceTest]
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

            await UntilMostAreGoneAsync(states);
        }
        finally
        {
            clients.ForEach(static client => client.Dispose());
        }
    }

    [Fact]
    public async Task An_observer_that_is_far_behind_gives_up_its_waiting_states_without_a_compaction()
    {
        await using var server = await StartAsync();
        var watches = server.Server.Services.GetRequiredService<EtcdStore>().Raw.Watches;
        var kv = new KV.KVClient(server.Anonymous);
        var put = new PutRequest { Key = Bytes("e/1"), Value = ByteString.CopyFrom(new byte[ValueBytes]) };
        await kv.PutAsync(put, cancellationToken: _cancellation);
        using var client = await ConnectAsync(server, new() { Name = Bytes("e") });
        var keys = Enumerable.Range(0, 100).Select(static i => Bytes($"e/{i}"));
        var many = new TxnRequest
        {
            Success = { keys.Select(key => new RequestOp { RequestPut = new() { Key = key } }) },
        };

        for (var changes = 0; changes <= ElectionService.ChangesBehindMax; changes += many.Success.Count)
        {
            await kv.TxnAsync(many, cancellationToken: _cancellation);
        }

        await Wait.UntilAsync(() => watches.State.Waiting == 0, "no state waits for the observer");
    }

    [ResourceTest]
    [Fact]
    public async Task A_waiting_candidate_does_not_keep_the_value_of_the_one_before_it()
    {
        await using var server = await StartAsync();
        var store = server.Server.Services.GetRequiredService<EtcdStore>();
        var kv = new KV.KVClient(server.Anonymous);
        var election = new Election.ElectionClient(server.Anonymous);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(_cancellation);
        List<WeakReference> values = [];
        for (var i = 0; i < Keys; i++)
        {
            var put = new PutRequest { Key = Bytes($"e{i}/1"), Value = ByteString.CopyFrom(new byte[ValueBytes]) };

            // Without enough other bytes, the value would share its array with the log, which keeps it for some time.
            var other = new PutRequest { Key = Bytes("other"), Value = ByteString.CopyFrom(new byte[300]) };
            await kv.TxnAsync(
                new()
                {
                    Success =
                    {
                        new RequestOp { RequestPut = put },
                        new RequestOp { RequestPut = other },
                    },
                },
                cancellationToken: _cancellation
            );
            values.Add(StoredArray(store, put.Key));
            var watches = store.Raw.Watches.Count;
            _ = election.CampaignAsync(new() { Name = Bytes($"e{i}") }, cancellationToken: ending.Token);
            await Wait.UntilAsync(() => store.Raw.Watches.Count >= watches + 2, "the candidate waits");
            await kv.PutAsync(new() { Key = put.Key }, cancellationToken: _cancellation);
            await ReplaceAsync(server, 0);
        }

        // Other parts of the server may have a recent state.
        await Wait.UntilAsync(
            () =>
            {
                GC.Collect();
                return values.Count(static value => value.IsAlive) < Keys / 2;
            },
            "the earlier values are gone"
        );
        await ending.CancelAsync();
    }

    [ResourceTest]
    [Fact]
    public async Task A_sign_in_that_waits_keeps_no_state_of_the_store()
    {
        await using var server = await AuthServer.EnabledAsync();
        var services = server.Server.Services;
        var store = services.GetRequiredService<EtcdStore>();

        // With this cost, the answer for an unknown user waits longer than the test runs.
        using var passwords = new PasswordVerifier(cost: 24, TimeProvider.System);
        var callers = ActivatorUtilities.CreateInstance<CallerAuthenticator>(services, passwords, false);
        List<Task> signIns = [];
        List<WeakReference> states = [];
        for (var i = 0; i < Keys; i++)
        {
            var put = new WriteCommand(new PutOperation("k"u8.ToArray(), default)) { Caller = Caller.Server };
            await store.ProposeAsync(put, _cancellation);
            states.Add(State(server));
            signIns.Add(callers.CheckPasswordAsync($"nobody{i}", "wrong", "", _cancellation).AsTask());
            await store.Raw.ReadAsync(_cancellation);
        }

        await UntilMostAreGoneAsync(states);
        Assert.DoesNotContain(signIns, static signIn => signIn.IsCompleted);
    }

    [ResourceTest]
    [Fact]
    public async Task A_checked_caller_keeps_no_earlier_users_and_roles()
    {
        await using var server = await AuthServer.EnabledAsync();
        var store = server.Server.Services.GetRequiredService<EtcdStore>();
        var callers = server.Server.Services.GetRequiredService<CallerAuthenticator>();
        List<object> checkers = [];
        List<WeakReference> states = [];
        for (var i = 0; i < Keys; i++)
        {
            await store.ProposeAsync(new AuthCommand(new AddRole($"r{i}")) { Caller = Caller.Server }, _cancellation);
            states.Add(Check());
        }

        await UntilMostAreGoneAsync(states);
        GC.KeepAlive(checkers);

        [MethodImpl(MethodImplOptions.NoInlining)]
        WeakReference Check()
        {
            var view = store.View;
            var redis = new RedisCaller(callers, "", null);
            var watch = new WatchGrant(new("root", view.Auth.Revision), KeyRange.All, false, false);
            Assert.NotNull(redis.Refusal(view.Auth));
            Assert.Equal(StoreError.None, watch.Check(view));
            checkers.AddRange([redis, watch]);
            return new(view.Auth);
        }
    }

    [Fact]
    public async Task A_pair_without_its_value_does_not_keep_the_value()
    {
        await using var server = await StartAsync();
        var stored = server.Server.Services.GetRequiredService<EtcdStore>().View.Get("k0"u8)!;

        var pair = EtcdAnswers.ToPair(stored, keysOnly: true);

        Assert.Equal(Bytes("k0"), pair.Key);
        Assert.True(MemoryMarshal.TryGetArray(pair.Key.Memory, out var key));
        Assert.Equal(key.Count, key.Array!.Length);
    }

    /// <summary>Other parts of the server may have a recent state.</summary>
    private static Task UntilMostAreGoneAsync(List<WeakReference> states) =>
        Wait.UntilAsync(
            () =>
            {
                GC.Collect();
                return states.Count(static state => state.IsAlive) < states.Count / 2;
            },
            "the earlier states are gone"
        );

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference StoredArray(EtcdStore store, ByteString key)
    {
        Assert.True(MemoryMarshal.TryGetArray(store.View.Get(key.Span)!.Key, out var segment));
        return new(segment.Array);
    }

    private sealed record StalledWatch(StrictHttp2Client Client, StrictHttp2Client.Call Call) : IDisposable
    {
        public void Dispose() => Client.Dispose();
    }

    /// <summary>Creates a watch whose client takes only the first bytes.</summary>
    private static async Task<StalledWatch> StallAsync(AuthServer server, WatchCreateRequest request)
    {
        var client = await StrictHttp2Client.ConnectAsync(new(server.Url), streamWindow: 1000);
        var call = client.Write(
            StrictHttp2Client.Block([0x04, .. StrictHttp2Client.Text("/etcdserverpb.Watch/Watch")]),
            new WatchRequest { CreateRequest = request }
        );
        await client.ReadUntilAsync(() => call.Data.Count > 0);
        return new(client, call);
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
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        await Wait.UntilAsync(() => memory.Used == 0, "earlier calls have ended");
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

using System.Text;
using Concord.Admission;
using Concord.Api.Etcd;
using Concord.Connectors;
using Concord.Protocol.Etcd;
using Concord.Regions;
using Concord.Tests.Client;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using static Concord.Tests.Etcd.EtcdServer;
using RegionKeys = Concord.Protocol.V1.RegionKeys;

namespace Concord.Tests.Auth;

/// <summary>A user who may read and write all keys must not get the passwords that the server keeps in them.</summary>
public sealed class StoredSecretsTests : IAsyncLifetime
{
    private const string Secret = "s3cret";

    /// <summary>The server connects to no store with this scheme, and ignores such records.</summary>
    private const string Url = $"none://ann:{Secret}@store";

    private static readonly RegionList Regions = new(1, [new("eu", ["none://eu", Url], "root", Secret, "e")]);

    private static readonly Dictionary<string, byte[]> Stored = new()
    {
        [RegionKeys.List] = (Regions with { Next = Regions }).Encode(),
        [RegionKeys.Accepted(1) + RegionKeys.Next] = Regions.Encode(),
        [RegionKeys.Accepted(1) + RegionKeys.Releases + "billing/prod"] = Encoding.UTF8.GetBytes(Secret),
        [RegionKeys.Rollouts + "parts/1"] = Encoding.UTF8.GetBytes(Secret),
        [RegionKeys.Values + RegionKeys.Releases + "billing/prod"] = Encoding.UTF8.GetBytes(Secret),
        [EngineRecords.MoveKey] = Encoding.UTF8.GetBytes($"damaged {Secret}"),
        [EngineRecords.StateKey] = EngineRecords.Encode(new EngineState(Url, 0, "", IsDone: true, null)),
        [MirrorRecords.Prefix + "m"] = MirrorRecords.Encode(new MirrorRecord(Url, "a", "prod", "k", ":", false)),
        [StoredSecrets.FormKeys] = Encoding.UTF8.GetBytes(Secret),
    };

    private AuthServer _server = null!;
    private CallInvoker _root = null!;
    private CallInvoker _alice = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private static RangeRequest All => new() { Key = Bytes("\0"), RangeEnd = Bytes("\0") };

    public async ValueTask InitializeAsync()
    {
        _server = await AuthServer.EnabledAsync();
        await _server.GrantAsync(Permission.Types.Type.Readwrite, "\0", "\0");
        (_root, _alice) = (await _server.AsAsync("root"), await _server.AsAsync("alice"));

        // Each key is written twice, so that it has a previous pair.
        foreach (var (key, value) in Stored.Concat(Stored))
        {
            await _server.Kv(_root).PutAsync(new() { Key = Bytes(key), Value = ByteString.CopyFrom(value) });
        }

        await _server.Kv(_root).PutAsync(new() { Key = Bytes("last"), Value = Bytes("plain") });
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("range")]
    [InlineData("stream")]
    [InlineData("reading transaction")]
    [InlineData("writing transaction")]
    [InlineData("watch")]
    [InlineData("watch in fragments")]
    [InlineData("leader")]
    public async Task Only_root_sees_the_secrets(string way)
    {
        var (whole, shown) = (await ReadAsync(_root, way), await ReadAsync(_alice, way));

        Assert.Contains(whole, HasSecret);
        Assert.DoesNotContain(shown, HasSecret);
        Assert.Equal(whole.Select(Rest), shown.Select(Rest));

        static bool HasSecret(KeyValue pair) => pair.Value.ToStringUtf8().Contains(Secret, StringComparison.Ordinal);

        static KeyValue Rest(KeyValue pair) => HasKey(pair) ? new(pair) { Value = ByteString.Empty } : pair;

        static bool HasKey(KeyValue pair) => Stored.ContainsKey(pair.Key.ToStringUtf8());
    }

    [Theory]
    [InlineData("/concord/config/drafts/shop/prod/application")]
    [InlineData("/concord/config/contents/shop/prod/application/0000000001")]
    public async Task Only_root_sees_the_replaced_documents_of_a_configuration_with_secrets(string key)
    {
        var old = (await PutAsync(key, "clear")).Header.Revision;
        await PutAsync(key, "masked");
        Assert.Equal("clear", await GetAsync(_alice, old));

        await PutAsync(
            Encoding.UTF8.GetString(
                Configuration.Encryption.SecretRecords.Value(
                    new("shop", "prod", "application", Documents.Model.Labels.Empty),
                    "m"
                )
            ),
            "x"
        );

        Assert.Equal(
            ("", "masked", "clear"),
            (await GetAsync(_alice, old), await GetAsync(_alice, 0), await GetAsync(_root, old))
        );

        Task<PutResponse> PutAsync(string at, string value) =>
            _server.Kv(_root).PutAsync(new() { Key = Bytes(at), Value = Bytes(value) }).ResponseAsync;

        async Task<string> GetAsync(CallInvoker user, long revision) =>
            (await _server.Kv(user).RangeAsync(new() { Key = Bytes(key), Revision = revision }))
                .Kvs[0]
                .Value.ToStringUtf8();
    }

    [Fact]
    public async Task Others_still_see_where_the_regions_are()
    {
        var found = await _server.Kv(_alice).RangeAsync(new() { Key = Bytes(RegionKeys.List) });

        var region = Assert.Single(RegionList.Decode(found.Kvs[0].Value.Span).Regions);
        Assert.Equal(("eu", "none://eu", ""), (region.Name, region.Urls[0], region.Password));
    }

    [Fact]
    public async Task Only_root_compares_the_secrets_or_sorts_by_them()
    {
        var sorted = new RangeRequest(All) { SortTarget = RangeRequest.Types.SortTarget.Value };
        var greater = new Compare
        {
            Key = Bytes(RegionKeys.List),
            Target = Compare.Types.CompareTarget.Value,
            Result = Compare.Types.CompareResult.Greater,
            Value = Bytes("a"),
        };
        TxnRequest[] transactions =
        [
            new() { Compare = { greater } },
            new()
            {
                Compare =
                {
                    new Compare(greater) { Key = Bytes("/"), RangeEnd = Bytes("0") },
                },
            },
            new() { Success = { new RequestOp { RequestTxn = new() { Compare = { greater } } } } },
            new() { Failure = { new RequestOp { RequestRange = sorted } } },
        ];
        foreach (var transaction in transactions)
        {
            await _server.Kv(_root).TxnAsync(transaction);
            await DeniedAsync(() => _server.Kv(_alice).TxnAsync(transaction).ResponseAsync);
        }

        var before = (await _server.Kv(_root).RangeAsync(sorted)).Header.Revision;
        await DeniedAsync(() => _server.Kv(_alice).RangeAsync(sorted).ResponseAsync);

        await _server.Kv(_root).DeleteRangeAsync(new() { Key = Bytes("/"), RangeEnd = Bytes("0") });
        await _server.Kv(_alice).RangeAsync(sorted);
        await DeniedAsync(() => _server.Kv(_alice).RangeAsync(new(sorted) { Revision = before }).ResponseAsync);
    }

    [Fact]
    public async Task A_long_write_is_searched_for_secrets_only_with_its_permissions_and_in_a_place()
    {
        // The sort of this value makes the transaction long.
        var large = new PutRequest { Key = Bytes("large"), Value = ByteString.CopyFrom(new byte[1_400_000]) };
        await _server.Kv(_root).PutAsync(large);
        var places = _server.Server.Services.GetRequiredService<EtcdStore>().LongReads.Long;
        for (var i = 0; i < WorkClass.LongRange.Concurrency; i++)
        {
            await places.OccupyAsync("other", default);
        }

        Task allowed;
        try
        {
            await DeniedAsync(() => SortAndPutAsync(StoredSecrets.FormKeys).WaitAsync(Wait.Bound));

            allowed = SortAndPutAsync("own");
            await Wait.UntilAsync(() => places.HasWaitingBesides("other") || allowed.IsCompleted, "the write arrives");
            Assert.False(allowed.IsCompleted);
        }
        finally
        {
            for (var i = 0; i < WorkClass.LongRange.Concurrency; i++)
            {
                places.Vacate();
            }
        }

        await DeniedAsync(() => allowed);

        Task SortAndPutAsync(string key)
        {
            var sort = new RequestOp { RequestRange = new(All) { SortTarget = RangeRequest.Types.SortTarget.Value } };
            var put = new RequestOp { RequestPut = new() { Key = Bytes(key) } };
            return _server.Kv(_alice).TxnAsync(new() { Success = { sort, put } }).ResponseAsync;
        }
    }

    [Theory]
    [InlineData($"redis://ann:12/{Secret}@store")]
    [InlineData($"redis://ann:/{Secret}@store")]
    [InlineData($"redis://ann:12#{Secret}@store")]
    [InlineData($"redis://ann:12?{Secret}@store")]
    public void A_password_that_ends_the_host_is_refused_and_not_shown(string url) =>
        Assert.Equal(
            "'/', '?' and '#' in a password are written %2F, %3F and %23, and '@' is written %40",
            MirrorStores.Problem(url, "k")
        );

    private static async Task DeniedAsync(Func<Task> call) =>
        Assert.Equal(StatusCode.PermissionDenied, (await Assert.ThrowsAsync<RpcException>(call)).StatusCode);

    private async Task<List<KeyValue>> ReadAsync(CallInvoker user, string way)
    {
        var kv = _server.Kv(user);
        var read = new TxnRequest { Success = { new RequestOp { RequestRange = All } } };
        switch (way)
        {
            case "range":
                return [.. (await kv.RangeAsync(All)).Kvs];
            case "stream":
                using (var call = kv.RangeStream(All))
                {
                    var chunks = await call.ResponseStream.ReadAllAsync(Cancellation).ToListAsync(Cancellation);
                    return [.. chunks.SelectMany(static chunk => chunk.RangeResponse.Kvs)];
                }

            case "reading transaction":
                return [.. (await kv.TxnAsync(read)).Responses[0].ResponseRange.Kvs];
            case "writing transaction":
                var outer = await kv.TxnAsync(new() { Success = { new RequestOp { RequestTxn = read } } });
                return [.. outer.Responses[0].ResponseTxn.Responses[0].ResponseRange.Kvs];
            case "leader":
                var election = new Election.ElectionClient(user);
                return [(await election.LeaderAsync(new() { Name = Bytes("/concord/regions") })).Kv];
            default:
                return await WatchAsync(user, isInFragments: way != "watch");
        }
    }

    private static async Task<List<KeyValue>> WatchAsync(CallInvoker user, bool isInFragments)
    {
        using var call = new Watch.WatchClient(user).Watch(cancellationToken: Cancellation);
        var create = new WatchCreateRequest
        {
            Key = All.Key,
            RangeEnd = All.RangeEnd,
            StartRevision = 1,
            PrevKv = true,
            Fragment = isInFragments,
        };
        await call.RequestStream.WriteAsync(new() { CreateRequest = create }, Cancellation);
        var pairs = new List<KeyValue>();
        while (!pairs.Exists(static pair => pair.Key.ToStringUtf8() == "last"))
        {
            Assert.True(await call.ResponseStream.MoveNext(Cancellation));
            pairs.AddRange(
                call.ResponseStream.Current.Events.SelectMany(static one => new[] { one.Kv, one.PrevKv })
                    .OfType<KeyValue>()
            );
        }

        return pairs;
    }
}

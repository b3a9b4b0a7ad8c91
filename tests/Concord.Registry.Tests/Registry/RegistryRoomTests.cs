using Concord.Admission;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.Etcd;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Registry.Push;
using Concord.Registry.Records;
using Concord.Registry.Views;
using Concord.Store;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Registry;

/// <summary>Decoded records are several times as large as the stored ones, which the quota counts.</summary>
public sealed class RegistryRoomTests : IAsyncDisposable
{
    private readonly RegistryCentre _centre = new();

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task A_full_registry_refuses_new_instances_and_keeps_serving_the_known_ones()
    {
        var writer = new RegistryWriter(_centre.Store, _centre.Time) { Room = new(20_000, _centre.Time) };
        var first = await RegisterAsync(writer, "first");

        var refusal = await Assert.ThrowsAsync<StoreException>(async () =>
        {
            for (var i = 0; i < 20; i++)
            {
                await RegisterAsync(writer, $"i{i}");
            }
        });

        Assert.Equal(StoreFailure.TooManyRequests, refusal.Failure);
        var again = await RegisterAsync(writer, "first");
        Assert.NotEqual(first.Generation, again.Generation);
        await writer.DeregisterAsync("web", "first", again.Generation, default);
        _centre.Time.Advance(TimeSpan.FromSeconds(1));
        await RegisterAsync(writer, "new");
    }

    [Theory]
    [InlineData("Tcp", 5, 15)]
    [InlineData("Ttl", 20, 40)]
    public async Task Checks_that_a_server_may_have_to_run_count(string kind, int least, int most)
    {
        var writer = new RegistryWriter(_centre.Store, _centre.Time) { Room = new(50_000, _centre.Time) };

        await Assert.ThrowsAsync<StoreException>(async () =>
        {
            for (var i = 0; i < 100; i++)
            {
                await writer.RegisterAsync(Checked($"i{i}", Enum.Parse<HealthCheckKind>(kind)), 0, 0, default);
                _centre.Time.Advance(TimeSpan.FromSeconds(1));
            }
        });

        Assert.InRange(_centre.Store.State().CountInstances("web"), least, most);
    }

    [Fact]
    public async Task Instances_with_more_checks_than_fit_can_still_register_again()
    {
        for (var i = 0; i < 25; i++)
        {
            await _centre.Writer.RegisterAsync(Checked($"i{i}", HealthCheckKind.Tcp), 0, 0, default);
        }

        var writer = new RegistryWriter(_centre.Store, _centre.Time) { Room = new(50_000, _centre.Time) };

        await Assert.ThrowsAsync<StoreException>(() => RegisterAsync(writer, "new"));
        await writer.RegisterAsync(Checked("i0", HealthCheckKind.Tcp) with { Version = "1.2.3" }, 0, 0, default);
    }

    [Theory]
    [InlineData(1_000_000, 500)]
    [InlineData(1_000, 64)]
    public async Task A_full_registry_changes_states_and_cuts_their_reasons(int room, int length)
    {
        await RegisterAsync(_centre.Writer, "a");
        var writer = new RegistryWriter(_centre.Store, _centre.Time) { Room = new(room, _centre.Time) };

        await writer.SetStateAsync("web", "a", 0, InstanceState.Critical, new('r', 500), default);
        await writer.MaintainAsync("web", "a", true, new('m', 500), "", default);

        var one = _centre.Find("web", "a")!;
        Assert.Equal(
            (InstanceState.Critical, length, length),
            (one.Record.State, one.Record.Reason.Length, one.Maintenance!.Length)
        );
    }

    [Fact]
    public async Task A_replaced_record_leaves_the_cache_before_it_leaves_the_history()
    {
        await RegisterAsync(_centre.Writer, "a");
        await _centre.StartHubAsync();
        var stored = _centre.Store.View().Get(RegistryKeys.Instance("web", "a").Span)!;

        // The follower starts in the background, and it sees only the changes after its start.
        await Wait.UntilAsync(() => _centre.Hub.Revision >= stored.ModRevision, "the follower has started");
        Assert.Same(RecordCache.Instance(stored), RecordCache.Earlier(stored));

        await RegisterAsync(_centre.Writer, "a");

        await Wait.UntilAsync(
            () => !ReferenceEquals(RecordCache.Earlier(stored), RecordCache.Earlier(stored)),
            "the record is decoded for each use"
        );
    }

    [Fact]
    public async Task A_client_that_writes_the_keys_itself_has_the_same_limit()
    {
        await using var server = await AuthServer.StartAsync();
        server.Server.Services.GetRequiredService<RegistryRoom>().Most = 0;
        var kv = server.Kv(server.Anonymous);
        var cancellation = TestContext.Current.CancellationToken;
        await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8("other") }, cancellationToken: cancellation);
        var put = Put("web", "a");
        var inner = new TxnRequest { Failure = { new RequestOp { RequestPut = put } } };
        var outer = new TxnRequest { Success = { new RequestOp { RequestTxn = inner } } };

        RpcException[] refusals =
        [
            await Assert.ThrowsAsync<RpcException>(() =>
                kv.PutAsync(put, cancellationToken: cancellation).ResponseAsync
            ),
            await Assert.ThrowsAsync<RpcException>(() =>
                kv.TxnAsync(outer, cancellationToken: cancellation).ResponseAsync
            ),
        ];

        Assert.All(refusals, static one => Assert.Equal(StatusCode.ResourceExhausted, one.StatusCode));
        await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8("another") }, cancellationToken: cancellation);
    }

    [Fact]
    public async Task An_instance_cannot_grow_without_end_in_small_steps()
    {
        var writer = new RegistryWriter(_centre.Store, _centre.Time) { Room = new(2_000, _centre.Time) };

        var refusal = await Assert.ThrowsAsync<StoreException>(async () =>
        {
            for (var i = 0; i < 100; i++)
            {
                var instance = RegistryCentre.Instance("web", "a", persistent: true, tags: new string('t', 50 * i));
                await writer.RegisterAsync(instance, 0, 0, default);
            }
        });

        Assert.Equal(StoreFailure.TooManyRequests, refusal.Failure);
    }

    [Theory]
    [InlineData(32, true)]
    [InlineData(33, false)]
    public void A_record_has_no_more_tags_than_a_registration(int tags, bool isInstance) =>
        Assert.Equal(isInstance, RegistryRecords.DecodeInstance(Record([.. Enumerable.Repeat("t", tags)])) is not null);

    [Theory]
    [InlineData(-1, 1_000, 100)]
    [InlineData(5_000, 5_000, 5_000)]
    [InlineData(int.MaxValue, 3_600_000, 60_000)]
    public void A_stored_check_has_the_limits_of_a_registration(int written, int interval, int timeout)
    {
        var record = RegistryRecords.DecodeInstance(Record())! with
        {
            Check = new(HealthCheckKind.Tcp, "web:80", "", 0, written, written, 1, 1),
        };

        var check = RegistryRecords.DecodeInstance(RegistryRecords.Encode(record))!.Check!;

        Assert.Equal((interval, timeout), (check.IntervalMs, check.TimeoutMs));
    }

    [Fact]
    public void The_stored_times_of_an_instance_are_dates()
    {
        var record = RegistryRecords.DecodeInstance(Record())! with
        {
            RegisteredUnixMs = long.MinValue,
            StateSinceUnixMs = long.MaxValue,
        };

        var read = RegistryRecords.DecodeInstance(RegistryRecords.Encode(record))!;

        Assert.Equal(1970, DateTimeOffset.FromUnixTimeMilliseconds(read.RegisteredUnixMs).Year);
        Assert.Equal(9999, DateTimeOffset.FromUnixTimeMilliseconds(read.StateSinceUnixMs).Year);
    }

    [Fact]
    public async Task Earlier_versions_of_a_view_count_with_their_long_records()
    {
        var memory = new MemoryBudget(400_000);
        var first = PublishedInstances.First(await WriteAsync('a'));

        first.Follow(await WriteAsync('b'), new(memory, "here"));

        Assert.False(memory.Cache.TryTake("other", 50_000));

        async Task<ResolvedInstances> WriteAsync(char letter)
        {
            var put = new PutOperation(RegistryKeys.Instance("web", "a"), Record(new string(letter, 30_000)));
            await _centre.Bare.ProposeAsync(new WriteCommand(put), default);
            return ResolvedInstances.Of(_centre.Store.State(), RegistryCentre.Query("web"));
        }
    }

    [Theory]
    [InlineData(512, 512)]
    [InlineData(513, 11)]
    public void A_reason_that_is_too_long_is_replaced(int written, int read) =>
        Assert.Equal(
            read,
            RegistryRecords
                .DecodeMaintenance(RegistryRecords.Encode(new MaintenanceRecord(new('r', written), "", 1)))
                .Reason.Length
        );

    [Fact]
    public async Task The_number_of_zones_in_maintenance_is_limited()
    {
        for (var i = 0; i < RegistryLimits.ZonesOut; i++)
        {
            await MaintainAsync($"z{i}", "");
        }

        var refusal = await Assert.ThrowsAsync<RegistryException>(() => MaintainAsync("more", ""));

        Assert.Equal(RegistryErrorCode.TooMany, refusal.Error.Code);
        var put = new PutOperation(RegistryKeys.Zone("more"), default);
        Assert.Throws<StoreException>(() => new RegistryRoom(long.MaxValue, _centre.Time).Require(_centre.Bare, put));
        Assert.NotNull(await MaintainAsync("z0", "another reason"));

        Task<long?> MaintainAsync(string zone, string reason) =>
            _centre.Writer.MaintainZoneAsync(zone, true, reason, "", default);
    }

    [Fact]
    public async Task One_instance_does_not_decode_the_maintenance_of_other_zones()
    {
        var (zones, reason) = (200, new string('r', RegistryLimits.ReasonCharacters));
        var record = RegistryRecords.Encode(RegistryRecords.DecodeInstance(Record())! with { Zone = "z0" });
        await _centre.Bare.ProposeAsync(
            new WriteCommand(new PutOperation(RegistryKeys.Instance("web", "a"), record)),
            default
        );
        for (var i = 0; i < zones; i++)
        {
            await _centre.Writer.MaintainZoneAsync($"z{i}", true, reason, "", default);
        }

        Assert.Equal(reason, _centre.Store.State().Instance("web", "a")!.Maintenance);
        var before = GC.GetAllocatedBytesForCurrentThread();
        _centre.Store.State().Instance("web", "a");

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, zones * reason.Length);
    }

    [Fact]
    public async Task A_list_of_many_zones_waits_for_a_place()
    {
        for (var i = 0; i <= ListScheduler.InstancesWithoutPermit; i++)
        {
            await _centre.Writer.MaintainZoneAsync($"z{i}", true, "", "", default);
        }

        await _centre.Store.Lists.OfFewInstances.AssertQueuesAsync(() =>
            new RegistryReader(_centre.Store).ServicesAsync("", "", Page.All, default, withZones: true)
        );
    }

    [Fact]
    public async Task Keys_that_are_longer_than_any_name_are_ignored()
    {
        var (service, id) = (
            new string('s', RegistryLimits.ServiceCharacters),
            new string('i', RegistryLimits.IdCharacters)
        );
        var tooLong = new string('x', 1_000);
        ReadOnlyMemory<byte>[] keys =
        [
            RegistryKeys.Instance(service, id),
            RegistryKeys.Maintenance(service, id),
            RegistryKeys.Instance(service, tooLong),
            RegistryKeys.Zone(tooLong),
            RegistryKeys.Checker(tooLong),
        ];
        foreach (var key in keys)
        {
            await _centre.Bare.ProposeAsync(new WriteCommand(new PutOperation(key, Record())), default);
        }

        var state = _centre.Store.State();

        Assert.NotNull(Assert.Single(state.InstancesFrom("")).Maintenance);
        Assert.Empty(state.ZonesOut);
        Assert.Empty(state.Checkers());
    }

    private static Registration Checked(string id, HealthCheckKind kind) =>
        RegistryCentre.Instance(
            "web",
            id,
            persistent: true,
            check: HealthCheck.From(kind, "127.0.0.1:1", "", "", 10, 0, 0, 0, 0, [], "check")
        );

    private static PutRequest Put(string service, string id) =>
        new()
        {
            Key = ByteString.CopyFrom(RegistryKeys.Instance(service, id).Span),
            Value = ByteString.CopyFrom(Record()),
        };

    private static byte[] Record(params string[] tags) =>
        RegistryRecords.Encode(
            InstanceRecord.Of(RegistryCentre.Instance("web", "a", persistent: true, tags: tags), 1, 1)
        );

    private static Task<Registered> RegisterAsync(RegistryWriter writer, string id) =>
        writer.RegisterAsync(RegistryCentre.Instance("web", id, persistent: true), 0, 0, default);
}

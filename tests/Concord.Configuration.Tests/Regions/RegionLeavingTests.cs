using Concord.Mvcc;
using Concord.Paxos;
using Concord.Regions;
using Concord.Tests.Client;
using Concord.Tests.Store;
using RegionKeys = Concord.Protocol.V1.RegionKeys;

namespace Concord.Tests.Regions;

/// <summary>Another server of the region changes the list at the same time.</summary>
public sealed class RegionLeavingTests : IDisposable
{
    private readonly BareStore _store = new(TimeProvider.System);
    private readonly Region _here = new("here", [TestClients.Dead().ToString()]);
    private readonly RegionDirectory _regions;

    public RegionLeavingTests() => _regions = new(_store);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private GlobalValues Values => new(_regions, _store);

    public void Dispose()
    {
        _regions.Dispose();
        _store.Dispose();
    }

    [Fact]
    public async Task A_region_also_leaves_a_list_that_begins_while_it_leaves()
    {
        using var local = new LocalRegion(_store);
        await RegionMover.FoundAsync(local, _here, static () => new Dictionary<string, RegisterValue>(), Stop);
        _store.BeforeApply = AddAnother;

        Assert.True(await _regions.LeaveAsync(Stop));

        Assert.Null(_regions.Here);
    }

    [Fact]
    public async Task A_failed_first_addition_does_not_leave_the_group_that_another_call_has_made()
    {
        await Assert.ThrowsAsync<RegionException>(() => _regions.ChangeAsync(Change, static _ => false, _here, Stop));

        Assert.Equal(["here", "other"], _regions.List.Regions.Select(static one => one.Name));

        IReadOnlyList<Region> Change(IReadOnlyList<Region> present)
        {
            if (_regions.Here is null)
            {
                return present;
            }

            AddAnother();
            throw new RegionException("The new region does not answer.");
        }
    }

    [Fact]
    public async Task A_late_value_of_the_former_group_does_not_replace_one_that_was_set_alone()
    {
        using var local = new LocalRegion(_store);
        await RegionMover.FoundAsync(local, _here, Values.Known.All, Stop);
        await _regions.LeaveAsync(Stop);
        await SetAsync();

        await Values.Known.LearnAsync("key", new(7, "late"u8.ToArray()), list: 1, Stop);

        Assert.Equal(1, (await Values.GetAsync("key", Stop)).Version);
    }

    [Fact]
    public async Task A_change_alone_sees_a_concurrent_one()
    {
        await _regions.LeaveAsync(Stop);
        _store.BeforeApply = SetOnAnotherServer;

        Assert.Equal(6, (await SetAsync()).Value.Version);
    }

    [Fact]
    public async Task A_change_alone_fails_once_the_region_is_being_added()
    {
        await _regions.LeaveAsync(Stop);
        _store.BeforeApply = () => Put(RegionKeys.Number, new RegionEpoch(1, "invited", IsStopped: true).Encode());

        await Assert.ThrowsAsync<RegionsChangedException>(SetAsync);

        Assert.Equal(0, Values.Known.Get("key").Version);
    }

    [Fact]
    public async Task A_new_group_gets_the_last_change_that_was_made_alone()
    {
        await _regions.LeaveAsync(Stop);
        _store.BeforeApply = SetOnAnotherServer;

        await _regions.ChangeAsync(static present => present, static _ => true, _here, Stop);

        Assert.NotNull(_regions.Here);
        Assert.Equal(5, (await Values.GetAsync("key", Stop)).Version);
    }

    [Fact]
    public async Task A_region_stays_alone_after_a_failed_addition()
    {
        await _regions.LeaveAsync(Stop);
        await SetAsync();

        await Assert.ThrowsAsync<RegionException>(() =>
            _regions.ChangeAsync(
                present => _regions.Here is null ? present : throw new RegionException("No answer."),
                static _ => false,
                _here,
                Stop
            )
        );

        Assert.Equal(2, (await SetAsync()).Value.Version);
    }

    private Task<GlobalChange> SetAsync() => Values.ChangeAsync("key", static _ => [1], Stop);

    private void SetOnAnotherServer() => Put(RegionKeys.Versions + "key", KnownValues.Text(5));

    private void AddAnother()
    {
        var here = _regions.Here!;
        var next = _regions.List with
        {
            Number = 2,
            Before = 1,
            Regions = [here, here with { Name = "other", Id = "other" }],
        };
        Put(RegionKeys.List, next.Encode());
        Put(RegionKeys.Number, new RegionEpoch(2, here.Id, IsStopped: false).Encode());
    }

    private void Put(string key, byte[] value) =>
        _store.Apply(new WriteCommand(new PutOperation(KnownValues.Bytes(key), value)));
}

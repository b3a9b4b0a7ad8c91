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

    public void Dispose()
    {
        _regions.Dispose();
        _store.Dispose();
    }

    [Fact]
    public async Task A_region_also_leaves_a_list_that_begins_while_it_leaves()
    {
        using var local = new LocalRegion(_store);
        await RegionMover.FoundAsync(local, _here, new Dictionary<string, RegisterValue>(), Stop);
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

        void Put(string key, byte[] value) =>
            _store.Apply(new WriteCommand(new PutOperation(KnownValues.Bytes(key), value)));
    }
}

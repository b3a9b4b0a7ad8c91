using System.Text;
using Concord.Paxos;
using Concord.Regions;

namespace Concord.Tests.Regions;

/// <summary>Regions in memory, and operators who change their list. The address of a region is its name.</summary>
internal sealed class MemoryWorld(Random random, params string[] names)
{
    private readonly Dictionary<string, MemoryRegion> _regions = names.ToDictionary(
        static name => name,
        _ => new MemoryRegion(random)
    );

    public MemoryRegion this[string name] => _regions[name];

    public IReadOnlyList<string> Names => names;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static Region Of(string name, string? address = null) => new(name, [$"http://{address ?? name}"]);

    public IRegionStore Open(Region region) => _regions[new Uri(region.Urls[0]).Host].Connect();

    public RegionGroup Group(RegionList list) => new(list, Open);

    public RegionMover Mover() => new(Open);

    /// <summary>The region has a new disk.</summary>
    public void Replace(string name) => _regions[name] = new(random);

    public Task FoundAsync(string name) =>
        RegionMover.FoundAsync(
            _regions[name].Connect(),
            Of(name),
            static () => new Dictionary<string, RegisterValue>(),
            Cancellation
        );

    /// <summary>Three regions that know each other.</summary>
    public async Task FoundAsync(string first, string second, string third)
    {
        await FoundAsync(first);
        await MoveAsync(first, [first, second]);
        await MoveAsync(first, [first, second, third]);
    }

    public async Task<RegionList> ListOf(string name) =>
        (await RegionMover.ReadAsync(_regions[name].Connect(), Cancellation)).List;

    /// <summary>The operator of one region changes the list, or continues what others have begun.</summary>
    public Task MoveAsync(string from, string[] wanted) => MoveAsync(from, [.. wanted.Select(name => Of(name))]);

    public async Task MoveAsync(string from, IReadOnlyList<Region> wanted)
    {
        var list = await ListOf(from);
        var next = list.Next
            ?? await Mover()
                .DecideAsync(
                    list,
                    Group(list),
                    [.. wanted.Select(one => list.Regions.FirstOrDefault(known => known.Name == one.Name) ?? one)],
                    Cancellation
                );
        await Mover().MoveAsync(list, next, Cancellation);
    }

    /// <summary>Each region asks the others once whether one has missed a change of the list.</summary>
    public async Task CatchUpAsync()
    {
        foreach (var name in names)
        {
            try
            {
                var (stored, list) = await RegionMover.ReadAsync(_regions[name].Connect(), Cancellation);
                if (list.Find(RegionEpoch.Parse(stored).Region) is not { } here)
                {
                    continue;
                }

                foreach (var other in list.Regions.Concat(list.Next?.Regions ?? []).Where(one => one.Id != here.Id))
                {
                    await CatchUpAsync(list, here, other);
                }
            }
            catch (RegionException)
            {
                // The region is not reachable. The next round tries again.
            }
        }
    }

    public async Task<GlobalChange> SetAsync(string from, string key, string text) =>
        await Group(await ListOf(from)).ChangeAsync(key, _ => Encoding.UTF8.GetBytes(text), Cancellation);

    public async Task<string> GetAsync(string from, string key)
    {
        var (value, _) = await Group(await ListOf(from)).ChangeAsync(key, static _ => null, Cancellation);
        return Encoding.UTF8.GetString(value.Data.Span);
    }

    private async Task CatchUpAsync(RegionList list, Region here, Region other)
    {
        try
        {
            await RegionMover.CatchUpAsync(list, here, Open(here), other, Open(other), Cancellation);
        }
        catch (RegionException)
        {
            // The region is not reachable, or another cluster has its address.
        }
    }
}

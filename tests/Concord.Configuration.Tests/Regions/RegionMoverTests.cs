using System.Text;
using Concord.Regions;
using Concord.Tests.Client;

namespace Concord.Tests.Regions;

/// <summary>
/// Regions come, go and are cut off while values change. Each change adds its own name to the value, so a lost or a
/// repeated one shows.
/// </summary>
public sealed class RegionMoverTests
{
    private const string Key = "names";

    private static readonly string[] Names = ["a", "b", "c", "d", "e"];

    private readonly List<string> _acknowledged = [];
    private readonly HashSet<string> _maybe = [];
    private Random _random = new(0);
    private MemoryWorld _world = new(new(0));

    /// <summary>With CONCORD_LONG=1, there are a few hundred seeds.</summary>
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Tier.IsLong ? 400 : 8)];

    [SystemTest]
    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task No_change_is_lost_or_made_twice_while_the_regions_change(int seed)
    {
        _random = new Random(seed);
        _world = new(_random, Names);
        await _world.FoundAsync("a", "b", "c");
        SetLoss(25);
        var isOver = false;
        var changing = Names
            .Select(name => Task.Run(() => ChangeAsync(name, () => Volatile.Read(ref isOver))))
            .ToList();
        var moves = 0;

        // The threads decide how much succeeds in a round, so the rounds go on until there is something to check.
        for (var i = 0; i < 40 || (i < 4_000 && (moves == 0 || _acknowledged.Count == 0)); i++)
        {
            // Two operators request different lists at the same time.
            var moved = await Task.WhenAll(TryMoveAsync(), TryMoveAsync());
            moves += moved.Count(static one => one);
            await _world.CatchUpAsync();
        }

        Volatile.Write(ref isOver, true);
        await Task.WhenAll(changing);
        SetLoss(0);

        Assert.True(moves > 0, "No move succeeded.");
        await Wait.UntilAsync(HasEndedAsync, "the last move has ended");
        var list = await NewestAsync();
        var (value, _) = await _world
            .Group(list)
            .ChangeAsync(Key, static _ => null, TestContext.Current.CancellationToken);
        var names = Encoding.UTF8.GetString(value.Data.Span).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(names.Length, names.Distinct().Count());
        Assert.Empty(_acknowledged.Except(names));
        Assert.Empty(names.Except(_acknowledged).Except(_maybe));
        Assert.True(_acknowledged.Count > 0, "No change succeeded.");
    }

    [Fact]
    public async Task The_list_stays_if_no_majority_sends_its_values_for_the_check_of_their_size()
    {
        _world = new(_random, Names);
        await _world.FoundAsync("a", "b", "c");
        await _world.SetAsync("a", Key, "before");
        _world["b"].LosesLists = _world["c"].LosesLists = true;

        var error = await Assert.ThrowsAsync<RegionException>(() => _world.MoveAsync("a", ["a", "b"]));

        Assert.Equal(
            "1 of 3 regions have sent their values, and 2 are needed. The list has not changed. slow slow",
            error.Message
        );
        Assert.True((await _world.SetAsync("a", Key, "after")).HasChanged);
        _world["b"].LosesLists = false;
        await _world.MoveAsync("a", ["a", "b"]);
        Assert.Equal("after", await _world.GetAsync("b", Key));
    }

    [Fact]
    public async Task A_region_that_was_away_stores_each_value_once_although_several_others_copy_it()
    {
        const int Count = 4;
        var text = new string('x', 600_000);
        _world = new(_random, Names);
        await _world.FoundAsync("a", "b", "c");
        var away = _world["c"];
        away.IsAway = true;
        for (var i = 0; i < Count; i++)
        {
            await _world.SetAsync("a", $"value{i}", text);
        }

        await _world.MoveAsync("a", ["a", "b", "c", "d"]);

        // These copies end just before the region would begin.
        away.Loses = static step => step.Put.Any(static put => put.Key == Protocol.V1.RegionKeys.List);
        away.IsAway = false;
        await Task.WhenAll(_world.CatchUpAsync(), _world.CatchUpAsync());
        away.Loses = static _ => false;
        await _world.CatchUpAsync();

        Assert.Equal((await _world.ListOf("a")).Number, (await _world.ListOf("c")).Number);

        // Late requests of the first list may have arrived too.
        Assert.InRange(away.WrittenBytes, Count * text.Length, ((2 * Count) + 1) * text.Length);
    }

    /// <summary>Continues moves that were interrupted, as the regions do by themselves.</summary>
    private async Task<bool> HasEndedAsync()
    {
        foreach (var name in Names)
        {
            if (await _world.ListOf(name) is { Next: not null })
            {
                try
                {
                    await _world.MoveAsync(name, Array.Empty<string>());
                }
                catch (RegionException)
                {
                    // The others have gone on without this region.
                }
            }
        }

        await _world.CatchUpAsync();
        var newest = await NewestAsync();
        var lists = await Task.WhenAll(newest.Regions.Select(static region => region.Name).Select(_world.ListOf));
        return lists.All(list => list.Number == newest.Number && list.Next is null);
    }

    private void SetLoss(int oneIn)
    {
        foreach (var name in Names)
        {
            _world[name].LosesOneIn = oneIn;
        }
    }

    private async Task<RegionList> NewestAsync() =>
        (await Task.WhenAll(Names.Select(_world.ListOf))).MaxBy(static list => list.Number)!;

    /// <summary>One client of a region: it adds names as long as the region has a list.</summary>
    private async Task ChangeAsync(string region, Func<bool> isOver)
    {
        for (var i = 0; !isOver(); i++)
        {
            var name = $"{region}{i}";
            try
            {
                var list = await _world.ListOf(region);
                if (list.Regions.Count == 0 || list.Next is not null)
                {
                    await Task.Yield();
                    continue;
                }

                await _world
                    .Group(list)
                    .ChangeAsync(
                        Key,
                        present => Encoding.UTF8.GetBytes($"{Encoding.UTF8.GetString(present.Data.Span)} {name}"),
                        TestContext.Current.CancellationToken
                    );
                lock (_acknowledged)
                {
                    _acknowledged.Add(name);
                }
            }
            catch (RegionsChangedException)
            {
                // Nothing has happened.
            }
            catch (RegionException)
            {
                lock (_maybe)
                {
                    _maybe.Add(name);
                }
            }
        }
    }

    private async Task<bool> TryMoveAsync()
    {
        string[] wanted;
        string from;
        lock (_random)
        {
            wanted = [.. Names.OrderBy(_ => _random.Next()).Take(_random.Next(2, 5))];
            from = Names[_random.Next(Names.Length)];
        }

        try
        {
            if ((await _world.ListOf(from)).Regions.Count == 0)
            {
                return false;
            }

            await _world.MoveAsync(from, wanted);
            return true;
        }
        catch (Exception error) when (error is RegionException or RegionsChangedException)
        {
            return false;
        }
    }
}

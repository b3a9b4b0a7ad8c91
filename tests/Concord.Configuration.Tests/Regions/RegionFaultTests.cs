using System.Text;
using Concord.Paxos;
using Concord.Protocol.V1;
using Concord.Regions;
using Region = Concord.Regions.Region;

namespace Concord.Tests.Regions;

/// <summary>Orders of events in which an acknowledged change of a shared value could be lost.</summary>
public sealed class RegionFaultTests
{
    private const string Key = "switch";

    private readonly MemoryWorld _world = new(new(1), "a", "b", "c", "d", "x");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Names_without_a_value_keep_no_proposer()
    {
        await _world.FoundAsync("a");
        using var group = _world.Group(await _world.ListOf("a"));

        await group.ChangeAsync("unknown", static _ => null, Cancellation);
        await group.ChangeAsync(Key, static _ => null, Cancellation);
        await group.ChangeAsync(Key, static _ => "first"u8.ToArray(), Cancellation);

        Assert.Equal(1, group.Proposers);
        Assert.Equal("first", await _world.GetAsync("a", Key));
    }

    [Fact]
    public async Task A_read_in_a_region_that_has_never_heard_of_a_value_finds_it()
    {
        await _world.FoundAsync("a", "b", "c");
        using var first = _world.Group(await _world.ListOf("a"));
        _world["c"].Loses = static step => step.Put.Count > 0;
        await first.ChangeAsync(Key, static _ => "first"u8.ToArray(), Cancellation);
        (_world["a"].IsAway, _world["c"].Loses) = (true, static _ => false);
        using var group = _world.Group(await _world.ListOf("c"));

        var (value, _) = await group.ChangeAsync(Key, static _ => null, Cancellation, looksFirst: true);

        Assert.Equal("first", Encoding.UTF8.GetString(value.Data.Span));
    }

    [Fact]
    public async Task A_large_value_waits_for_memory_and_a_short_one_does_not()
    {
        await _world.FoundAsync("a");
        using var group = new RegionGroup(await _world.ListOf("a"), _world.Open, memoryBytes: 128 << 20);
        _world["a"].Loses = static step => step.Read.Any(static key => key.EndsWith("first", StringComparison.Ordinal));
        using var caller = new CancellationTokenSource();
        var first = group.ChangeAsync("first", static _ => [1], caller.Token, bytes: 1 << 20);
        var second = group.ChangeAsync(
            "second",
            _ => first.IsCompleted || caller.IsCancellationRequested ? [2] : null,
            Cancellation,
            bytes: 1 << 20
        );

        for (var i = 0; i < 20; i++)
        {
            await group.ChangeAsync(Key, static _ => [3], Cancellation);
        }

        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => first);
        Assert.True((await second).HasChanged);
    }

    [Fact]
    public async Task A_frozen_region_gets_only_a_few_requests_and_takes_part_again_later()
    {
        await _world.FoundAsync("a", "b", "c");
        using var group = new RegionGroup(await _world.ListOf("a"), _world.Open, memoryBytes: 128 << 20);
        var thaw = new TaskCompletionSource();
        var requests = 0;
        _world["c"].Arrives = () =>
        {
            Interlocked.Increment(ref requests);
            return thaw.Task;
        };

        for (var i = 0; i < 20; i++)
        {
            await group.ChangeAsync(Key, static _ => new byte[1_000_000], Cancellation, bytes: 1_000_000);
        }

        Assert.InRange(requests, 1, 3);
        _world["b"].IsAway = true;
        var read = group.ChangeAsync(Key, static _ => null, Cancellation, bytes: 1_000_000);
        thaw.SetResult();
        Assert.Equal(20, (await read).Value.Version);
    }

    [Fact]
    public async Task A_caller_who_gives_up_in_the_middle_of_a_change_does_not_block_the_value()
    {
        await _world.FoundAsync("a");
        using var group = _world.Group(await _world.ListOf("a"));
        using var caller = new CancellationTokenSource();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => group.ChangeAsync(Key, GiveUp, caller.Token));

        await group.ChangeAsync(Key, static _ => "second"u8.ToArray(), Cancellation);

        Assert.Equal("second", await _world.GetAsync("a", Key));

        byte[] GiveUp(RegisterValue present)
        {
            caller.Cancel();
            return "first"u8.ToArray();
        }
    }

    /// <summary>
    /// Region a has accepted a value that the others have not. A change of the list is interrupted after a has got its
    /// copy. Then somebody else continues the change without a.
    /// </summary>
    [Fact]
    public async Task A_copied_value_never_wins_over_a_later_change()
    {
        await _world.FoundAsync("a", "b", "c");
        await _world.SetAsync("a", Key, "first");
        var list = await _world.ListOf("a");
        var high = new Ballot(50, 7);
        foreach (var region in list.Regions.Take(2))
        {
            await AskAsync(region, new ProposerRequest.Prepare(high), list.Number);
        }

        var given = new RegisterValue(2, ChangeIdHistory.Write(default, 7, "given up"u8));
        await AskAsync(list.Regions[0], new ProposerRequest.Accept(high, given, new(51, 7)), list.Number);

        string[] wanted = ["a", "b", "c", "d"];
        _world["c"].IsAway = true;
        var coming = RegionKeys.Accepted(list.Number + 1);
        _world["b"].Loses = _world["d"].Loses = step =>
            step.Put.Any(put => put.Key.StartsWith(coming, StringComparison.Ordinal));
        var error = await Assert.ThrowsAsync<RegionException>(() => _world.MoveAsync("a", wanted));
        Assert.StartsWith("1 of 4 regions have stored the values", error.Message, StringComparison.Ordinal);

        _world["b"].Loses = _world["d"].Loses = static _ => false;
        (_world["a"].IsAway, _world["c"].IsAway) = (true, false);
        await _world.MoveAsync("b", wanted);
        await _world.SetAsync("b", Key, "second");

        (_world["a"].IsAway, _world["c"].IsAway) = (false, true);
        Assert.Equal("second", await _world.GetAsync("b", Key));
    }

    /// <summary>
    /// Regions a and b have decided something, and c does not know it. Then b loses its disk. If it came back with what
    /// c has, it would decide together with c as if nothing had happened.
    /// </summary>
    [Fact]
    public async Task A_region_without_its_data_takes_no_part_until_it_is_added_again()
    {
        await _world.FoundAsync("a", "b", "c");
        await _world.SetAsync("a", Key, "first");
        _world["c"].IsAway = true;
        await _world.SetAsync("a", Key, "second");

        _world.Replace("b");
        _world["c"].IsAway = false;
        await _world.CatchUpAsync();
        var list = await _world.ListOf("a");
        var error = await Assert.ThrowsAsync<RegionRefusalException>(() =>
            AskAsync(list.Regions[1], new ProposerRequest.Prepare(new(99, 1)), list.Number)
        );
        Assert.Contains("Remove the region, and add it again", error.Message, StringComparison.Ordinal);

        await _world.MoveAsync("a", ["a", "c"]);
        await _world.MoveAsync("a", ["a", "b", "c"]);
        _world["a"].IsAway = true;
        Assert.Equal("second", await _world.GetAsync("c", Key));
    }

    /// <summary>The operator writes the address of b, which would then count twice.</summary>
    [Fact]
    public async Task An_address_that_leads_to_another_region_is_refused()
    {
        await _world.FoundAsync("a", "b", "c");

        var error = await Assert.ThrowsAsync<RegionRefusalException>(() => AddAsync("a", MemoryWorld.Of("d", "b")));
        Assert.Contains("leads to region 'b'", error.Message, StringComparison.Ordinal);

        var moved = (await _world.ListOf("a")).Regions[1] with { Urls = ["http://d"] };
        error = await Assert.ThrowsAsync<RegionRefusalException>(() => AddAsync("a", moved));
        Assert.Contains("leads to another cluster than region 'b'", error.Message, StringComparison.Ordinal);
        Assert.Null((await _world.ListOf("a")).Next);
    }

    /// <summary>Two groups of regions add the same cluster. It must not decide for both.</summary>
    [Fact]
    public async Task A_cluster_belongs_to_one_group_of_regions()
    {
        await _world.FoundAsync("a", "b", "c");
        await _world.FoundAsync("x");
        await _world.MoveAsync("x", ["x", "d"]);

        var error = await Assert.ThrowsAsync<RegionRefusalException>(() => AddAsync("a", MemoryWorld.Of("d")));
        Assert.Contains("concord region leave", error.Message, StringComparison.Ordinal);

        // Its numbers are higher, but no other region adopts its list.
        for (var i = 0; i < 5; i++)
        {
            await _world.MoveAsync("x", i % 2 == 0 ? ["x"] : ["x", "d"]);
        }

        var before = await _world.ListOf("a");
        await _world.CatchUpAsync();
        Assert.Equal(before.Number, (await _world.ListOf("a")).Number);
    }

    /// <summary>
    /// A lock between regions. The first try reaches only region a. The second one sees that somebody else wants the
    /// lock, but that never becomes final. The third one sees the first.
    /// </summary>
    [Fact]
    public async Task The_region_that_has_won_the_lock_learns_of_its_success()
    {
        await _world.FoundAsync("a", "b", "c");
        await _world.SetAsync("a", Key, "free");
        var list = await _world.ListOf("a");
        var rival = RegionAcceptor.Encode(new(100, 1), new(2, ChangeIdHistory.Write(default, 1, "rival"u8)));
        var calls = 0;
        _world["a"].Loses = step => calls == 1 && !Writes(step, "mine") || Writes(step, "rival");
        _world["b"].Loses = step => calls == 1 && Writes(step, "mine") || calls == 2;
        _world["c"].Loses = step => calls == 1 && Writes(step, "mine") || Writes(step, "rival");

        var (value, hasChanged) = await _world
            .Group(list)
            .ChangeAsync(
                Key,
                present =>
                {
                    if (++calls == 1)
                    {
                        _world["b"].Put(RegionKeys.Accepted(list.Number) + Key, rival);
                    }

                    return present.Version == 1 ? "mine"u8.ToArray() : null;
                },
                Cancellation
            );

        Assert.Equal(("mine", true), (Encoding.UTF8.GetString(value.Data.Span), hasChanged));
    }

    private static bool Writes(RegionStep step, string text) =>
        step.Put.Any(put => Encoding.UTF8.GetString(put.Value).EndsWith(text, StringComparison.Ordinal));

    private async Task AddAsync(string from, Region region)
    {
        var list = await _world.ListOf(from);
        var wanted = list.Regions.Where(one => one.Id != region.Id).Append(region).ToList();
        await _world.Mover().DecideAsync(list, _world.Group(list), wanted, Cancellation);
    }

    private Task<AcceptorAnswer> AskAsync(Region region, ProposerRequest request, long list) =>
        RegionAcceptor.AskAsync(region, _world.Open(region), Key, request, list, Cancellation);
}

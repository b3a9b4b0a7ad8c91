using Concord.Regions;
using Concord.Tests.Client;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Regions;

/// <summary>A region behind a slow link must not keep the others from learning new values.</summary>
public sealed class RegionReadsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource<string?> _slow = new();
    private readonly List<string> _taken = [];
    private readonly RegionReads<string> _reads;
    private int _slowReads;

    public RegionReadsTests() => _reads = new(3, TimeSpan.Zero, _time);

    [Fact]
    public async Task Rounds_end_without_a_slow_region_and_take_its_answer_later()
    {
        await RoundAsync("a", "b");
        _time.Advance(TimeSpan.FromMinutes(1));
        await RoundAsync("a", "b");
        _slow.SetResult("c");

        Assert.Equal(_time.GetUtcNow(), await RoundAsync("a", "b"));
        Assert.Equal(["a", "b", "a", "b", "a", "b", "c"], _taken);
        Assert.Equal(1, _slowReads);
    }

    [Fact]
    public async Task A_majority_that_needs_a_slow_region_is_as_old_as_its_read()
    {
        var began = _time.GetUtcNow();
        await RoundAsync("a", "b");
        _time.Advance(TimeSpan.FromMinutes(1));

        var round = RoundAsync("a", null);
        _slow.SetResult("c");

        Assert.Equal(began, await round);
    }

    [Fact]
    public async Task A_round_without_a_majority_says_so()
    {
        _slow.SetResult(null);

        Assert.Null(await RoundAsync("a", null));
    }

    [Fact]
    public async Task Only_a_read_that_has_ended_is_dropped()
    {
        await RoundAsync("a", "b");
        _reads.DropEnded();
        await RoundAsync("a", "b");
        Assert.Equal(1, _slowReads);

        _slow.SetResult("c");
        _reads.DropEnded();
        await RoundAsync("a", "b");
        Assert.Equal(2, _slowReads);
    }

    private Task<DateTimeOffset?> RoundAsync(params string?[] quick)
    {
        var cancellation = TestContext.Current.CancellationToken;
        return _reads
            .RoundAsync(Read, (_, answer) => _taken.Add(answer), cancellation)
            .WaitAsync(Wait.Bound, cancellation);

        Task<string?> Read(int region)
        {
            _slowReads += region < quick.Length ? 0 : 1;
            return region < quick.Length ? Task.FromResult(quick[region]) : _slow.Task;
        }
    }
}

using Concord.Engines;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Engines;

public sealed class TransferLimitTests
{
    private static readonly TimeSpan Usual = TimeSpan.FromSeconds(3);

    private readonly FakeTimeProvider _time = new();
    private readonly TransferLimit _limit;

    public TransferLimitTests() => _limit = new(Usual, _time);

    [Fact]
    public void The_timeout_doubles_while_the_store_answers_only_small_requests()
    {
        foreach (var seconds in (int[])[6, 12, 24, 48, 48])
        {
            _limit.Answered();
            TimeOut();
            Assert.Equal(seconds, _limit.Current.TotalSeconds);
        }
    }

    [Fact]
    public void A_refusal_does_not_raise_the_timeout_and_an_outage_raises_it_once()
    {
        _limit.Answered();
        _limit.Ended(Usual, TimeSpan.Zero, succeeded: false);
        Assert.Equal(Usual, _limit.Current);

        TimeOut();
        TimeOut();
        Assert.Equal(2 * Usual, _limit.Current);
    }

    [Fact]
    public void The_usual_timeout_returns_when_the_link_is_fast_again()
    {
        _limit.Answered();
        TimeOut();
        _time.Advance(TransferLimit.KeptFor / 2);
        _limit.Ended(_limit.Current, Usual, succeeded: true);
        _time.Advance(TransferLimit.KeptFor / 2);
        _limit.Ended(_limit.Current, TimeSpan.Zero, succeeded: true);
        Assert.Equal(2 * Usual, _limit.Current);

        _time.Advance(TransferLimit.KeptFor / 2);
        Assert.Equal(Usual, _limit.Current);
    }

    [Theory]
    [InlineData(1_000_000, 3)]
    [InlineData(100_000, 6)]
    public void A_quick_write_of_a_similar_size_shows_that_the_store_had_only_stalled(long bytes, int seconds)
    {
        _limit.Answered();
        _limit.Ended(Usual, Usual, succeeded: false, 1_300_000);
        _limit.Ended(_limit.Current, TimeSpan.Zero, succeeded: true, bytes);

        Assert.Equal(seconds, _limit.Current.TotalSeconds);
    }

    [Fact]
    public void A_quick_write_says_nothing_about_a_slow_read()
    {
        _limit.Answered();
        TimeOut();
        _limit.Ended(_limit.Current, TimeSpan.Zero, succeeded: true, 1_300_000);

        Assert.Equal(2 * Usual, _limit.Current);
    }

    private void TimeOut() => _limit.Ended(_limit.Current, _limit.Current, succeeded: false);
}

using Concord.Node;
using Concord.Raft;

namespace Concord.Tests.Node;

public sealed class PendingCommandsTests
{
    private readonly PendingCommands _pending = new();

    [Fact]
    public void A_command_is_superseded_when_another_leader_replaces_its_entry()
    {
        Add(5, 1, 50);
        Add(6, 1, 60);
        Add(7, 1, 70);

        Assert.Equal(new RequestToken(50), Take(5, 1));
        Assert.Null(Take(6, 2));
        Assert.Equal([60, 70], Superseded());
    }

    /// <summary>
    /// The new entry is not committed yet, so the earlier leader may still win again and commit its own.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_later_leader_that_appends_at_the_same_place_settles_nobody(bool isEarlierLeaderBack)
    {
        Add(5, 1, 50);
        Add(6, 1, 60);
        Add(7, 1, 70);
        Add(6, 3, 61);
        Assert.Empty(Superseded());

        Assert.Equal(new RequestToken(50), Take(5, 1));
        if (isEarlierLeaderBack)
        {
            Assert.Equal(new RequestToken(60), Take(6, 1));
            Assert.Equal([61], Superseded());
            Assert.Equal(new RequestToken(70), Take(7, 1));
            Assert.Empty(Superseded());
        }
        else
        {
            Assert.Equal(new RequestToken(61), Take(6, 3));
            Assert.Equal([60, 70], Superseded());
        }
    }

    [Fact]
    public void Words_of_two_leaders_may_arrive_in_the_wrong_order()
    {
        Add(5, 3, 50);
        Add(8, 3, 80);
        Add(6, 1, 60);
        Add(4, 1, 40);
        Add(7, 3, 70);
        Assert.Empty(Superseded());

        Assert.Equal(new RequestToken(40), Take(4, 1));
        Assert.Equal(new RequestToken(50), Take(5, 3));
        Assert.Equal([60], Superseded());
        Assert.Equal(new RequestToken(70), Take(7, 3));
        Assert.Equal(new RequestToken(80), Take(8, 3));
    }

    [Fact]
    public void Commands_whose_entries_a_snapshot_replaced_are_returned()
    {
        Add(5, 1, 50);
        Add(6, 1, 60);
        Add(9, 1, 90);

        Assert.Equal([new RequestToken(50), new RequestToken(60)], _pending.TakeSkipped(new LogIndex(8), new Term(1)));
        Assert.Equal(new RequestToken(90), Take(9, 1));
    }

    [Fact]
    public void A_snapshot_tells_of_other_terms_than_its_own_that_they_lost()
    {
        Add(5, 1, 50);
        Add(6, 3, 63);
        Add(9, 1, 90);
        Add(9, 2, 92);
        Add(9, 3, 93);

        Assert.Equal([new RequestToken(50)], _pending.TakeSkipped(new LogIndex(8), new Term(2)));
        Assert.Equal([90, 63], Superseded());
        Assert.Equal(new RequestToken(93), Take(9, 3));
        Assert.Equal([92], Superseded());
    }

    [Fact]
    public void Thousands_may_wait()
    {
        for (var i = 1; i <= 10_000; i++)
        {
            Add(i, 1, i);
        }

        for (var i = 1; i <= 9_000; i++)
        {
            Assert.Equal(new RequestToken(i), Take(i, 1));
        }

        Add(10_001, 1, 10_001);
        Assert.Equal(new RequestToken(9_001), Take(9_001, 1));
        Assert.Equal(1_000, _pending.TakeSkipped(new LogIndex(20_000), new Term(1)).Count);
    }

    private void Add(long index, long term, long token) =>
        _pending.Add(new LogIndex(index), new Term(term), new RequestToken(token));

    private RequestToken? Take(long index, long term) =>
        _pending.Take(new LogEntry(new LogIndex(index), new Term(term), EntryKind.Command, default));

    private IEnumerable<long> Superseded()
    {
        List<RequestToken> tokens = [];
        _pending.TakeSuperseded(tokens);
        return tokens.Select(token => token.Value);
    }
}

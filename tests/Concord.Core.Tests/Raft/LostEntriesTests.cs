using Concord.Kernel;
using Concord.Raft;
using static Concord.Tests.Raft.SingleCore;

namespace Concord.Tests.Raft;

/// <summary>
/// A store has lost entries that this member has committed, and a leader of term 5 has written others in their place.
/// The member must stop, or it would answer from another history.
/// </summary>
public sealed class LostEntriesTests
{
    [Theory]
    [InlineData(false, "entry")]
    [InlineData(false, "probe")]
    [InlineData(false, "snapshot")]
    [InlineData(true, "entry")]
    [InlineData(true, "probe")]
    [InlineData(true, "snapshot")]
    public void A_member_stops_if_the_leader_has_another_history(bool isCompacted, string kind)
    {
        var core = Committed(isCompacted);

        var error = Assert.Throws<InvariantViolationException>(() => core.Receive(About(core, kind, term: 5)));

        Assert.Contains("another entry 2", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "entry")]
    [InlineData(false, "probe")]
    [InlineData(false, "snapshot")]
    [InlineData(true, "entry")]
    [InlineData(true, "probe")]
    [InlineData(true, "snapshot")]
    public void A_member_accepts_what_it_has_committed_once_more(bool isCompacted, string kind)
    {
        var core = Committed(isCompacted);

        var answer = Assert.Single(core.Receive(About(core, kind, term: 2)));

        Assert.True(Assert.IsType<RaftMessage.AppendEntriesResponse>(answer).Accepted);
    }

    /// <summary>The member has committed four entries, in its log or in a snapshot.</summary>
    private static SingleCore Committed(bool isCompacted)
    {
        if (!isCompacted)
        {
            return Of(3, hardState: At(3, commit: 4), logTerms: [1, 2, 3, 3]);
        }

        var core = Of(3);
        core.Receive(new RaftMessage.InstallSnapshot(Peer(2), Me, new(3), new(new(4), new(3), core.Core.Membership)));
        return core;
    }

    /// <summary>A message which says that the leader's second entry has this term.</summary>
    private static RaftMessage About(SingleCore core, string kind, long term) =>
        kind switch
        {
            "entry" => core.Append(3, 5, 1, 1, 1, Entry(2, term)),
            "probe" => core.Append(3, 5, 2, term, 2),
            _ => new RaftMessage.InstallSnapshot(Peer(3), Me, new(5), new(new(2), new(term), core.Core.Membership)),
        };
}

using Concord.Mvcc;
using Concord.Raft;

namespace Concord.Node;

/// <summary>
/// Lets users share the last quarter of <see cref="RaftOptions.MaxUncommittedBytes"/>. The members together may have
/// more commands in progress than the leader takes. So a user who writes through several of them could otherwise make
/// the writes of all others fail.
/// </summary>
internal sealed class ProposalRoom(RaftCore raft, long uncommittedBytesMax)
{
    private readonly long _sharedBytes = uncommittedBytesMax / 4;
    private readonly UserShares _shares = new();
    private readonly Queue<(LogIndex Index, Term Term, string User, long Bytes)> _taken = new();

    /// <summary>Appends all commands or none. Only single commands get into the last quarter.</summary>
    /// <returns>Null if there is no room.</returns>
    public ProposalResult? Propose(ReadOnlySpan<ReadOnlyMemory<byte>> commands)
    {
        // The log of a later leader may never reach the index of an earlier leader's entry.
        while (_taken.TryPeek(out var oldest) && (oldest.Index <= raft.AppliedIndex || oldest.Term < raft.Term))
        {
            _taken.Dequeue();
            _shares.GiveBack(oldest.User, oldest.Bytes);
        }

        var bytes = RaftCore.Weigh(commands);
        if (!raft.LacksRoom(bytes + _sharedBytes))
        {
            return raft.Propose(commands);
        }

        var user = commands is [var command] ? CommandCodec.UserOf(command) : null;
        if (user is null || !_shares.TryTake(user, bytes, _sharedBytes))
        {
            return null;
        }

        var proposal = raft.Propose(commands);
        if (proposal.Accepted)
        {
            _taken.Enqueue((proposal.FirstIndex, proposal.Term, user, bytes));
        }
        else
        {
            _shares.GiveBack(user, bytes);
        }

        return proposal;
    }
}

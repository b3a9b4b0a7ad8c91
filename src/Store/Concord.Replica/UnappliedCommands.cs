using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;

namespace Concord.Replica;

/// <summary>
/// Counts the commands of this member that the leader has accepted and this member has not applied, also after their
/// calls have timed out. A member checks the quota against its own state. If it applies nothing, for example because
/// its disk hangs, it would accept writes until the memory of the other members is used up.
/// </summary>
internal sealed class UnappliedCommands(NodeCore node, long bytesMax)
{
    /// <summary>A tiny command can make a version or a lease, and a lease is the larger one.</summary>
    private const int OverheadBytes = KeySpace.LeaseBytes;

    private readonly Queue<(LogIndex Index, Term Term, long Bytes)> _accepted = new();
    private long _bytes;

    /// <summary>The part of the bytes by which single commands exceed the limit.</summary>
    private long _excessBytes;

    /// <summary>True if further commands have to wait until this member has applied some of the earlier ones.</summary>
    public bool IsFull => Bytes > bytesMax;

    private long Bytes
    {
        get
        {
            while (_accepted.TryPeek(out var oldest) && IsOver(oldest.Index, oldest.Term))
            {
                _accepted.Dequeue();
                _bytes -= oldest.Bytes;
                _excessBytes -= Excess(oldest.Bytes);
            }

            return _bytes;
        }
    }

    /// <summary>
    /// True if there are far more than the calls in progress can have, so many have timed out. A single call may have
    /// any size, and that does not concern a command in the <see cref="SpareRoom"/>.
    /// </summary>
    public bool IsOverloaded(ReplicaRequest request) =>
        (Bytes - (request.UsesSpareRoom ? _excessBytes : 0)) / 2 > bytesMax;

    /// <summary>
    /// Adds a command whose call ended before the leader's reply. Its size is no longer known, so it takes the whole
    /// limit. This member is so far behind that further calls would time out too.
    /// </summary>
    public void AddLate(LogIndex index, Term term) => Add(index, term, bytesMax);

    public void Add(LogIndex index, Term term, long bytes)
    {
        // Such a command would count until all commands before it in the queue are applied.
        if (IsOver(index, term))
        {
            return;
        }

        _accepted.Enqueue((index, term, bytes + OverheadBytes));
        _bytes += bytes + OverheadBytes;
        _excessBytes += Excess(bytes + OverheadBytes);
    }

    /// <summary>The log of a later leader may never reach the index of an earlier leader's entry.</summary>
    private bool IsOver(LogIndex index, Term term) => index <= node.AppliedIndex || term < node.Term;

    private long Excess(long bytes) => Math.Max(0, bytes - bytesMax);
}

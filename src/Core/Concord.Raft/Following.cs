namespace Concord.Raft;

/// <summary>The receiver's side of AppendEntries (figure 2), heartbeats and InstallSnapshot (figure 13).</summary>
internal sealed class Following(MemberState state)
{
    public void Receive(RaftMessage.AppendEntries append)
    {
        var log = state.Log;
        if (append.PreviousIndex < log.Committed)
        {
            // Committed entries are the same on both sides (leader completeness, section 5.4.3), so this is an old or
            // repeated message.
            RequireSame(append.PreviousIndex, append.PreviousTerm);
            foreach (ref readonly var entry in append.Entries.Span)
            {
                RequireSame(entry.Index, entry.Term);
            }

            var last = append.PreviousIndex + append.Entries.Length;
            Accept(append.From, state.Membership.IsDecidedByStores ? RaftLog.Min(last, log.Committed) : log.Committed);
            return;
        }

        if (!log.Holds(append.PreviousIndex, append.PreviousTerm))
        {
            var hint = log.LastNotAbove(RaftLog.Min(append.PreviousIndex, log.LastIndex), append.PreviousTerm);
            state.Outbox.Now.Add(
                new RaftMessage.AppendEntriesResponse(
                    state.Id,
                    append.From,
                    state.Term,
                    Accepted: false,
                    append.PreviousIndex,
                    hint.Index,
                    hint.Term
                )
            );
            return;
        }

        Merge(append.Entries.Span);
        var lastNew = append.PreviousIndex + append.Entries.Length;
        var commit = RaftLog.Min(append.Commit, lastNew);
        if (commit > log.Committed)
        {
            log.CommitTo(commit);
        }

        Accept(append.From, lastNew);
    }

    /// <summary>
    /// Stops this member if a committed entry differs from the leader's. This can only happen if a voter has lost
    /// entries that it had acknowledged, such as a store after a failover.
    /// </summary>
    private void RequireSame(LogIndex index, Term term)
    {
        // The term of an entry that a snapshot has replaced is not known. But terms never decrease along a log. A
        // leader that was elected after the loss has a later term than the snapshot.
        var log = state.Log;
        Invariant.Check(
            index > log.Committed || (log.TermAt(index) is { } own ? term == own : term <= log.BaseTerm),
            $"the leader has another entry {index} than this member has committed"
        );
    }

    public void Receive(RaftMessage.Heartbeat heartbeat)
    {
        if (heartbeat.Commit > state.Log.Committed)
        {
            state.Log.CommitTo(heartbeat.Commit);
        }

        // The answer is sent at once, so that a slow disk does not look like a dead member. It needs no flush: it only
        // tells that this member follows the leader in this term, and so has not elected a later one before.
        state.Outbox.Now.Add(
            new RaftMessage.HeartbeatResponse(state.Id, heartbeat.From, state.Term, heartbeat.ReadRound)
        );
    }

    public void Receive(RaftMessage.InstallSnapshot install)
    {
        var log = state.Log;
        var snapshot = install.Snapshot;
        RequireSame(snapshot.Index, snapshot.Term);
        if (snapshot.Index > log.Committed)
        {
            if (log.Holds(snapshot.Index, snapshot.Term))
            {
                // The log has these entries already, so it is enough to commit them (figure 13, step 6).
                log.CommitTo(snapshot.Index);
            }
            else
            {
                state.Restore(snapshot);
            }
        }

        Accept(install.From, log.Committed);
    }

    /// <summary>
    /// Truncates the log only if an entry really differs, because messages may arrive out of order (figure 2, steps 3
    /// and 4).
    /// </summary>
    private void Merge(ReadOnlySpan<LogEntry> entries)
    {
        int known = 0;
        while (known < entries.Length && state.Log.Holds(entries[known].Index, entries[known].Term))
        {
            known++;
        }

        if (known == entries.Length)
        {
            return;
        }

        if (entries[known].Index <= state.Log.LastIndex)
        {
            state.TruncateFrom(entries[known].Index);
        }

        for (int i = known; i < entries.Length; i++)
        {
            // An entry may keep the bytes of its whole message. While the disk hangs, the leader repeats a full
            // message with each heartbeat, and a few bytes of it may be new.
            state.Append(known == 0 ? entries[i] : entries[i] with { Data = entries[i].Data.ToArray() });
        }
    }

    /// <summary>
    /// Acknowledges, after the write, that the log is durable and equal to the leader's up to <paramref name="index"/>.
    /// </summary>
    private void Accept(MemberId leader, LogIndex index) =>
        state.Outbox.AfterPersist.Add(
            new RaftMessage.AppendEntriesResponse(
                state.Id,
                leader,
                state.Term,
                Accepted: true,
                index,
                LogIndex.Zero,
                Term.Zero
            )
        );
}

namespace Concord.Raft;

/// <summary>Turns what was decided in a step into <see cref="Effects"/>, in the order that safety needs.</summary>
internal sealed class EffectsBuilder(MemberState state)
{
    private readonly Effects _effects = new();
    private RoleChange _told = new(RaftRole.Follower, state.Term, MemberId.None);

    public Effects Take(long applyBytesMax)
    {
        var outbox = state.Outbox;
        _effects.Clear();
        _effects.Write = TakeWrite();
        Move(outbox.Now, _effects.SendNowList);
        Move(outbox.Reads, _effects.ReadsList);
        Move(outbox.Memberships, _effects.MembershipsList);

        // A snapshot that a newer one has replaced is not loaded, because its file may be removed at any time.
        _effects.Install = outbox.Install?.Index == state.Log.Snapshot.Index ? outbox.Install : null;
        outbox.Install = null;
        _effects.Apply =
            applyBytesMax > 0
                ? state.Log.TakeApplicable(Math.Min(applyBytesMax, state.Options.MaxApplyBytes))
                : default;
        var role = new RoleChange(state.Role, state.Term, state.Leader);
        _effects.RoleChange = role == _told ? null : role;
        _told = role;
        return _effects;
    }

    private LogWrite? TakeWrite()
    {
        var outbox = state.Outbox;
        var snapshot = outbox.Snapshot;
        var entries = state.Log.TakeUnwritten();
        var now = new HardState(state.Term, state.Vote, state.Log.Committed);
        bool promised = now.Term != state.Written.Term || now.Vote != state.Written.Vote;

        // The commit index alone is not worth a write. It is written with the next one.
        bool content = promised || snapshot is not null || !entries.IsEmpty;
        if (!content && outbox.AfterPersist.Count == 0)
        {
            return null;
        }

        if (!content && !state.Writes.Any)
        {
            // These messages are about what is durable already.
            Move(outbox.AfterPersist, outbox.Now);
            return null;
        }

        if (
            !content
            && outbox.AfterPersist.RemoveAll(state.Writes.WillAcknowledge) > 0
            && outbox.AfterPersist.Count == 0
        )
        {
            // No second write is needed for the same acknowledgement. The leader asks again after each heartbeat, and
            // on a full disk a write can wait for days.
            return null;
        }

        HardState? hardState = snapshot is not null || (content && now != state.Written) ? now : null;
        state.Written = hardState ?? state.Written;
        RaftMessage[] sendAfter = [.. outbox.AfterPersist];
        ulong sequence = state.Writes.Issue(state.Log.LastIndex, hardState, snapshot, sendAfter);
        outbox.AfterPersist.Clear();
        outbox.Snapshot = null;
        return new LogWrite(sequence, snapshot, entries, hardState, sendAfter);
    }

    private static void Move<T>(List<T> from, List<T> to)
    {
        to.AddRange(from);
        from.Clear();
    }
}

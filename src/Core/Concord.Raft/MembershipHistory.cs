namespace Concord.Raft;

/// <summary>
/// The configurations in the log. The newest one is in force as soon as its entry is in the log, committed or not
/// (section 6). So the log alone decides: truncating it restores the configuration before, and a restart finds the same
/// one.
/// </summary>
internal sealed class MembershipHistory
{
    private readonly List<MembershipEntry> _entries = [];

    public MembershipHistory(SnapshotMetadata snapshot) => Reset(snapshot);

    public MembershipEntry Newest => _entries[^1];

    public Membership Current => _entries[^1].Membership;

    public Membership At(LogIndex index)
    {
        int i = _entries.Count - 1;
        while (i > 0 && _entries[i].Index > index)
        {
            i--;
        }

        return _entries[i].Membership;
    }

    /// <summary>
    /// Whether <paramref name="predicate"/> holds for a configuration that was in force at <paramref name="index"/> or
    /// later.
    /// </summary>
    public bool AnySince(LogIndex index, Func<Membership, bool> predicate)
    {
        for (int i = _entries.Count - 1; i >= 0; i--)
        {
            if (predicate(_entries[i].Membership))
            {
                return true;
            }

            if (_entries[i].Index <= index)
            {
                return false;
            }
        }

        return false;
    }

    public void Append(in LogEntry entry)
    {
        var membership = MembershipCodec.Decode(entry.Data) ?? throw new UnknownMembershipException(entry.Index);
        _entries.Add(new MembershipEntry(entry.Index, membership));
    }

    /// <summary>True if the newest configuration has changed.</summary>
    public bool TruncateFrom(LogIndex index)
    {
        int before = _entries.Count;
        while (_entries.Count > 1 && _entries[^1].Index >= index)
        {
            _entries.RemoveAt(_entries.Count - 1);
        }

        return _entries.Count < before;
    }

    /// <summary>Forgets the configurations that others had replaced by <paramref name="index"/>.</summary>
    public void CompactTo(LogIndex index)
    {
        int superseded = 0;
        while (superseded + 1 < _entries.Count && _entries[superseded + 1].Index <= index)
        {
            superseded++;
        }

        _entries.RemoveRange(0, superseded);
    }

    public void Reset(SnapshotMetadata snapshot)
    {
        _entries.Clear();
        _entries.Add(new MembershipEntry(snapshot.Index, snapshot.Membership));
    }
}

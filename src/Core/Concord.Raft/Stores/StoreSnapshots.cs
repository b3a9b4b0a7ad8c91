namespace Concord.Raft.Stores;

/// <summary>
/// Copies snapshots between a server and the store. The store gets a snapshot when its log has become long, or when it
/// lacks entries that the leader no longer has. A server gets one when it is too far behind for the log.
/// </summary>
/// <remarks>The work takes long, so it runs beside the requests. There is one at a time.</remarks>
public sealed class StoreSnapshots
{
    /// <summary>
    /// Election timeouts between a failed copy and the next one. The store may be full, and then the log needs the
    /// space that the unfinished copy used.
    /// </summary>
    private const int PauseTimeouts = 30;

    private readonly StoreVoterOptions _options;
    private readonly StoreCatchUp _loan;
    private readonly List<string> _unused = [];
    private (SnapshotMetadata Snapshot, string Name)? _saved;

    /// <summary>The snapshot that the store had before, if the answer to the last write was lost.</summary>
    private string _replaced = "";
    private SnapshotMetadata? _newest;
    private bool _isWorking;
    private long _ticks;
    private long? _saveFailed;
    private long? _removalFailed;

    /// <summary>The last term that this process has begun in the store.</summary>
    private Term? _ownTerm;

    /// <summary>
    /// Up to this term, no other process has begun a term since the last copy started. Such a process may remove the
    /// copy, so the record must not name it after that.
    /// </summary>
    private Term _copyTerm;

    internal StoreSnapshots(StoreVoterOptions options, StoreCatchUp loan) => (_options, _loan) = (options, loan);

    /// <summary>The store needs entries that the leader no longer has, or that are too large for it.</summary>
    internal bool IsWanted { get; set; }

    internal bool HasSaved => _saved is not null;

    /// <summary>
    /// Whether the leader's snapshot was delivered to the store. The host must tell its member. Null if there is no new
    /// result.
    /// </summary>
    public bool? Delivered { get; private set; }

    /// <summary>The newest snapshot on the disk of this server.</summary>
    public void Offer(SnapshotMetadata newest) => _newest = newest;

    internal void Tick() => _ticks++;

    /// <summary>A write of this process has raised the term of the record.</summary>
    internal void TermBegun(Term before, Term term)
    {
        _ownTerm = term;
        _copyTerm = _copyTerm == before ? term : _copyTerm;
    }

    /// <summary>The store has lost writes, and may have lost the last copy with them.</summary>
    internal void RolledBack() => _copyTerm = Term.Zero;

    /// <summary>This process has the store's vote. A write whose answer was lost may have raised the term.</summary>
    internal void Elected(Term term) => _ownTerm = term;

    /// <summary>The next work, or null. It must be answered before there is another one.</summary>
    /// <param name="record">What the store holds, if it is known.</param>
    public SnapshotWork? Next(StoreRecord? record)
    {
        if (_isWorking || _saved is not null)
        {
            return null;
        }

        SnapshotWork? work = _loan.TakeLoad();
        if (work is null && _unused.Count > 0 && IsOver(_removalFailed, PauseTimeouts))
        {
            // This comes first, because a new snapshot may need the room.
            work = new SnapshotWork.Remove(_unused[0]);
            _unused.RemoveAt(0);
        }

        // While the store lacks entries, all writes wait for the copy.
        if (
            work is null
            && _newest is { } newest
            && newest.Index > LogIndex.Zero
            && record is not null
            && IsOver(_saveFailed, IsWanted ? 1 : PauseTimeouts)
        )
        {
            var isLeader = record.Vote == _options.Server;
            var isNewer = newest.Index > record.Snapshot.Index;
            work =
                isLeader && isNewer && (IsWanted || newest.Index <= record.Commit)
                    ? new SnapshotWork.Save(newest, record, record.Term == _ownTerm)
                    : null;
            _copyTerm = record.Term;
        }

        _isWorking = work is not null;
        return work;
    }

    /// <summary>This server's snapshot is in the store. Null if that has failed.</summary>
    public void Saved(SnapshotMetadata? snapshot, string name)
    {
        _isWorking = false;
        if (snapshot is not null)
        {
            _saved = (snapshot, name);
            _saveFailed = null;
        }
        else
        {
            _saveFailed = _ticks;
            _unused.Add(name);
            Report(false);
        }
    }

    /// <summary>The snapshot was given to the member of this server, or could not be loaded.</summary>
    /// <inheritdoc cref="StoreCatchUp.Loaded"/>
    public void Loaded(bool succeeded, bool isMissing = false)
    {
        _isWorking = false;
        _loan.Loaded(succeeded, isMissing);
    }

    /// <summary>A part of the snapshot that is being loaded was written to the disk.</summary>
    public void PieceLoaded() => _loan.Progressed();

    /// <summary>The data of a snapshot was removed, or could not be.</summary>
    public void Removed(string name, bool succeeded)
    {
        _isWorking = false;
        _removalFailed = succeeded ? null : _ticks;
        if (!succeeded)
        {
            _unused.Add(name);
        }
    }

    /// <summary>Returns the result once.</summary>
    public bool? TakeDelivered()
    {
        var delivered = Delivered;
        Delivered = null;
        return delivered;
    }

    /// <summary>The snapshot that the record shall have next, or null.</summary>
    internal (SnapshotMetadata Snapshot, string Name)? ToAdopt(StoreRecord record)
    {
        if (_saved is not var (snapshot, name))
        {
            return null;
        }

        if (record.SnapshotName == name)
        {
            // The write was done, and only its answer was lost.
            Adopted(_replaced, name);
            return null;
        }

        if (record.Vote == _options.Server && record.Term <= _copyTerm && snapshot.Index > record.Snapshot.Index)
        {
            // It stays here until the write is answered. Otherwise a second copy of it would begin meanwhile.
            return (snapshot, name);
        }

        _saved = null;
        _unused.Add(name);
        Report(true);
        return null;
    }

    /// <summary>The store has lost a piece of the saved snapshot, so the copy is made again.</summary>
    internal void Incomplete(string name)
    {
        _saved = null;
        _unused.Add(name);
        Report(false);
    }

    /// <summary>Called when it is unknown whether the record now has the saved snapshot.</summary>
    /// <param name="before">The name of the snapshot that the record had before.</param>
    internal void MaybeAdopted(string before) => _replaced = before;

    internal void Adopted(string before, string name)
    {
        _saved = null;
        if (before.Length > 0 && before != name)
        {
            _unused.Add(before);
        }

        Report(true);
    }

    private bool IsOver(long? failed, int timeouts) =>
        failed is not { } tick || _ticks - tick >= timeouts * _options.SilenceTicks;

    private void Report(bool delivered)
    {
        Delivered = IsWanted ? delivered : Delivered;
        IsWanted = false;
    }
}

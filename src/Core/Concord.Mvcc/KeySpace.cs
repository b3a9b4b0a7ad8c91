using Concord.Mvcc.Auth;
using Concord.Mvcc.Spilling;
using Concord.Mvcc.Tree;

namespace Concord.Mvcc;

/// <summary>
/// The multi-version key space. It applies commands one at a time and publishes immutable views of its state. It starts
/// at revision 1. Each command that changes keys makes one new revision, and each change makes a new version of its
/// key.
/// <para>
/// Only one thread may use it. Readers on other threads use views. The owner must publish each new view to them with a
/// volatile write. No other synchronisation is needed.
/// </para>
/// </summary>
public sealed class KeySpace
{
    /// <summary>
    /// The memory that a version takes beyond its key and value: two objects and a part of the tree and of the change
    /// log. Measured and rounded.
    /// </summary>
    public const int VersionOverheadBytes = 128;

    /// <summary>The memory that a lease takes, including its timer at the leader. Measured and rounded.</summary>
    public const int LeaseBytes = 256;

    /// <summary>A lease has a copy of each of its keys. This is the memory of a copy beyond its bytes.</summary>
    public const int LeasedKeyOverheadBytes = 80;

    private readonly KeySpaceEditor _editor;
    private readonly Trimmer _trimmer;

    public KeySpace()
        : this(new KeySpaceEditor(new KeyTreeEditor(), new ChangeLog(), new LeaseTable(), revision: 1)) { }

    internal KeySpace(KeySpaceEditor editor)
    {
        _editor = editor;
        _trimmer = new(editor);
        View = Publish();
    }

    /// <summary>The view that the last <see cref="Publish"/> made. Any thread may read it, for any time.</summary>
    public KeySpaceView View { get; private set; }

    public long Revision => _editor.Revision;

    /// <summary>Zero if there was no compaction.</summary>
    public long CompactedRevision => _editor.CompactedRevision;

    /// <summary>
    /// The size of the key space: keys, values, <see cref="VersionOverheadBytes"/> per version,
    /// <see cref="LeaseBytes"/> per lease, and the copies that leases have of their keys. It decreases when
    /// <see cref="Trim"/> drops versions, so it can differ between replicas at the same revision.
    /// </summary>
    public long SizeBytes => _editor.SizeBytes + _editor.Leases.SizeBytes;

    /// <summary>The part of <see cref="SizeBytes"/> for versions that were replaced and are still in memory.</summary>
    public long ReplacedBytes => _editor.ReplacedBytes;

    /// <summary>The part of <see cref="SizeBytes"/> that was spilled (<see cref="BeginSpill"/>).</summary>
    public long SpilledBytes => _editor.SpilledBytes;

    public SpilledHistory Spilled => _editor.Log.Spilled;

    /// <summary>
    /// True if a version has kept the bytes of the last command (<see cref="ApplyShared"/>). It keeps them at least
    /// until the next compaction or spill.
    /// </summary>
    public bool KeepsLastCommand => _editor.HasShared;

    /// <summary>True while compacted versions remain in memory.</summary>
    public bool HasTrimming => _trimmer.HasWork;

    /// <summary>
    /// Builds in a fault on purpose: the simulator checks that it finds it (see <see cref="Trimmer"/>). Only tests can
    /// set it.
    /// </summary>
    internal bool LosesTombstones
    {
        set => _trimmer.LosesTombstones = value;
    }

    /// <remarks>
    /// All replicas must reach the same state, also those of another release. So the effect of a command of a given
    /// version must never change. <see cref="CommandCodec"/> describes how to correct a mistake.
    /// </remarks>
    public CommandResult Apply(Command command) => Run(command, sharesBytes: false);

    /// <summary>
    /// Like <see cref="Apply"/>, for a command whose bytes never change. The key space may keep them, so that an entry
    /// of the log and the version that it writes need the memory only once.
    /// </summary>
    public CommandResult ApplyShared(Command command) => Run(command, sharesBytes: true);

    /// <summary>Makes a view with all commands that were applied since the last call.</summary>
    public KeySpaceView Publish()
    {
        var state = new ReadState(_editor.Tree.Freeze(), Revision, CompactedRevision, _editor.Horizon);
        View = new(state, _editor.Log.View, _editor.Leases.Freeze(), SizeBytes, _editor.Auth, _editor.Audit);
        return View;
    }

    /// <summary>
    /// Drops compacted versions. One call examines at most <paramref name="versionsMax"/> changes, so that a compaction
    /// does not block the loop. Do not call it while a snapshot is written from a view that is older than the
    /// compaction: the snapshot writer would throw.
    /// </summary>
    public void Trim(int versionsMax)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(versionsMax, 1);
        _trimmer.Run(versionsMax);
    }

    /// <summary>Begins to move old versions out of the memory. Null if no change is left to examine.</summary>
    /// <param name="revision">Versions that were replaced after this revision stay.</param>
    /// <param name="bytes">The spill ends with the version that reaches this size.</param>
    public Spill? BeginSpill(long revision, int bytes)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(bytes, 1);
        return Spill.Begin(_editor, revision, bytes);
    }

    private CommandResult Run(Command command, bool sharesBytes)
    {
        (_editor.SharesBytes, _editor.HasShared) = (sharesBytes, false);
        OperationResult? result = null;
        var before = Revision;
        var denied = AccessCheck.Check(_editor.Auth, _editor.Leases.Entries, command, isProposal: false);
        var error =
            denied != StoreError.None
                ? denied
                : command switch
                {
                    WriteCommand write => Write(write.Operation, out result),
                    CompactCommand compact => Compact(compact.Revision),
                    LeaseGrantCommand grant => Grant(grant),
                    LeaseRevokeCommand revoke => Revoke(revoke.Lease),
                    LeaseExpireCommand expire => Expire(expire.Leases),
                    AuthCommand auth => Change(auth.Change),
                    _ => throw new InvalidOperationException(
                        $"{command.GetType().Name} is not a command of the key space."
                    ),
                };
        if (
            command.Audit is { } audit
            && error == StoreError.None
            && (
                audit.Options.IsRawWrite
                    ? HasReservedChange(before)
                    : result is not TransactionResult { Succeeded: false }
            )
        )
        {
            _editor.Audit = _editor.Audit.Append(audit, Revision);
        }

        return new(error, Revision, result);
    }

    private bool HasReservedChange(long afterRevision)
    {
        var log = _editor.Log.View;
        for (var position = log.End - 1; position >= log.Start && log[position].ModRevision > afterRevision; position--)
        {
            if (AuthNames.Reserved.Contains(log[position].InMemory!.KeySpan))
            {
                return true;
            }
        }

        return false;
    }

    private StoreError Write(Operation operation, out OperationResult? result)
    {
        var error = TransactionRunner.Run(_editor, operation, out result);
        _editor.Commit();
        return error;
    }

    private StoreError Compact(long revision)
    {
        if (revision <= CompactedRevision)
        {
            return StoreError.Compacted;
        }

        if (revision > Revision)
        {
            return StoreError.FutureRevision;
        }

        _editor.CompactedRevision = revision;
        return StoreError.None;
    }

    private StoreError Grant(LeaseGrantCommand grant)
    {
        if (grant.Lease.IsNone)
        {
            throw new InvalidOperationException("A lease was granted without a number; the proposer chooses it.");
        }

        if (_editor.Leases.Contains(grant.Lease))
        {
            return StoreError.LeaseExists;
        }

        _editor.Leases.Add(grant.Lease, grant.TtlSeconds);
        return StoreError.None;
    }

    private StoreError Revoke(LeaseId lease)
    {
        if (!_editor.Leases.Contains(lease))
        {
            return StoreError.LeaseNotFound;
        }

        _editor.Revoke(lease);
        _editor.Commit();
        return StoreError.None;
    }

    private StoreError Change(AuthChange change)
    {
        var state = _editor.Auth;
        var error = AuthEditor.Apply(ref state, change);
        _editor.Auth = state;
        return error;
    }

    private StoreError Expire(IReadOnlyList<LeaseId> leases)
    {
        foreach (var lease in leases)
        {
            // The lease may have been revoked since the command was proposed.
            Revoke(lease);
        }

        return StoreError.None;
    }
}

using System.Text;
using Concord.Mvcc;
using Concord.Mvcc.Audit;
using Concord.Mvcc.Auth;
using Concord.Node;
using Concord.Protocol.V1;
using Concord.Raft;
using Concord.Storage;

namespace Concord.Backups;

/// <summary>The first state of a member of a restored cluster. Each member computes it alone.</summary>
public sealed record RestoredMember(MemberIdentity Identity, Membership Membership, KeySpaceView View)
{
    /// <param name="founder">The identity that the flags would give the member of an empty cluster.</param>
    /// <param name="origin">The id of the cluster in the backup; 0 if it is unknown.</param>
    public static RestoredMember Of(KeySpace space, ulong origin, MemberIdentity founder, Membership membership)
    {
        LeaveRegions(space);
        var view = space.Publish();
        var ledger = BackupLedger.Of(view);

        // A backup without a ledger keeps the id, so that all hosts agree on it whichever release restores it.
        var keepsId = ledger is null && origin != founder.ClusterId;
        var identity = founder with
        {
            ClusterId = keepsId ? founder.ClusterId : ClusterFounding.RestoredId(founder.ClusterId, Fingerprint(view)),
            HasDefaultRetention = ledger is { HasDefaultRetention: true },
        };
        AddAuditEntry(space, identity.ClusterId);
        return new(identity, membership, space.Publish());
    }

    private static string Fingerprint(KeySpaceView view)
    {
        // Nobody else uses this view, so its history cannot be compacted in the meantime.
        _ = view.HashState(0, out var hash);
        var leases = view.Leases().Aggregate(0L, static (all, lease) => unchecked((all * 31) + lease.Value));
        return FormattableString.Invariant(
            $"{view.Revision} {view.CompactedRevision} {hash} {leases} {view.Audit.Newest?.Sequence}"
        );
    }

    /// <summary>
    /// A region decides about shared values together with others, which rely on everything that it has promised. The
    /// backup does not have the newest promises, and the original may still run. So the new cluster is not a region.
    /// </summary>
    private static void LeaveRegions(KeySpace space)
    {
        foreach (var key in RegionKeys.Membership)
        {
            var bytes = Encoding.UTF8.GetBytes(key);
            var range = key.EndsWith('/') ? KeyRange.Prefix(bytes) : KeyRange.Single(bytes);
            space.Apply(new WriteCommand(new DeleteOperation(range)) { Caller = Caller.Server });
        }
    }

    /// <summary>
    /// Marks where the audit log parts from that of the old cluster. Each member restores alone and must get the same
    /// state, so the entry cannot have the present time.
    /// </summary>
    private static void AddAuditEntry(KeySpace space, ulong clusterId)
    {
        if (space.View.Audit.Newest is { } newest)
        {
            var audit = new AuditEvent(AuditLog.RestoreAction, $"cluster {clusterId:x}")
            {
                Detail = "at some time after the entry before",
                TimeUnixMs = newest.Event.TimeUnixMs,
            };
            space.Apply(
                new WriteCommand(new TransactionOperation([], [], [])) { Caller = Caller.Server, Audit = audit }
            );
        }
    }
}

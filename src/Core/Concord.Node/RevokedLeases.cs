using Concord.Mvcc;
using Concord.Raft;

namespace Concord.Node;

/// <summary>Finds the leases that entries of the log revoke.</summary>
internal static class RevokedLeases
{
    /// <summary>The set is sorted, because clients can choose ids with equal hashes.</summary>
    public static SortedSet<LeaseId> In(IEnumerable<LogEntry> entries)
    {
        var revoked = new SortedSet<LeaseId>();
        foreach (var entry in entries)
        {
            if (entry.Kind == EntryKind.Command && CommandCodec.RevokedLease(entry.Data) is { IsNone: false } lease)
            {
                revoked.Add(lease);
            }
        }

        return revoked;
    }
}

using Concord.Mvcc;

namespace Concord.Store;

/// <summary>What operators need of the store: its health, its free space, and backups.</summary>
public interface IStoreMaintenance
{
    /// <summary>The timestamp at which a snapshot of the leader last replaced the view. Null if none has.</summary>
    long? StateReplacedAt { get; }

    /// <summary>True if the store cannot continue in this process.</summary>
    bool HasFailed { get; }

    /// <summary>True if the store has stopped because its data differs from that of the other members.</summary>
    bool HasDiverged { get; }

    /// <summary>Writes that make the data grow are refused because the disk is full.</summary>
    bool IsDiskFull { get; }

    /// <summary>Writes that make the data grow are refused because the key space has reached its quota.</summary>
    bool IsOverQuota { get; }

    /// <summary>The ids of all members whose disk is full or whose quota is reached, including this one.</summary>
    IEnumerable<ulong> MembersWithoutSpace { get; }

    /// <summary>
    /// True if an operator has raised the alarm NOSPACE. Writes that make the data grow are refused as if there were no
    /// room.
    /// </summary>
    bool RefusesGrowth { get; set; }

    /// <summary>
    /// Returns the whole state at one entry, not older than this call, while writes continue. Dispose it soon.
    /// </summary>
    Task<IStateExport> ExportAsync(CancellationToken cancellation);
}

/// <summary>
/// The whole state after one log entry, for a backup. Its history is kept in memory until it is disposed.
/// </summary>
public interface IStateExport : IDisposable
{
    KeySpaceView View { get; }

    long Index { get; }

    long Term { get; }

    /// <summary>True if this member has not received the data of its cluster yet.</summary>
    bool IsEmpty { get; }

    /// <summary>
    /// Is cancelled when the history that stays for this export takes too much memory. Dispose the export at once then.
    /// </summary>
    CancellationToken Outgrown { get; }

    /// <summary>The members at that entry, in the form in which a backup holds them.</summary>
    byte[] EncodeMembership();
}

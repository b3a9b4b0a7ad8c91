using Concord.Node;
using Concord.Raft;
using Concord.Storage;

namespace Concord.Replica.Spilling;

/// <summary>
/// Drops applied entries from the memory, and reads them from the log again for a member that is behind. Otherwise the
/// log would keep the values that the key space has spilled. Only the replica's turns use this class.
/// </summary>
internal sealed class LogUnloader(
    NodeCore node,
    WrittenEntries written,
    ReplicaInbox inbox,
    ReplicaOptions options,
    ReplicaLog events
)
{
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(5);

    private readonly DedicatedThread _thread = new(
        "concord log reader",
        ThreadPriority.Normal,
        options.Steps?.RunOnThread
    );
    private bool _isReading;
    private (LogIndex First, long Time)? _failure;

    /// <summary>An entry cannot be read, so a member can only catch up with a new snapshot.</summary>
    public bool WantsSnapshot => _failure?.First > node.NewestSnapshot.Index;

    /// <summary>The number of successful reads.</summary>
    public long Reads { get; private set; }

    public void Tick()
    {
        if (options.MaySpill && written.First is { } first)
        {
            node.Unloading.Unload(first);
        }

        written.KeepFrom(node.Unloading.NeededFrom);
    }

    /// <summary>Call it at the end of each turn.</summary>
    public void ReadIfWanted()
    {
        if (_failure is { } failure && !WantsSnapshot)
        {
            _failure = null;
            node.Unloading.ReportLost(failure.First);
        }

        if (
            !_isReading
            && node.Unloading.Wanted is var (first, last)
            && (_failure is null || options.Time.GetElapsedTime(_failure.Value.Time) >= Retry)
        )
        {
            BeginRead(first, last);
        }
    }

    public void Stop() => _thread.Stop(waits: true);

    private void BeginRead(LogIndex first, LogIndex last)
    {
        _isReading = true;
        _thread.Do(() =>
        {
            var entries = Read(first, last);
            inbox.Call(() => EndRead(first, entries), isUrgent: true);
        });
    }

    private LogEntry[] Read(LogIndex first, LogIndex last)
    {
        try
        {
            return written.Read(first, last);
        }
        catch (StorageDamagedException error)
        {
            events.LogUnreadable(first.Value, $"'{error.Path}' at byte {error.Offset}: {error.Found}");
        }
        catch (Exception error) when (error is DiskException or OutOfMemoryException)
        {
            events.LogUnreadable(first.Value, error.Message);
        }

        return [];
    }

    private void EndRead(LogIndex first, LogEntry[] entries)
    {
        _isReading = false;
        _failure = entries.Length == 0 ? (first, options.Time.GetTimestamp()) : null;
        if (entries.Length > 0)
        {
            Reads++;
            node.Unloading.Loaded(entries);
        }
    }
}

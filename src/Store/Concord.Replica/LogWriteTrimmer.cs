using Concord.Raft;

namespace Concord.Replica;

/// <summary>
/// Shortens the queue of log writes that wait on a full disk when a snapshot replaces some of them. Without this they
/// would wait forever: only adopting the snapshot makes room, because it drops the log before it.
/// </summary>
internal static class LogWriteTrimmer
{
    /// <summary>
    /// The most bytes that are appended at once. A member with more entries after the snapshot either has room for them
    /// or gets a newer snapshot.
    /// </summary>
    private const long BytesMax = 32 << 20;

    /// <summary>
    /// Removes all writes before a snapshot that replaces the log. Their messages are not sent, as if the network had
    /// lost them, because they confirm entries that never were on the disk.
    /// </summary>
    public static void Skip(Queue<LogWrite> writes)
    {
        if (writes.LastOrDefault(static write => write.Snapshot is not null) is { } last)
        {
            while (writes.Peek() != last)
            {
                writes.Dequeue();
            }
        }
    }

    /// <summary>
    /// Joins all writes into one that begins with the snapshot, if their entries include its index and later ones. The
    /// log is then the same as if all of them had been written and this member had made the snapshot itself. So all
    /// their messages stay true.
    /// </summary>
    /// <param name="snapshot">A committed snapshot whose file is complete. The log may still have its entries
    /// instead.</param>
    /// <param name="present">The hard state that is on the disk now.</param>
    public static void ContinueFrom(SnapshotMetadata snapshot, Queue<LogWrite> writes, HardState present)
    {
        var entries = new List<LogEntry>();
        foreach (var write in writes.Where(static write => !write.Entries.IsEmpty))
        {
            // A new entry replaces the ones at its index and after it.
            var kept = entries.Count == 0 ? 0 : Math.Max(0, write.Entries.Span[0].Index - entries[0].Index);
            entries.RemoveRange((int)kept, entries.Count - (int)kept);
            entries.AddRange(write.Entries.Span);
        }

        var covered = entries.FindIndex(entry => entry.Index == snapshot.Index && entry.Term == snapshot.Term) + 1;
        if (covered == 0 || entries.Skip(covered).Sum(static entry => (long)entry.Data.Length) > BytesMax)
        {
            return;
        }

        var whole = new LogWrite(
            writes.Last().Sequence,
            snapshot,
            entries.Skip(covered).ToArray(),
            writes.LastOrDefault(static write => write.HardState is not null)?.HardState ?? present,
            [.. writes.SelectMany(static write => write.SendAfter)]
        );
        writes.Clear();
        writes.Enqueue(whole);
    }
}

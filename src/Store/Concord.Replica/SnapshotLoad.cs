using System.Diagnostics;
using Concord.Mvcc;
using Concord.Raft;
using Concord.Storage;

namespace Concord.Replica;

/// <summary>
/// Loads snapshots into key spaces. Reading the file, decoding its blocks and building the key space run in parallel.
/// When the server starts, they also run in parallel to reading the log: docs/design/0002-log-format.md.
/// </summary>
/// <param name="isStepped">Everything runs on the calling thread.</param>
internal sealed class SnapshotLoad(ReplicaLog events, CancellationToken cancellation, bool isStepped = false)
{
    /// <summary>
    /// Memory per byte of the snapshot. A key space of small values takes almost twice the size of its snapshot. The
    /// log adds a quarter at most, and it counts twice: as entries and as applied data.
    /// </summary>
    private const int MemoryFactor = 3;

    private SnapshotMetadata? _underWay;
    private Task<KeySpace>? _loading;

    /// <summary>
    /// The pause of garbage collection. It begins when the newest snapshot starts to load. The code that starts the
    /// replica ends it.
    /// </summary>
    public GarbageCollectionPause Pause { get; private set; }

    /// <summary>
    /// Starts to load the newest snapshot, before it is known whether the member starts from it
    /// (<see cref="SnapshotReading"/>).
    /// </summary>
    public Action Start(SnapshotReader snapshot)
    {
        _underWay = snapshot.Metadata;
        Pause = GarbageCollectionPause.Begin(MemoryFactor * snapshot.FileBytes);
        _loading = Task.Run(() => Run(snapshot), cancellation);
        return () => _loading.GetAwaiter().GetResult();
    }

    /// <summary>
    /// The key space of a snapshot. It uses the load that <see cref="Start"/> began if that was of the same snapshot.
    /// </summary>
    public KeySpace ResultFor(ReplicaStorage storage, SnapshotMetadata snapshot) =>
        _loading is not null && _underWay == snapshot ? _loading.GetAwaiter().GetResult() : Run(storage, snapshot);

    public KeySpace Run(ReplicaStorage storage, SnapshotMetadata snapshot) =>
        Run(storage.Snapshots.Open(new(snapshot.Index, snapshot.Term)));

    private KeySpace Run(SnapshotReader snapshot)
    {
        using var file = snapshot;
        var started = Stopwatch.GetTimestamp();
        var index = snapshot.Metadata.Index;
        var reader = isStepped ? new KeySpaceSnapshotReader() : new KeySpaceSnapshotReader(StartOnPool);
        try
        {
            while (file.TryReadChunk(out var chunk))
            {
                cancellation.ThrowIfCancellationRequested();
                reader.Feed(chunk.Span);
            }

            var space = reader.Complete();
            events.SnapshotLoaded(
                index.Value,
                file.BodyBytes,
                (long)Stopwatch.GetElapsedTime(started).TotalMilliseconds
            );
            return space;
        }
        catch (FormatException error)
        {
            throw new StorageMismatchException(
                $"The snapshot at entry {index} is not damaged, but this version cannot read it ({error.Message}). "
                    + $"Use the program version that wrote it, or a newer one."
            );
        }
    }

    private static Action StartOnPool(Action work)
    {
        var running = Task.Run(work);
        return running.GetAwaiter().GetResult;
    }
}

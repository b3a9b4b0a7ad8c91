using System.Buffers;
using System.Diagnostics;
using Concord.Mvcc;
using Concord.Raft;
using Concord.Storage;
using Concord.Store;
using SnapshotWriter = Concord.Storage.SnapshotWriter;

namespace Concord.Replica;

internal enum SnapshotOutcome
{
    /// <summary>The log before the snapshot can be dropped.</summary>
    Adopted,
    Cancelled,
    NoRoom,
    Failed,
}

/// <summary>
/// Writes snapshots from an immutable view while the replica continues to take writes. It uses a dedicated thread with
/// low priority.
/// </summary>
internal sealed class SnapshotWorker
{
    private const int PieceBytes = 256 << 10;

    /// <summary>For the small states of the simulator, so that their snapshots have several pieces.</summary>
    private const int SteppedPieceBytes = 4 << 10;

    private readonly SnapshotStore _snapshots;
    private readonly LogWriter _writer;
    private readonly ReplicaMetrics _metrics;
    private readonly ReplicaLog _events;
    private readonly bool _isStepped;
    private readonly int _pieceBytes;
    private readonly DedicatedThread _thread;

    /// <summary>A snapshot is given up when this number changes.</summary>
    private int _cancellations;

    public SnapshotWorker(SnapshotStore snapshots, LogWriter writer, ReplicaOptions options, ReplicaLog events)
    {
        _snapshots = snapshots;
        snapshots.NotDeleted = error => events.SnapshotPartNotDeleted(error.Message);
        _writer = writer;
        _metrics = options.Metrics;
        _events = events;
        _isStepped = options.Steps is not null;
        _pieceBytes = _isStepped ? SteppedPieceBytes : PieceBytes;
        _thread = new("concord snapshot", ThreadPriority.BelowNormal, options.Steps?.RunOnThread);
    }

    /// <param name="done">Called on any thread.</param>
    public void Write(SnapshotMetadata metadata, KeySpaceView view, Action<SnapshotOutcome> done)
    {
        var writing = new Writing(this, metadata, view, done);
        _thread.Do(_isStepped ? Step : writing.Run);

        void Step()
        {
            if (writing.Step())
            {
                _thread.Do(Step);
            }
        }
    }

    /// <summary>Gives up the snapshot that is being written and removes its file.</summary>
    public void Cancel() => Interlocked.Increment(ref _cancellations);

    public void Stop()
    {
        Cancel();
        _thread.Stop(waits: true);
    }

    /// <summary>
    /// This is outside of <see cref="Writing"/>, so that the callback does not refer to the view. The log's thread
    /// keeps its last job until the next write, and the view can be as large as the quota.
    /// </summary>
    private void Adopt(LogPosition position, long bytes, long started, Action<SnapshotOutcome> done) =>
        _writer.Adopt(position, adopted =>
        {
            if (adopted)
            {
                var took = Stopwatch.GetElapsedTime(started);
                _events.SnapshotWritten(position.Index.Value, bytes, (long)took.TotalMilliseconds);
            }

            done(adopted ? SnapshotOutcome.Adopted : SnapshotOutcome.NoRoom);
        });

    private sealed class Writing(
        SnapshotWorker worker,
        SnapshotMetadata metadata,
        KeySpaceView view,
        Action<SnapshotOutcome> done
    )
    {
        private readonly long _started = Stopwatch.GetTimestamp();
        private readonly int _cancellations = Volatile.Read(ref worker._cancellations);
        private readonly KeySpaceSnapshotWriter _source = new(view);
        private readonly ArrayBufferWriter<byte> _piece = new(worker._pieceBytes);
        private SnapshotWriter? _file;

        public void Run()
        {
            while (Step()) { }
        }

        /// <summary>Writes one piece. False after the last one.</summary>
        public bool Step()
        {
            try
            {
                _file ??= worker._snapshots.Create(metadata);
                var isMore = _source.WriteNext(_piece, worker._pieceBytes);
                _file.Write(_piece.WrittenSpan);
                _piece.ResetWrittenCount();
                if (isMore && _cancellations == Volatile.Read(ref worker._cancellations))
                {
                    return true;
                }

                using (_file)
                {
                    if (isMore)
                    {
                        done(SnapshotOutcome.Cancelled);
                    }
                    else
                    {
                        Commit(_file);
                    }
                }
            }
            catch (Exception error) when (error is DiskException or StoreException or OutOfMemoryException)
            {
                // The member can continue: nothing depends on a snapshot that was not adopted.
                _file?.Dispose();
                worker._events.SnapshotFailed(error.Message);
                done(error is DiskException { LacksRoom: true } ? SnapshotOutcome.NoRoom : SnapshotOutcome.Failed);
            }

            return false;
        }

        private void Commit(SnapshotWriter file)
        {
            var bytes = file.BodyBytes;
            var position = file.Commit();
            worker._metrics.SnapshotSave.Record(Stopwatch.GetElapsedTime(_started).TotalSeconds);
            worker.Adopt(position, bytes, _started, done);
        }
    }
}

using Concord.Node;

namespace Concord.Replica;

/// <summary>
/// Ends the exports when the key space has grown far beyond its quota. A member drops no old versions during an export.
/// Its quota only stops its own callers, and the other members have room and accept further writes. Only the replica's
/// turns use this class.
/// </summary>
internal sealed class ExportLimit(NodeCore node, ReplicaInbox inbox, ReplicaOptions options)
{
    private readonly List<CancellationTokenSource> _running = [];

    /// <summary>The running exports whose state was replaced by a snapshot of the leader.</summary>
    private readonly List<CancellationTokenSource> _replaced = [];

    /// <summary>A small quota needs room for the writes that were in progress when it was reached.</summary>
    private readonly long _marginBytes = Math.Max(options.QuotaBytes / 4, options.SnapshotLogBytes);

    /// <summary>The quota, or the size at the first export. A store beyond its quota still needs backups.</summary>
    private long _allowedBytes;
    private long _replacedBytes;

    public StateExport Begin()
    {
        // Exports that overlap must not raise the limit step by step.
        _allowedBytes = _running.Count == 0 ? Math.Max(options.QuotaBytes, node.SizeBytes) : _allowedBytes;
        var (metadata, view) = node.BeginExport();
        var outgrown = new CancellationTokenSource();
        _running.Add(outgrown);
        return new(metadata, view, () => inbox.Call(End), outgrown.Token);

        void End()
        {
            _running.Remove(outgrown);
            _replaced.Remove(outgrown);
            node.EndExport();
        }
    }

    /// <summary>Call it before the node takes the new state. The old one stays in memory for its exports.</summary>
    public void StateReplaced()
    {
        if (_running.Count > _replaced.Count)
        {
            _replacedBytes = (_replaced.Count == 0 ? 0 : _replacedBytes) + node.SizeBytes;
            _replaced.Clear();
            _replaced.AddRange(_running);
        }
    }

    public void Update()
    {
        EndIfTooLarge(_running, node.SizeBytes);
        EndIfTooLarge(_replaced, node.SizeBytes + _replacedBytes);
    }

    private void EndIfTooLarge(List<CancellationTokenSource> exports, long bytes)
    {
        // The node must not wait for the client of a backup.
        if (exports.Count > 0 && (bytes - _allowedBytes > _marginBytes || node.WaitsForReaders))
        {
            // The callbacks must not run within the turn.
            exports.ForEach(static export => _ = export.CancelAsync());
        }
    }
}

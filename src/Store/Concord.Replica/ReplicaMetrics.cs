using System.Diagnostics.Metrics;

namespace Concord.Replica;

/// <summary>
/// The metrics of a replica. Each counter has one writer and is read when the server's telemetry is collected.
/// Durations are histograms. A histogram is recorded once per flush, snapshot or heartbeat, never once per call. Names
/// and buckets are etcd's, so that dashboards for etcd work.
/// </summary>
internal sealed class ReplicaMetrics
{
    /// <summary>
    /// For replicas in tests whose metrics nobody reads. They can share it, because instruments of the same name in one
    /// meter are one.
    /// </summary>
    private static readonly Meter Unobserved = new("Concord.Unobserved");

    public ReplicaMetrics()
        : this(Unobserved) { }

    public ReplicaMetrics(Meter meter)
    {
        LogFlush = Seconds(
            meter,
            "etcd_disk_wal_fsync_duration_seconds",
            "How long a flush of the log takes.",
            Buckets(0.001, 14)
        );
        LogWrite = Seconds(
            meter,
            "etcd_disk_wal_write_duration_seconds",
            "How long it takes to write a batch of log entries, without the flush.",
            Buckets(0.001, 14)
        );
        LogCommit = Seconds(
            meter,
            "etcd_disk_backend_commit_duration_seconds",
            "How long a batch of log entries takes to become durable: written and flushed. "
                + "(There is no other database file.)",
            Buckets(0.001, 14)
        );
        SnapshotSave = Seconds(
            meter,
            "etcd_snap_db_save_total_duration_seconds",
            "How long writing a snapshot takes, with its flush.",
            Buckets(0.1, 10)
        );
        RoundTrip = Seconds(
            meter,
            "etcd_network_peer_round_trip_time_seconds",
            "Time from a heartbeat to its answer, by member. Only a leader sends them.",
            Buckets(0.0001, 15)
        );
    }

    public Histogram<double> LogFlush { get; }

    public Histogram<double> LogWrite { get; }

    public Histogram<double> LogCommit { get; }

    public Histogram<double> SnapshotSave { get; }

    /// <summary>The tag "To" names the other member.</summary>
    public Histogram<double> RoundTrip { get; }

    /// <summary>How often this member learnt of a new leader. Written by the replica's turns.</summary>
    public SingleWriterCount LeaderChanges { get; } = new();

    /// <summary>Commands in progress. Written by the replica's turns.</summary>
    public SingleWriterCount ProposalsPending { get; } = new();

    /// <summary>Commands that ended without a result. Written by the replica's turns.</summary>
    public SingleWriterCount ProposalsFailed { get; } = new();

    /// <summary>Linearizable reads that failed. Written by the replica's turns.</summary>
    public SingleWriterCount ReadsFailed { get; } = new();

    /// <summary>Linearizable reads that waited long for the leader's answer. Written by the replica's turns.</summary>
    public SingleWriterCount ReadsSlow { get; } = new();

    /// <summary>Turns that applied entries and took long. Written by the replica's turns.</summary>
    public SingleWriterCount SlowApplies { get; } = new();

    /// <summary>
    /// Heartbeats that were dropped because the queue to a connected member was full. Written by the replica's turns.
    /// </summary>
    public SingleWriterCount HeartbeatsDropped { get; } = new();

    /// <summary>Leases that were renewed. Written by the replica's turns.</summary>
    public SingleWriterCount LeasesRenewed { get; } = new();

    /// <summary>Bytes written to the log. Written by the log writer's thread.</summary>
    public SingleWriterCount LogBytes { get; } = new();

    /// <summary>Bucket boundaries that start at <paramref name="first"/> seconds and double each time.</summary>
    internal static double[] Buckets(double first, int count) =>
        [.. Enumerable.Range(0, count).Select(i => first * Math.Pow(2, i))];

    private static Histogram<double> Seconds(Meter meter, string name, string description, double[] buckets) =>
        meter.CreateHistogram(
            name,
            "s",
            description,
            tags: null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = buckets }
        );
}

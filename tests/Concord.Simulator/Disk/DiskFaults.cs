namespace Concord.Simulator.Disk;

/// <summary>The planned faults of a <see cref="SimulatedDisk"/>.</summary>
public sealed class DiskFaults
{
    /// <summary>The number of the operation during which the power fails. 0 for never.</summary>
    public int CrashAtOperation { get; set; }

    public bool Crashed { get; internal set; }

    /// <summary>Makes the next flush fail. The cache then drops the unwritten data, as Linux does.</summary>
    public bool FailNextFlush { get; set; }

    /// <summary>
    /// Like <see cref="FailNextFlush"/>, for the flush with this number by <see cref="SimulatedDisk.Flushes"/>. 0 for
    /// never.
    /// </summary>
    public int FailFlushNumber { get; set; }

    /// <summary>Makes a failing flush name a full disk as its cause, as network file systems do.</summary>
    public bool FlushesFailForRoom { get; set; }

    /// <summary>Makes the cache drop the sectors that count as written when a file is opened for writing.</summary>
    public bool EvictsBeforeWriting { get; set; }

    /// <summary>Makes flushes succeed without writing anything.</summary>
    public bool IgnoresFlushes { get; set; }

    /// <summary>Makes the file system say that each file has only zeros.</summary>
    public bool ReportsNoData { get; set; }

    /// <summary>
    /// Makes the next write fail with a full disk after so many bytes, although the space was allocated. This happens
    /// on copy-on-write file systems. Null for never.
    /// </summary>
    public int? FullInNextWriteAfter { get; set; }

    /// <summary>Makes the next write fail with an input/output error.</summary>
    public bool FailNextWrite { get; set; }

    /// <summary>
    /// The file whose reads fail with an input/output error, as those of a bad sector do. Null for none.
    /// </summary>
    public string? UnreadableFile { get; set; }

    internal bool TakeFlushFailure(int number)
    {
        bool fail = FailNextFlush || number == FailFlushNumber;
        FailNextFlush = false;
        return fail;
    }
}

/// <summary>The part of the cache that a crash loses.</summary>
public enum CrashLoss
{
    /// <summary>Each sector and each file name is lost or kept at random.</summary>
    Random,

    Everything,

    Nothing,
}

/// <summary>The simulated power has failed. Nothing reaches the disk afterwards.</summary>
public sealed class SimulatedCrashException(string operation)
    : Exception($"The simulated power failed before it could {operation}.");

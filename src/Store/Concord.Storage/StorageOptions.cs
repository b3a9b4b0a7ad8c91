namespace Concord.Storage;

public sealed record StorageOptions
{
    /// <summary>
    /// The size of a segment. Allocating one takes a few milliseconds, and with 64 MiB it happens rarely. Yet disk
    /// space becomes free soon after a snapshot, and the last segment is scanned quickly at a start.
    /// </summary>
    public long SegmentBytes
    {
        get;
        init =>
            field =
                value is >= SegmentBytesMin and <= SegmentBytesMax && value % Sector.Size == 0
                    ? value
                    : throw new ArgumentOutOfRangeException(
                        nameof(SegmentBytes),
                        value,
                        $"SegmentBytes must be a multiple of {Sector.Size} from {SegmentBytesMin} to {SegmentBytesMax}."
                    );
    } = 64 << 20;

    /// <summary>
    /// Breaks a rule on purpose, to check that the simulator finds the bug: a received snapshot is stored with the
    /// commit index of entries that are not written yet, and recovery does not accept that. Only tests set it.
    /// </summary>
    internal bool StoresCommitBeyondSnapshot { get; init; }

    private const long SegmentBytesMin = 4096;
    private const long SegmentBytesMax = 1L << 30;
}

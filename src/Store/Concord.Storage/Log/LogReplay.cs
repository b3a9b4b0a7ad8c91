using System.Buffers.Binary;
using Concord.Raft;

namespace Concord.Storage;

/// <summary>
/// The content of a log, after its records were applied in order. It has the entries from <see cref="Start"/> to
/// <see cref="Last"/>. A record of entry i replaces entry i and everything after it.
/// </summary>
/// <param name="dataAfter">Entries up to this index are checked but not kept. There can be millions of them.</param>
internal sealed class LogReplay(in SegmentHeader first, LogIndex dataAfter)
{
    /// <summary>The entries after <see cref="DataAfter"/>.</summary>
    private readonly List<LogEntry> _entries = [];

    /// <summary>The first entry of each term, also among those that are not kept.</summary>
    private readonly List<LogPosition> _terms = [];

    public uint Chain { get; private set; } = first.Chain;

    public HardState HardState { get; private set; } = first.HardState;

    public LogPosition Snapshot { get; private set; } = first.Snapshot;

    /// <summary>The index of the first entry; one more than <see cref="Last"/> if there is none.</summary>
    public LogIndex Start { get; private set; } = first.Name.FirstIndex;

    public LogIndex Last { get; private set; } = first.Name.FirstIndex.Previous;

    /// <summary>Entries up to this index are not kept.</summary>
    public LogIndex DataAfter { get; } = dataAfter;

    public bool Holds(LogPosition position) =>
        position.Index >= Start
        && position.Index <= Last
        && _terms.FindLast(start => start.Index <= position.Index).Term == position.Term;

    public List<LogEntry> EntriesAfter(LogIndex index) => index >= Last ? [] : _entries[^(int)(Last - index)..];

    /// <summary>Applies the records of one batch. Returns what is wrong with them, or null.</summary>
    public string? Apply(ReadOnlySpan<byte> payload)
    {
        while (payload.Length > 0)
        {
            int length = BinaryPrimitives.ReadInt32LittleEndian(payload);
            if (length == 0)
            {
                return payload.ContainsAnyExcept((byte)0) ? "there are bytes after the last record of a batch." : null;
            }

            if (
                length < LogRecord.PositionSize
                || length > LogRecord.EntryHeadSize + LogRecord.DataBytesMax
                || length > payload.Length - LogRecord.FrameSize
            )
            {
                return $"a record has the impossible length {length}.";
            }

            ReadOnlySpan<byte> body = payload.Slice(LogRecord.FrameSize, length);
            uint chain = Crc32C.Append(Crc32C.Append(Chain, payload[..4]), body);
            if (chain != BinaryPrimitives.ReadUInt32LittleEndian(payload[4..]))
            {
                return "a record does not continue the checksum of the record before it: "
                    + "one is missing, doubled or misplaced.";
            }

            Chain = chain;
            if (ApplyRecord(body) is { } problem)
            {
                return problem;
            }

            payload = payload[Math.Min(payload.Length, LogRecord.PaddedSize(length))..];
        }

        return null;
    }

    private string? ApplyRecord(ReadOnlySpan<byte> body)
    {
        switch ((RecordKind)body[0])
        {
            case RecordKind.Entry:
                return ApplyEntry(LogRecord.ReadEntryHead(body), body[LogRecord.EntryHeadSize..]);
            case RecordKind.HardState when body.Length == LogRecord.HardStateSize:
                HardState = LogRecord.ReadHardState(body);
                return null;
            case RecordKind.Snapshot when body.Length == LogRecord.PositionSize:
                Snapshot = LogRecord.ReadPosition(body);
                return null;
            case RecordKind.Reset when body.Length == LogRecord.PositionSize:
                Snapshot = LogRecord.ReadPosition(body);
                _entries.Clear();
                _terms.Clear();
                (Start, Last) = (Snapshot.Index.Next, Snapshot.Index);
                return null;
            default:
                return $"a record has the unknown kind {body[0]} with {body.Length} bytes.";
        }
    }

    private string? ApplyEntry(LogEntry entry, ReadOnlySpan<byte> data)
    {
        if (entry.Index > Last.Next || entry.Index.Value <= 0)
        {
            return $"entry {entry.Index} follows entry {Last}; those between are missing.";
        }

        if (entry.Index <= Last)
        {
            DropFrom(entry.Index);
        }

        if (_terms.Count == 0 || _terms[^1].Term != entry.Term)
        {
            _terms.Add(new(entry.Index, entry.Term));
        }

        if (entry.Index > DataAfter)
        {
            _entries.Add(entry with { Data = data.ToArray() });
        }

        Last = entry.Index;
        return null;
    }

    private void DropFrom(LogIndex index)
    {
        int dropped = (int)Math.Min(_entries.Count, Last.Next - index);
        _entries.RemoveRange(_entries.Count - dropped, dropped);
        _terms.RemoveAll(start => start.Index >= index);
        Start = index < Start ? index : Start;
    }
}

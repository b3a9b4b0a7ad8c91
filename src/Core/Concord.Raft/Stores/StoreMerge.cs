namespace Concord.Raft.Stores;

/// <summary>
/// Merges messages with entries into a record, as a follower does with its log (figure 2). They all share one block, as
/// far as it has room. The answers may be sent when the record is written.
/// </summary>
internal sealed class StoreMerge
{
    private readonly StoreVoterOptions _options;
    private readonly StoreRecord _before;
    private readonly List<LogEntry> _entries = [];
    private long _bytes;

    public StoreMerge(StoreVoterOptions options, StoreRecord record, List<RaftMessage.AppendEntries> messages)
    {
        _options = options;
        _before = record;
        var first = messages[0];
        Record = first.Term > record.Term ? record with { Term = first.Term, Vote = first.From } : record;
        foreach (var message in messages)
        {
            if (message.Term != first.Term || Rest is not null)
            {
                break;
            }

            Taken.Add(message);
            Merge(message);
        }

        if (_entries.Count == 0)
        {
            return;
        }

        var previous = _entries[0].Index.Previous;
        LogEntry[] entries = [.. _entries];
        Block = new(
            record.NextBlock,
            new(first.From, options.Store, first.Term, previous, record.TermAt(previous)!.Value, entries, Record.Commit)
        );
        var commit = Record.Commit;
        Record = (Record with { Commit = record.Commit }).With(entries) with { Commit = commit };
    }

    /// <summary>The messages that were merged, the last of them perhaps in part.</summary>
    public List<RaftMessage.AppendEntries> Taken { get; } = [];

    /// <summary>The part of the last message that had no room.</summary>
    public RaftMessage.AppendEntries? Rest { get; private set; }

    public StoreRecord Record { get; private set; }

    /// <summary>Null if there are no new entries.</summary>
    public StoreBlock? Block { get; }

    public List<RaftMessage> Answers { get; } = [];

    private void Merge(RaftMessage.AppendEntries message)
    {
        if (message.PreviousIndex < _before.Commit)
        {
            // An old or repeated message. Committed entries are the same everywhere.
            Accept(message, _before.Commit);
            return;
        }

        if (TermAt(message.PreviousIndex) != message.PreviousTerm)
        {
            var hint = _before.LastNotAbove(message.PreviousIndex, message.PreviousTerm);
            Answers.Add(
                new RaftMessage.AppendEntriesResponse(
                    _options.Store,
                    message.From,
                    message.Term,
                    Accepted: false,
                    message.PreviousIndex,
                    hint.Index,
                    hint.Term
                )
            );
            return;
        }

        var last = Add(message);
        var commit = message.Commit < last ? message.Commit : last;
        Record = commit > Record.Commit ? Record with { Commit = commit } : Record;
        Accept(message, last);
    }

    /// <summary>Returns the last entry of the message that the store has after the write.</summary>
    private LogIndex Add(RaftMessage.AppendEntries message)
    {
        var entries = message.Entries.Span;
        var i = 0;
        while (i < entries.Length && TermAt(entries[i].Index) == entries[i].Term)
        {
            i++;
        }

        for (; i < entries.Length; i++)
        {
            var bytes = RaftLog.Weigh(entries[i]);
            if (_entries.Count > 0 && _bytes + bytes > _options.BlockBytesMax)
            {
                var previous = message.PreviousIndex + i;
                Rest = message with
                {
                    PreviousIndex = previous,
                    PreviousTerm = TermAt(previous)!.Value,
                    Entries = message.Entries[i..],
                };
                return previous;
            }

            Invariant.Check(
                _entries.Count == 0 || entries[i].Index == _entries[^1].Index.Next,
                $"the leader of term {message.Term} has replaced its own entry {entries[i].Index}"
            );
            _entries.Add(entries[i]);
            _bytes += bytes;
        }

        return message.PreviousIndex + entries.Length;
    }

    private void Accept(RaftMessage.AppendEntries message, LogIndex index) =>
        Answers.Add(
            new RaftMessage.AppendEntriesResponse(
                _options.Store,
                message.From,
                message.Term,
                Accepted: true,
                index,
                LogIndex.Zero,
                Term.Zero
            )
        );

    private Term? TermAt(LogIndex index)
    {
        if (_entries.Count == 0 || index < _entries[0].Index)
        {
            return _before.TermAt(index);
        }

        return index <= _entries[^1].Index ? _entries[(int)(index - _entries[0].Index)].Term : null;
    }
}

namespace Concord.Raft.Stores;

/// <summary>
/// Lets the store lead for a moment, to bring the log of this server up to date. The code calls this a loan. It is
/// needed when the last leader has ended and no server has all entries that the store has acknowledged. A new server,
/// or one that has lost its disk, starts in this way too. The store elects itself, which nobody else can prevent
/// because it has the only vote. It sends the missing entries, and then transfers the leadership to the server (thesis
/// 3.10).
/// </summary>
internal sealed class StoreCatchUp(StoreVoterOptions options)
{
    /// <summary>
    /// The most bytes that one answer should have. A store has only a few seconds for an answer, and the clients of
    /// some stores limit its size.
    /// </summary>
    private const long AnswerBytes = 8 << 20;

    /// <summary>
    /// Blocks that are read at once if they are small. That is enough to hide the latency of the store.
    /// </summary>
    private const int BlocksMax = 64;

    /// <summary>
    /// Election timeouts after which an entry counts as missing if the store does not have it. A server of ZooKeeper
    /// may be behind the others for a while.
    /// </summary>
    private const int TimeoutsMax = 5;

    /// <summary>
    /// Election timeouts between two loans if the store lacks entries. In this time, another server can lead, and it
    /// may have them.
    /// </summary>
    private const int PauseTimeouts = 10;

    /// <summary>
    /// Election timeouts without progress after which another server may get a loan. A server whose flushes take this
    /// long cannot win an election either.
    /// </summary>
    private const int StallTimeouts = 3;

    private SplitMix _random = new(options.Seed);
    private Term _term;

    /// <summary>The server's log agrees with the store's up to here. Null while the server is asked.</summary>
    private LogIndex? _agreed;

    private bool _isActive;
    private bool _mustProbe;
    private LogIndex _probe;

    /// <summary>The last entry that was sent to the server, and the next block to read.</summary>
    private (LogIndex Sent, long Block) _cursor;

    /// <summary>How many blocks the next answer may have.</summary>
    private int _blocks = 1;
    private SnapshotWork.Load? _load;
    private bool _isLoading;
    private long _ticks;
    private long _lifeShown;
    private long _progressed;
    private long _stallTimeouts = StallTimeouts;

    /// <summary>Since when the next entry has been missing.</summary>
    private long? _notFound;
    private long _nextLook;
    private long _pausedUntil;

    /// <summary>True if the next step is a step of the store, not of the server.</summary>
    public bool HasWork =>
        _isActive && (IsLifeDue || (!_isLoading && ((_agreed is not null && _ticks >= _nextLook) || _mustProbe)));

    /// <summary>The store leads, or tries to.</summary>
    public bool IsActive => _isActive;

    /// <summary>The last loan has failed because the store lacks entries.</summary>
    public bool IsPaused => _ticks < _pausedUntil;

    /// <summary>Entries that the store has acknowledged, but does not have any more. Null if none are known.</summary>
    public (LogIndex First, LogIndex Last)? Missing { get; private set; }

    private bool IsLifeDue => !IsStalled && _ticks - _lifeShown >= options.LifeTicks;

    /// <summary>
    /// The disk of this server may hang, so other servers must not wait for it. The loan does not end, because there
    /// may be no other server.
    /// </summary>
    private bool IsStalled => _ticks - _progressed > _stallTimeouts * options.SilenceTicks;

    /// <summary>
    /// Returns a term that no leader has had. A store that has lost its last writes does not know all earlier terms, so
    /// this skips some terms.
    /// </summary>
    /// <param name="floor">The lowest term that the server will accept.</param>
    public Term NewTerm(StoreRecord record, Term floor) =>
        new(Math.Max(record.Term.Next.Value, floor.Value) + _random.Below(RaftOptions.TermStepMax));

    /// <summary>
    /// The record with which the store elects itself. If the server is not a member yet, this adds it.
    /// </summary>
    /// <inheritdoc cref="NewTerm"/>
    public (StoreRecord Record, StoreBlock? Block) Elect(StoreRecord record, Term floor)
    {
        var term = NewTerm(record, floor);
        term = options.Broken.HasFlag(BrokenStoreRules.LendsWithoutTerm) ? record.Term : term;
        var elected = record with { Term = term, Vote = options.Store };
        if (record.Membership.MayLead(options.Server))
        {
            return (elected, null);
        }

        var joined = MembershipCodec.Encode(options.Join(record.Membership) ?? record.Membership);
        LogEntry[] entries = [new(record.Last.Next, term, EntryKind.Membership, joined)];
        var message = new RaftMessage.AppendEntries(
            options.Store,
            options.Store,
            term,
            record.Last,
            record.LastTerm,
            entries,
            record.Commit
        );
        return (elected.With(entries), new(record.NextBlock, message));
    }

    /// <summary>The store leads. Begins to compare the logs.</summary>
    /// <param name="last">The last entry of the server.</param>
    public void Begin(StoreRecord record, LogIndex last)
    {
        _term = record.Term;
        _isActive = _mustProbe = true;
        _isLoading = false;
        _load = null;
        _agreed = null;
        _notFound = null;
        _nextLook = 0;
        _probe = last < record.Last ? last : record.Last;
        _lifeShown = _progressed = _ticks;
        _cursor = (new(-1), 0);
    }

    /// <summary>The server has got further, so other servers wait for it again.</summary>
    public void Progressed()
    {
        // Servers with slow disks must not interrupt each other's loads for ever.
        _stallTimeouts *= _isActive && IsStalled ? 2 : 1;
        _progressed = _ticks;
    }

    public void Tick(List<RaftMessage> messages)
    {
        _ticks++;
        if (_isActive)
        {
            messages.Add(new RaftMessage.Heartbeat(options.Store, options.Server, _term, LogIndex.Zero, 0));
        }
    }

    /// <summary>An answer of the server to its present leader, the store.</summary>
    public void Receive(RaftMessage message)
    {
        if (!_isActive || message is not RaftMessage.AppendEntriesResponse response)
        {
            return;
        }

        if (response.Term != _term)
        {
            _isActive = false;
        }
        else if (response.Accepted)
        {
            _agreed = response.Index;
            Progressed();
        }
        else if (response.Index == _probe)
        {
            _probe = response.HintIndex < _probe ? response.HintIndex : _probe.Previous;
            _mustProbe = true;
        }
    }

    /// <summary>
    /// The server has got the snapshot, or did not want it because its state is newer. Its answer to a probe says how
    /// far it is now.
    /// </summary>
    /// <param name="isMissing">The store does not have the snapshot.</param>
    public void Loaded(bool succeeded, bool isMissing)
    {
        _isLoading = false;
        _isActive &= succeeded;
        Progressed();
        _mustProbe = true;
        if (isMissing)
        {
            End((LogIndex.Zero.Next, _probe));
        }
    }

    public SnapshotWork.Load? TakeLoad()
    {
        var load = _load;
        _load = null;
        return load;
    }

    /// <summary>The next step: a message to the server, work with a snapshot, or a request to the store.</summary>
    public StoreRequest? Next(
        long version,
        StoreRecord record,
        List<RaftMessage> messages,
        Func<StoreRequest, Action<StoreAnswer>, StoreRequest> ask,
        Action outdated
    )
    {
        if (!_isActive || record.Term != _term)
        {
            _isActive = false;
            return null;
        }

        if (IsLifeDue)
        {
            _lifeShown = _ticks;
            return ask(new StoreRequest.Confirm(version, IsHeartbeat: true), answer =>
            {
                if (answer is not StoreAnswer.Done)
                {
                    outdated();
                }
            });
        }

        if (_agreed is { } agreed)
        {
            _agreed = null;
            if (agreed < record.Last)
            {
                return Read(record, agreed, messages, ask);
            }

            messages.Add(new RaftMessage.TimeoutNow(options.Store, options.Server, _term));
            _isActive = false;
            _stallTimeouts = StallTimeouts;
            Missing = null;
        }
        else if (_mustProbe)
        {
            _mustProbe = false;
            Probe(record, messages);
        }

        return null;
    }

    private void Probe(StoreRecord record, List<RaftMessage> messages)
    {
        if (record.TermAt(_probe) is { } term)
        {
            messages.Add(Append(_probe, term, default, record.Commit));
            return;
        }

        var message = new RaftMessage.InstallSnapshot(options.Store, options.Server, _term, record.Snapshot);
        _load = new(record.SnapshotName, message);
        _probe = record.Snapshot.Index;
        _isLoading = true;
    }

    private StoreRequest Read(
        StoreRecord record,
        LogIndex agreed,
        List<RaftMessage> messages,
        Func<StoreRequest, Action<StoreAnswer>, StoreRequest> ask
    )
    {
        // The blocks before the cursor have no entry after the last one that was sent.
        var first = _cursor.Sent == agreed ? _cursor.Block : record.BlockOf(agreed.Next);
        return ask(new StoreRequest.ReadBlocks(first, Math.Min(record.NextBlock, first + _blocks)), answer =>
        {
            IReadOnlyList<RaftMessage.AppendEntries> blocks = answer is StoreAnswer.Blocks found ? found.Messages : [];
            var entries = EntriesAfter(agreed, record, blocks);
            _cursor = (agreed + entries.Length, first + blocks.Count);
            _blocks = CountAfter(blocks);
            if (blocks.Count > 0)
            {
                Progressed();
            }

            if (entries.Length == 0)
            {
                _agreed = agreed;
                if (answer is StoreAnswer.Blocks && (blocks.Count == 0 || first + blocks.Count >= record.NextBlock))
                {
                    NotFound(agreed, record.Last);
                }

                return;
            }

            _notFound = null;
            messages.Add(Append(agreed, record.TermAt(agreed)!.Value, entries, record.Commit));
        });
    }

    /// <summary>The store has no block with the next entry, although its record says so.</summary>
    private void NotFound(LogIndex agreed, LogIndex last)
    {
        _cursor = (new(-1), 0);
        _nextLook = _ticks + options.LifeTicks;
        _notFound ??= _ticks;
        if (_ticks - _notFound >= TimeoutsMax * options.SilenceTicks)
        {
            End((agreed.Next, last));
        }
    }

    private void End((LogIndex First, LogIndex Last) missing)
    {
        Missing = missing;
        _isActive = false;
        _notFound = null;
        _pausedUntil = _ticks + (PauseTimeouts * options.SilenceTicks);
    }

    /// <summary>
    /// A block can have a few bytes or several megabytes, so the last answer decides how many blocks to ask for. If no
    /// answer came, it may have been too large.
    /// </summary>
    private int CountAfter(IReadOnlyList<RaftMessage.AppendEntries> blocks)
    {
        var bytes = blocks.Sum(static block => block.Entries.ToArray().Sum(static entry => RaftLog.Weigh(entry)));
        var most = Math.Clamp(options.BlocksInMemoryMax, 1, Math.Min(BlocksMax, 2 * _blocks));
        return blocks.Count == 0 ? 1 : (int)Math.Clamp(AnswerBytes * blocks.Count / (bytes + 1), 1, most);
    }

    private RaftMessage.AppendEntries Append(
        LogIndex previous,
        Term previousTerm,
        ReadOnlyMemory<LogEntry> entries,
        LogIndex commit
    ) => new(options.Store, options.Server, _term, previous, previousTerm, entries, commit);

    /// <summary>
    /// The entries of the log that these blocks have after an index. An entry that a later block has replaced has
    /// another term than the record says.
    /// </summary>
    private static LogEntry[] EntriesAfter(
        LogIndex index,
        StoreRecord record,
        IReadOnlyList<RaftMessage.AppendEntries> blocks
    )
    {
        var found = new List<LogEntry>();
        foreach (var block in blocks)
        {
            foreach (ref readonly var entry in block.Entries.Span)
            {
                if (entry.Index == index.Next + found.Count && record.TermAt(entry.Index) == entry.Term)
                {
                    found.Add(entry);
                }
            }
        }

        return [.. found];
    }
}

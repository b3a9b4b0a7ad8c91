using Concord.Replica.Peers;
using Concord.Store;

namespace Concord.Replica;

/// <summary>The input of one turn of the loop.</summary>
internal sealed class ReplicaTurn
{
    public List<ReplicaRequest> Requests { get; set; } = [];

    /// <summary>Messages of other members.</summary>
    public List<PeerMessage> Messages { get; set; } = [];

    /// <summary>The newest durable write; 0 if none was reported.</summary>
    public ulong Persisted { get; set; }

    /// <summary>Rare work for a turn of the loop (see <see cref="ReplicaInbox.Call"/>).</summary>
    public List<(Action Call, Action? Ended)> Calls { get; set; } = [];

    public bool IsStopping { get; set; }

    /// <summary>More commands should arrive in a moment. If they do not, another turn follows anyway.</summary>
    public bool ExpectsCommands { get; set; }
}

/// <summary>
/// Collects the input for the loop from callers, the log writer and other members. Its lock is held for a few
/// instructions only. The limit of pending calls bounds the requests, and <paramref name="messageBytesMax"/> bounds the
/// messages of other members.
/// </summary>
/// <remarks>
/// A thread that adds input calls <see cref="InputAdded"/>, so that thread usually runs the turn itself.
/// </remarks>
internal sealed class ReplicaInbox(long messageBytesMax, ReplicaOptions options)
{
    /// <summary>
    /// How many commands share a turn during a flush. They cannot be durable before the next flush, and a turn for each
    /// would cost more than applying it. With this number, the turn still comes early enough for the next flush.
    /// </summary>
    private const int CommandsPerTurn = 16;

    /// <summary>While a stop waits for calls in progress, the loop checks its deadline at this interval.</summary>
    private static readonly TimeSpan StoppingWait = TimeSpan.FromMilliseconds(10);

    private readonly object _lock = new();
    private readonly Sleeper _loop = new();
    private readonly CommandGathering _gathering = new(
        options.Time,
        options.GatheringTime,
        options.GatheringCallersMin
    );
    private List<ReplicaRequest> _requests = [];
    private List<(Action Call, Action? Ended)> _calls = [];
    private List<PeerMessage> _messages = [];
    private long _messageBytes;
    private int _blockedReceivers;
    private ulong _persisted;
    private bool _isStopping;
    private bool _isClosed;

    /// <summary>The loop's thread returns in time for the end of the gathering, so it need not be woken.</summary>
    private bool _isWaitShort;

    /// <summary>Commands were expected in the last turn. If they do not come, another turn must tell Raft.</summary>
    private bool _expectsCommands;
    private bool _isTurnForced;
    private bool _isFlushing;

    /// <summary>Called after input was added, without a lock; see <see cref="ReplicaLoop.TakeTurns"/>.</summary>
    public Action InputAdded { get; set; } = static () => { };

    /// <summary>Called instead of waking the loop's thread if there is none.</summary>
    public Action? Woken { get; set; }

    /// <summary>
    /// True if commands may be collected during a flush. This is allowed for a leader without other members, and for
    /// one that waits for their answers. Each answer starts a turn, so a slow disk here does not hold the others back.
    /// </summary>
    public bool MayBatch { get; set; }

    /// <summary>Only a leader with followers needs <see cref="ReplicaTurn.ExpectsCommands"/> and its timer.</summary>
    public bool LeadsOthers { get; set; }

    /// <summary>True if there is input for a turn.</summary>
    public bool HasWork
    {
        get
        {
            lock (_lock)
            {
                return HasWorkNow;
            }
        }
    }

    /// <summary>True if a turn is needed when the time of the gathering is over.</summary>
    internal bool IsGathering => _gathering.IsHolding || _expectsCommands;

    private bool HasWorkNow => _requests.Count > 0 || _calls.Count > 0 || _messages.Count > 0 || _persisted != 0;

    /// <summary>Adds a request. False if the loop is stopping and will not handle it.</summary>
    public bool TryAdd(ReplicaRequest request)
    {
        var (needsTurn, needsTimer) = (true, false);
        lock (_lock)
        {
            if (_isStopping)
            {
                return false;
            }

            if (request.Kind == RequestKind.Propose)
            {
                (needsTurn, needsTimer) = AddCommand(request);
            }
            else
            {
                _requests.Add(request);
            }
        }

        if (needsTurn)
        {
            CallBatch.RunAtEnd(InputAdded);
        }
        else if (needsTimer)
        {
            Wake();
        }

        return true;
    }

    /// <inheritdoc cref="CommandGathering.Answered"/>
    public void Answered(int commands)
    {
        lock (_lock)
        {
            _gathering.Answered(commands);
        }
    }

    /// <summary>The log writer begins a flush. <see cref="Persisted"/> reports its end.</summary>
    public void FlushBegins()
    {
        lock (_lock)
        {
            _isFlushing = true;
        }
    }

    /// <param name="isBusy">The caller has more to write, so the loop's thread is woken for the turn.</param>
    public void Persisted(ulong sequence, bool isBusy)
    {
        lock (_lock)
        {
            _persisted = sequence;
            _isFlushing = false;
        }

        if (isBusy)
        {
            Wake();
        }
        else
        {
            InputAdded();
        }
    }

    /// <summary>
    /// Adds messages of other members. Blocks while too many bytes wait, so that the connection slows the sender down.
    /// </summary>
    public void Receive(List<PeerMessage> messages, long bytes)
    {
        lock (_lock)
        {
            while (_messageBytes > 0 && _messageBytes + bytes > messageBytesMax && !_isStopping)
            {
                _blockedReceivers++;
                Monitor.Wait(_lock);
                _blockedReceivers--;
            }

            _messages.AddRange(messages);
            _messageBytes += bytes;
        }

        InputAdded();
    }

    /// <summary>Adds rare work for a turn of the loop, such as the end of a snapshot or a backup.</summary>
    /// <param name="ended">Called instead if there are no more turns, so that no caller waits forever.</param>
    /// <param name="isUrgent">The calling thread takes the turn itself, which saves a wake-up.</param>
    public void Call(Action call, Action? ended = null, bool isUrgent = false)
    {
        var isClosed = false;
        lock (_lock)
        {
            isClosed = _isClosed;
            if (!isClosed)
            {
                _calls.Add((call, ended));
            }
        }

        if (isClosed)
        {
            ended?.Invoke();
        }
        else if (isUrgent)
        {
            InputAdded();
        }
        else
        {
            Wake();
        }
    }

    public void Stop()
    {
        lock (_lock)
        {
            (_isStopping, _isTurnForced) = (true, true);
            Monitor.PulseAll(_lock);
        }

        Wake();
    }

    /// <summary>Takes the remaining input after the last turn. Nothing is accepted from now on.</summary>
    public void Close(ReplicaTurn turn)
    {
        lock (_lock)
        {
            _isClosed = true;
            Stop();
            Take(turn);
        }
    }

    /// <summary>Wakes the loop's thread, also if there may be no input.</summary>
    public void ForceTurn()
    {
        lock (_lock)
        {
            _isTurnForced = true;
        }

        Wake();
    }

    /// <summary>Waits until there is input, but no longer than <paramref name="timeLimit"/>.</summary>
    public void Wait(TimeSpan timeLimit)
    {
        lock (_lock)
        {
            if (timeLimit <= TimeSpan.Zero || HasWorkNow || _isTurnForced)
            {
                _isTurnForced = false;
                return;
            }

            _isWaitShort = IsGathering;
            timeLimit = _isWaitShort && _gathering.TimeLeft is var left && left < timeLimit ? left : timeLimit;
            timeLimit = _isStopping && StoppingWait < timeLimit ? StoppingWait : timeLimit;
            _loop.Prepare();
        }

        // One wake-up is enough. A needless one costs the loop an empty turn.
        _loop.Sleep(timeLimit);
        lock (_lock)
        {
            (_isWaitShort, _isTurnForced) = (false, false);
        }
    }

    /// <summary>Takes all waiting input.</summary>
    public void Take(ReplicaTurn turn)
    {
        turn.Requests.Clear();
        turn.Calls.Clear();
        turn.Messages.Clear();
        bool needsTimer;
        lock (_lock)
        {
            if (_isStopping)
            {
                _gathering.Release(_requests);
            }
            else
            {
                _gathering.ReleaseIfDue(_requests);
            }

            (turn.Requests, _requests) = (_requests, turn.Requests);
            (turn.Calls, _calls) = (_calls, turn.Calls);
            (turn.Messages, _messages) = (_messages, turn.Messages);
            _messageBytes = 0;
            if (_blockedReceivers > 0)
            {
                Monitor.PulseAll(_lock);
            }

            (turn.Persisted, _persisted) = (_persisted, 0);
            (turn.IsStopping, turn.ExpectsCommands) = (_isStopping, LeadsOthers && _gathering.ExpectsCommands);
            needsTimer = turn.ExpectsCommands && !IsGathering && !_isWaitShort;
            _expectsCommands = turn.ExpectsCommands;
        }

        if (needsTimer)
        {
            Wake();
        }
    }

    /// <summary>Tells whether the command needs a turn now, or the loop's thread has to time its wait.</summary>
    private (bool NeedsTurn, bool NeedsTimer) AddCommand(ReplicaRequest command)
    {
        var wasHolding = _gathering.IsHolding;
        var added = _gathering.Add(command, _requests);

        // During a flush, Persisted starts the turn when the flush has ended.
        return (
            added > 1 || (added == 1 && (!_isFlushing || !MayBatch || _requests.Count % CommandsPerTurn == 0)),
            added == 0 && !wasHolding && !_isWaitShort
        );
    }

    private void Wake()
    {
        Woken?.Invoke();
        _loop.Wake();
    }
}

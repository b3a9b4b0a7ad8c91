namespace Concord.Configuration.Rollouts;

/// <summary>If an instance is listed twice, the later value counts.</summary>
internal enum ProgramState
{
    Ready,

    /// <summary>It serves with earlier settings, and waits for a permit.</summary>
    Queued,

    /// <summary>It is starting or restarting.</summary>
    Down,
}

/// <summary>A program under <c>concord run --restart --pace</c>.</summary>
/// <param name="Environment">APP/ENV.</param>
internal sealed record PacedProgram(string Environment, string Id, ProgramState State);

/// <summary>
/// Chooses the queued programs that may restart now. Nothing is stored: a program that restarts says so itself, so a
/// new leader only waits for the reports that are on their way. A pure state machine.
/// </summary>
internal sealed class ProgramPacer
{
    /// <summary>The time in which the permits of a former leader show in the reports.</summary>
    public const long SettleMs = 3_000;

    /// <summary>A program that has vanished counts as down for this long. Its successor then counts itself.</summary>
    public const long VanishedMs = 30_000;

    /// <summary>After this time without a permit, a queue stops waiting for its programs that are down.</summary>
    public const long StallMs = 300_000;

    private readonly Dictionary<string, RestartQueue> _queues = [];
    private Streak _leading;
    private Streak _incomplete;

    /// <summary>True if it needs no further round before a program is queued.</summary>
    public bool IsIdle => _queues.Count == 0;

    /// <param name="isComplete">Every member has listed its programs.</param>
    /// <param name="nowMs">A monotonic clock.</param>
    /// <returns>The holders of permits. They are repeated until they begin to restart.</returns>
    public List<PacedProgram> Next(IEnumerable<PacedProgram> programs, bool isComplete, long nowMs)
    {
        var byEnvironment = programs
            .OrderByDescending(static one => one.State)
            .DistinctBy(static one => (one.Environment, one.Id))
            .ToLookup(static one => one.Environment);
        foreach (var same in byEnvironment.Where(static all => all.Any(static one => one.State == ProgramState.Queued)))
        {
            _queues.TryAdd(same.Key, new(nowMs));
        }

        // A program of a silent member may be restarting. If that member is down, the program connects to another one.
        _leading.Observe(true, nowMs);
        _incomplete.Observe(!isComplete, nowMs);
        var mayPermit = _leading.Ms >= SettleMs && (isComplete || _incomplete.Ms >= RolloutController.ReconnectMs);
        List<PacedProgram> holders = [];
        foreach (var (environment, queue) in _queues)
        {
            holders.AddRange(queue.Next([.. byEnvironment[environment]], mayPermit, nowMs));
            if (nowMs - queue.LastQueuedMs >= VanishedMs)
            {
                _queues.Remove(environment);
            }
        }

        _incomplete = IsIdle ? default : _incomplete;
        return holders;
    }

    /// <summary>The restarts of one environment.</summary>
    private sealed class RestartQueue(long createdMs)
    {
        private readonly Dictionary<string, long> _lastSeenMs = [];
        private readonly HashSet<string> _holders = [];

        /// <summary>The programs that have stalled the queue. They do not count until they are ready again.</summary>
        private readonly HashSet<string> _ignored = [];

        /// <summary>A program in a crash loop has a new id each time, so after a stall only these ones count.</summary>
        private readonly HashSet<string> _haveServed = [];
        private bool _hasStalled;
        private long _movedMs = createdMs;

        public long LastQueuedMs { get; private set; }

        public List<PacedProgram> Next(List<PacedProgram> programs, bool mayPermit, long nowMs)
        {
            var unavailable = Unavailable(programs, nowMs);
            var queued = programs.FindAll(static one => one.State == ProgramState.Queued);
            var waiting = queued.FindAll(one => !_holders.Contains(one.Id));
            LastQueuedMs = queued.Count > 0 ? nowMs : LastQueuedMs;
            _movedMs = waiting.Count == 0 ? nowMs : _movedMs;
            if (nowMs - _movedMs >= StallMs)
            {
                _ignored.UnionWith(unavailable);
                _hasStalled = true;
                mayPermit = true;
            }

            var down = unavailable.Except(_ignored).Count(id => !_hasStalled || _haveServed.Contains(id));
            var permits = RestartPacer.PermitsOf(programs.Count) - down;
            foreach (
                var one in waiting.OrderBy(static one => one.Id, StringComparer.Ordinal).Take(mayPermit ? permits : 0)
            )
            {
                _holders.Add(one.Id);
                _ignored.Remove(one.Id);
                _movedMs = nowMs;
            }

            return queued.FindAll(one => _holders.Contains(one.Id));
        }

        /// <summary>The programs that are down, have a permit or have vanished.</summary>
        private HashSet<string> Unavailable(List<PacedProgram> programs, long nowMs)
        {
            foreach (var one in programs)
            {
                _lastSeenMs[one.Id] = nowMs;
                if (one.State != ProgramState.Queued)
                {
                    _holders.Remove(one.Id);
                }

                // A new process has the newest settings, so it is never queued.
                if (one.State == ProgramState.Queued || (one.State == ProgramState.Ready && !_hasStalled))
                {
                    _haveServed.Add(one.Id);
                }

                if (one.State == ProgramState.Ready)
                {
                    _ignored.Remove(one.Id);
                }
            }

            foreach (var (gone, _) in _lastSeenMs.Where(one => nowMs - one.Value >= VanishedMs))
            {
                _lastSeenMs.Remove(gone);
                _holders.Remove(gone);
                _ignored.Remove(gone);
                _haveServed.Remove(gone);
            }

            var serving = programs.Where(static one => one.State != ProgramState.Down).Select(static one => one.Id);
            return [.. _lastSeenMs.Keys.Except(serving), .. _holders];
        }
    }
}

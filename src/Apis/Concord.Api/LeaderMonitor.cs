using Concord.Settings;
using Concord.Store;

namespace Concord.Api;

/// <summary>
/// Ends the streams that require a leader ("hasleader") if this member has known none for too long. One timer serves
/// all streams. The monitor also ends streams that begin later, because another member may have a leader.
/// A member that cannot store the leader's changes counts as one without a leader.
/// </summary>
public sealed partial class LeaderMonitor(IStore store, ServerOptions options, ILogger<LeaderMonitor> logger)
    : BackgroundService
{
    /// <summary>How many election timeouts such a stream continues without a leader, as in etcd.</summary>
    private const int AbsenceElections = 3;

    /// <summary>
    /// The number of checks within this time. It is enough to distinguish an election from an outage.
    /// </summary>
    private const int LooksPerAbsence = 3;

    /// <summary>
    /// The streams are ended again after this part of the outage so far. If no member has a leader, their clients go
    /// from one member to the next without success. So the pauses grow while the outage lasts.
    /// </summary>
    private const int AgainAfterPart = 2;

    /// <summary>
    /// The longest of these pauses, 15 s by default. If only this member is cut off, a client that starts here has old
    /// data for this time.
    /// </summary>
    private const int AgainAfterLooksMax = 15;

    /// <summary>
    /// How many election timeouts a member waits for a silent leader before it looks for another one.
    /// </summary>
    private const int SilenceElections = 2;

    private CancellationTokenSource _lost = new();
    private CancellationTokenSource _lostForRenewals = new();
    private long _ledUntil = store.Time.GetUtcNow().UtcTicks;
    private long _looksWithout;
    private long _next = LooksPerAbsence;

    /// <summary>
    /// This token is cancelled when there was no leader for too long. Get a new token for each stream.
    /// </summary>
    public CancellationToken Lost => Volatile.Read(ref _lost).Token;

    /// <summary>
    /// Like <see cref="Lost"/>, for streams that renew leases. A member that cannot store changes still renews them,
    /// and a client may give up its lease when it is told that there is no leader.
    /// </summary>
    public CancellationToken LostForRenewals => Volatile.Read(ref _lostForRenewals).Token;

    /// <summary>
    /// The time since which this member may lack changes, because there is no leader. Null while there is one. The time
    /// may be a little too early, but never too late.
    /// </summary>
    public DateTimeOffset? BehindSince =>
        store.Status.ReceivesChanges
            ? null
            : new DateTimeOffset(Volatile.Read(ref _ledUntil), TimeSpan.Zero)
                - (options.ElectionTimeout * SilenceElections);

    /// <summary>
    /// False during an ordinary election. A member notices a dead leader at once, by its closed connection. etcd
    /// notices it only when the election begins, so its clients do not expect a refusal in between.
    /// </summary>
    public bool IsOutage => Volatile.Read(ref _looksWithout) >= LooksPerAbsence;

    /// <summary>True if this member has received no changes for longer than an election takes.</summary>
    public bool IsCutOff => IsOutage && !store.Status.ReceivesChanges;

    /// <summary>
    /// Runs the request of a client that has data and asks for changes. A member that is cut off would answer "no
    /// change" for ever, so it refuses. The client keeps its data, and asks another member.
    /// </summary>
    /// <exception cref="StoreException">The member is cut off, or it becomes so during the wait.</exception>
    public async Task<T> PollAsync<T>(Func<CancellationToken, Task<T>> poll, CancellationToken aborted)
    {
        var lost = Lost;
        RefuseIfCutOff();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(aborted, lost);
        try
        {
            return await poll(ending.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (lost.IsCancellationRequested && !aborted.IsCancellationRequested)
        {
            throw StoreFailures.LeaderLost();
        }
    }

    /// <summary>As <see cref="PollAsync"/>, for a request that does not wait.</summary>
    public void RefuseIfCutOff()
    {
        if (IsCutOff)
        {
            throw StoreFailures.LeaderLost();
        }
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        new StoreFollower(store, store.Time, error => LogFailed(logger, error)).TickAsync(
            options.ElectionTimeout * AbsenceElections / LooksPerAbsence,
            _ => LookAsync(),
            stoppingToken
        );

    /// <summary>One check. Not to be called concurrently.</summary>
    internal Task LookAsync()
    {
        if (store.Status.ReceivesChanges)
        {
            Volatile.Write(ref _ledUntil, store.Time.GetUtcNow().UtcTicks);
            (_looksWithout, _next) = (0, LooksPerAbsence);
            return Task.CompletedTask;
        }

        if (++_looksWithout < _next)
        {
            return Task.CompletedTask;
        }

        _next += Math.Clamp(_next / AgainAfterPart, LooksPerAbsence, AgainAfterLooksMax);
        return Task.WhenAll(
            EndAsync(ref _lost),
            store.Status.HasLeader ? Task.CompletedTask : EndAsync(ref _lostForRenewals)
        );
    }

    private static Task EndAsync(ref CancellationTokenSource streams) =>
        Interlocked.Exchange(ref streams, new CancellationTokenSource()).CancelAsync();

    [LoggerMessage(1304, LogLevel.Error, "Ending the streams that require a leader failed")]
    private static partial void LogFailed(ILogger logger, Exception error);
}

namespace Concord.Admission;

/// <summary>The right to run one piece of work. The first disposal returns it to its scheduler.</summary>
public sealed class Permit : IDisposable
{
    private readonly FairScheduler _scheduler;
    private readonly string _client;
    private readonly CancellationToken _cancellation;
    private readonly int _heapShortages;
    private long? _workBegan;
    private bool _isReleased;

    internal Permit(FairScheduler scheduler, string client, CancellationToken cancellation)
    {
        (_scheduler, _client, _cancellation) = (scheduler, client, cancellation);
        _heapShortages = scheduler.Admission.HeapShortages;

        // Other work may first wait for a leader, so its time begins with its first check.
        _workBegan = scheduler.Class.IsCpuBound ? scheduler.Admission.Time.GetTimestamp() : null;
    }

    public WorkDeadline Deadline => field ??= new(this, _cancellation);

    internal bool IsReleased => Volatile.Read(ref _isReleased);

    public void Dispose()
    {
        if (!Interlocked.Exchange(ref _isReleased, true))
        {
            _scheduler.Release(_client);
        }
    }

    internal void ThrowIfOverdue()
    {
        if (IsReleased || _scheduler.Class.WorkLimit is not { } limit)
        {
            return;
        }

        var admission = _scheduler.Admission;
        _workBegan ??= admission.Time.GetTimestamp();
        if (admission.Time.GetElapsedTime(_workBegan.Value) > limit && _scheduler.HasWaitingBesides(_client))
        {
            throw _scheduler.Refuse(
                "This call took too long while other users were waiting, so it was ended and changed nothing."
            );
        }

        // No budget knows all that the work collects over its steps.
        if (admission.HeapShortages != _heapShortages)
        {
            throw _scheduler.Refuse(
                "The memory of this server was nearly used up, so this call was ended and changed nothing."
            );
        }
    }
}

using System.Threading.Tasks.Sources;

namespace Concord.Admission;

/// <summary>A queued request for a permit. Whoever removes it from its queue resumes it.</summary>
internal sealed class Waiter(string client, long queuedAt) : IValueTaskSource<bool>
{
    private ManualResetValueTaskSourceCore<bool> _outcome;

    public string Client => client;

    public long QueuedAt => queuedAt;

    public LinkedListNode<Waiter>? Node { get; set; }

    public ValueTask<bool> IsGrantedAsync() => new(this, _outcome.Version);

    /// <param name="inline">The caller continues within this call.</param>
    public void Resume(bool isGranted, bool inline)
    {
        _outcome.RunContinuationsAsynchronously = !inline;
        _outcome.SetResult(isGranted);
    }

    bool IValueTaskSource<bool>.GetResult(short token) => _outcome.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<bool>.GetStatus(short token) => _outcome.GetStatus(token);

    void IValueTaskSource<bool>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _outcome.OnCompleted(continuation, state, token, flags);
}

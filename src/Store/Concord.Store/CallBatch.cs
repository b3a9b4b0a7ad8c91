namespace Concord.Store;

/// <summary>
/// Lets the calls that arrived together begin together. A store that is called within a batch may leave its work until
/// the batch ends. The calls then share one append to the log and one message to each other member.
/// </summary>
/// <remarks>A batch belongs to its thread. That thread must not wait for a call before the batch has ended.</remarks>
public readonly ref struct CallBatch
{
    [ThreadStatic]
    private static State? _ofThread;

    private readonly State? _state;

    private CallBatch(State? state) => _state = state;

    /// <summary>Within another batch, this one does nothing.</summary>
    public static CallBatch Begin()
    {
        var state = _ofThread ??= new();
        if (state.IsOpen)
        {
            return default;
        }

        state.IsOpen = true;
        return new(state);
    }

    /// <summary>Runs the work once at the end of this thread's batch. Without a batch, it runs now.</summary>
    public static void RunAtEnd(Action work)
    {
        if (_ofThread is { IsOpen: true } state && (state.Work is null || ReferenceEquals(state.Work, work)))
        {
            state.Work = work;
        }
        else
        {
            work();
        }
    }

    public void Dispose()
    {
        if (_state is { Work: var work } state)
        {
            (state.IsOpen, state.Work) = (false, null);
            work?.Invoke();
        }
    }

    private sealed class State
    {
        public bool IsOpen { get; set; }

        public Action? Work { get; set; }
    }
}

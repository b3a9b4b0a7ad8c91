namespace Concord.Server.Calls;

/// <summary>
/// Limits how many expensive operations run at the same time. Waiting addresses take turns, and so do the names of an
/// address. So a client that asks for a lot waits longer, and delays the others by one operation at most.
/// </summary>
/// <param name="full">The error for a caller if too many wait and most of them come from its address.</param>
internal sealed class TurnQueue(int places, int waitingMax, Func<Exception> full)
{
    /// <summary>
    /// The number of addresses and names whose last turn is remembered. Unknown ones go first, which does no harm.
    /// </summary>
    private const int ServedMax = 16_384;

    private static readonly TimeSpan ServedKept = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();

    /// <summary>
    /// The waiters, in the order of their arrival. There are a few hundred at most, so a search costs nothing compared
    /// with the work.
    /// </summary>
    private readonly List<Waiter> _waiting = [];

    private readonly Recent<(string Address, string? Name), long> _served = new(
        ServedMax,
        ServedKept,
        TimeProvider.System
    );
    private int _free = places;
    private long _turn;

    private sealed record Waiter(string Address, string Name)
    {
        public TaskCompletionSource Turn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public async Task<T> RunAsync<T>(string address, string name, Func<T> work)
    {
        await EnterAsync(address, name).ConfigureAwait(false);
        try
        {
            return await Task.Run(work).ConfigureAwait(false);
        }
        finally
        {
            Leave();
        }
    }

    private Task EnterAsync(string address, string name)
    {
        lock (_lock)
        {
            if (_free > 0)
            {
                _free--;
                Serve(address, name);
                return Task.CompletedTask;
            }

            var waiter = new Waiter(address, name);
            _waiting.Add(waiter);
            if (_waiting.Count > waitingMax)
            {
                var crowd = _waiting.CountBy(static one => one.Address).MaxBy(static one => one.Value).Key;
                var last = _waiting.FindLastIndex(one => one.Address == crowd);
                _waiting[last].Turn.SetException(full());
                _waiting.RemoveAt(last);
            }

            return waiter.Turn.Task;
        }
    }

    private void Leave()
    {
        lock (_lock)
        {
            if (_waiting.Count == 0)
            {
                _free++;
                return;
            }

            // If several are equal, the one that arrived first is chosen.
            var next = _waiting.MinBy(one => (Served(one.Address, null), Served(one.Address, one.Name)))!;
            _waiting.Remove(next);
            Serve(next.Address, next.Name);
            next.Turn.SetResult();
        }
    }

    private long Served(string address, string? name) => _served.TryGet((address, name), out var turn) ? turn : 0;

    private void Serve(string address, string name)
    {
        _turn++;
        _served.Set((address, null), _turn);
        _served.Set((address, name), _turn);
    }
}

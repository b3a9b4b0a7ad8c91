using System.Net.Sockets;

namespace Concord.Checks;

/// <summary>
/// The connections of one check. The check ends only when none of them uses a socket or a thread any more. So the limit
/// of concurrent checks also limits those. An HTTP handler alone would go on connecting after its request has ended.
/// </summary>
internal sealed class CheckConnections(CheckTargets targets) : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _ending = new();
    private readonly List<Task<Socket>> _begun = [];
    private bool _isOver;

    /// <inheritdoc cref="CheckTargets.ConnectAsync"/>
    public Task<Socket> ConnectAsync(string host, int port)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isOver, this);
            _begun.Add(targets.ConnectAsync(host, port, _ending.Token).AsTask());
            return _begun[^1];
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _isOver = true;
        }

        await _ending.CancelAsync();
        foreach (var connecting in _begun)
        {
            // The check has its result already.
            await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (connecting.IsCompletedSuccessfully)
            {
                (await connecting).Dispose();
            }
        }

        _ending.Dispose();
    }
}

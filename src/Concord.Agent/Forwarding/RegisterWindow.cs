using Concord.Protocol.V1;

namespace Concord.Agent.Forwarding;

/// <summary>
/// Keeps the requests of one registration stream within its window. A server also sends a refusal without a request,
/// when the stream has lost an instance. So a refusal does not show that the server reads the stream. The answer to a
/// heartbeat does, and the agent sends one of its own before the next request.
/// </summary>
/// <param name="send">Writes a request to the server.</param>
internal sealed class RegisterWindow(RequestWindow.Share window, Func<RegisterRequest, CancellationToken, Task> send)
{
    private readonly Lock _lock = new();
    private int _openHeartbeats;
    private bool _hasRefusal;

    /// <summary>Set while the agent's heartbeat is open. It is the last request, so its answer comes last.</summary>
    private TaskCompletionSource? _own;

    /// <summary>Waits until a request of the process may be sent. Not to be called concurrently.</summary>
    public async ValueTask EnterAsync(RegisterRequest request, CancellationToken stop)
    {
        var bytes = request.CalculateSize();
        await window.EnterAsync(bytes, getsAnswer: true, null, stop);
        if (BeginOwnHeartbeat() is { } answered)
        {
            // The heartbeat takes the place of the request in the window.
            await send(new() { Heartbeat = new() }, stop);
            await answered.WaitAsync(stop);
            await window.EnterAsync(bytes, getsAnswer: true, null, stop);
        }

        lock (_lock)
        {
            _openHeartbeats += request.Heartbeat is null ? 0 : 1;
        }
    }

    /// <summary>Notes a message of the server. False if it answers the agent, and not the process.</summary>
    public bool Answered(RegisterResponse response)
    {
        lock (_lock)
        {
            _hasRefusal |= response.Refused is not null;
            window.Answered(null);
            if (response.Heartbeat is null || --_openHeartbeats > 0 || _own is null)
            {
                return true;
            }

            _own.SetResult();
            (_own, _hasRefusal) = (null, false);
            return false;
        }
    }

    private Task? BeginOwnHeartbeat()
    {
        lock (_lock)
        {
            if (!_hasRefusal)
            {
                return null;
            }

            _openHeartbeats++;
            _own = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return _own.Task;
        }
    }
}

using System.Collections.Concurrent;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.Api;

/// <summary>
/// The open calls with their callers. A stream may be open for months, and its service checks the caller only when it
/// begins. So all open calls are checked again when users or rights change, and those that would be refused now are
/// ended.
/// </summary>
/// <remarks>
/// The services check what a user may do with single keys. This class checks whether the caller is still valid at all.
/// </remarks>
public sealed partial class OpenCalls(IStore store, ILogger<OpenCalls> logger) : BackgroundService
{
    private readonly ConcurrentDictionary<OpenCall, byte> _calls = new();

    /// <summary>Dispose of the result when the call has ended.</summary>
    public OpenCall Add(HttpContext http, Caller? caller, AccessLevel access)
    {
        var call = new OpenCall(http, caller, access, this);
        _calls.TryAdd(call, 0);

        // Rights may have changed after the check of the gate and before the call was in the list.
        call.Evaluate(store.View.Auth);
        return call;
    }

    public void Remove(OpenCall call) => _calls.TryRemove(call, out _);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        new StoreFollower(store, store.Time, error => LogFailed(logger, error)).FollowAuthAsync(Check, stoppingToken);

    [LoggerMessage(1305, LogLevel.Error, "Checking the callers of open calls failed; trying again")]
    private static partial void LogFailed(ILogger logger, Exception error);

    private void Check()
    {
        var state = store.View.Auth;
        foreach (var (call, _) in _calls)
        {
            call.Evaluate(state);
        }
    }
}

/// <summary>One call. When it is ended, its service sees the same as when the client disconnects.</summary>
public sealed class OpenCall : IDisposable
{
    private readonly Lock _lock = new();
    private readonly HttpContext _http;
    private readonly CancellationToken _aborted;
    private readonly CancellationTokenSource _ending;
    private readonly Caller? _caller;
    private readonly AccessLevel _access;
    private readonly OpenCalls _all;
    private bool _isOver;

    public OpenCall(HttpContext http, Caller? caller, AccessLevel access, OpenCalls all)
    {
        (_http, _caller, _access, _all) = (http, caller, access, all);
        _aborted = http.RequestAborted;
        _ending = CancellationTokenSource.CreateLinkedTokenSource(_aborted);
        http.RequestAborted = _ending.Token;
    }

    /// <summary>The reason why the call was ended. None if it was not ended.</summary>
    public AuthRefusal Refusal { get; private set; }

    public void Evaluate(AuthState state)
    {
        var refusal = AuthGate.Evaluate(state, _caller, _access);
        lock (_lock)
        {
            if (refusal != AuthRefusal.None && !_isOver && Refusal == AuthRefusal.None)
            {
                Refusal = refusal;

                // The waiting code continues on another thread, because this one has more calls to check.
                _ = _ending.CancelAsync();
            }
        }
    }

    public void Dispose()
    {
        _all.Remove(this);
        lock (_lock)
        {
            _isOver = true;
            _http.RequestAborted = _aborted;
            _ending.Dispose();
        }
    }
}

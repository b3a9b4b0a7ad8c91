using System.Net.Sockets;
using Concord.Admission;

namespace Concord.Checks;

/// <summary>
/// The connections of one check. The check ends only when none of them uses a socket or a thread any more. So the limit
/// of concurrent checks also limits those. An HTTP handler alone would go on connecting after its request has ended.
/// </summary>
internal sealed class CheckConnections(AdmissionControl admission, CheckTargets targets) : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _ending = new();
    private readonly List<Task<Socket>> _begun = [];
    private HandshakeStream? _newest;
    private Task<Permit>? _longPermit;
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

    /// <summary>Connects for an HTTP handler, which must call <see cref="EndHandshake"/> before it uses HTTP.</summary>
    public async ValueTask<Stream> OpenAsync(string host, int port) =>
        _newest = new(
            await ConnectAsync(host, port).ConfigureAwait(false),
            () => AdmitLongAsync(host),
            admission.Scheduler(WorkClass.TargetCertificate),
            host
        );

    public void EndHandshake() => _newest?.EndHandshake();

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

        if (_newest is not null)
        {
            await _newest.DisposeAsync().ConfigureAwait(false);
        }

        if (_longPermit is not null)
        {
            await ((Task)_longPermit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_longPermit.IsCompletedSuccessfully)
            {
                (await _longPermit).Dispose();
            }
        }

        _ending.Dispose();
    }

    /// <summary>The check holds the permit until it ends, because its connection keeps the certificates.</summary>
    private Task<Permit> AdmitLongAsync(string host)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isOver, this);
            return _longPermit ??= admission
                .Scheduler(WorkClass.LongCheckHandshake)
                .AcquireAsync(host, _ending.Token)
                .AsTask();
        }
    }
}

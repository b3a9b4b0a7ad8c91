using System.Runtime.ExceptionServices;
using Concord.Http.Calls;
using Concord.Protocol.V1;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Streams;
using Concord.Store;

namespace Concord.Api.Native.Registry.Rpc;

/// <summary>
/// The liveness of one registration stream: it renews the lease while it hears the client, and decides what the end of
/// the stream means. A heartbeat only stores its time; <see cref="Tick"/> does the rest.
/// </summary>
/// <param name="caller">Writes with the client's permissions.</param>
/// <param name="ending">Cancels the call.</param>
/// <param name="memory">Counts the list of the instances. Null where memory is not counted.</param>
internal sealed class RegistrationSession(
    RegistryWriter caller,
    RegistrationSessions sessions,
    IRegisterCall call,
    CancellationTokenSource ending,
    RequestMemory? memory = null
) : IDisposable
{
    /// <summary>If one renewal fails, the client still has time to find another member.</summary>
    private const int RenewalsPerTtl = 3;

    /// <summary>The time that a client gets to claim its instances on another stream.</summary>
    private static readonly TimeSpan ClaimTime = TimeSpan.FromSeconds(2);

    private readonly InstanceHolder _instances = new(caller, sessions.Services);
    private readonly SemaphoreSlim _writing = new(1, 1);
    private readonly Lock _lock = new();

    /// <summary>The interval of heartbeats and renewals. Zero until the stream has a lease.</summary>
    private TimeSpan _period;
    private TimeSpan _answeredAt;

    /// <summary>Since then, all answers were frequent enough for the client to stay.</summary>
    private TimeSpan _punctualSince;
    private TimeSpan _renewAt;

    /// <summary>The first attempt of a renewal that has not succeeded yet.</summary>
    private TimeSpan? _renewingSince;
    private bool _isRenewing;
    private volatile bool _isAnswering;
    private bool _isOver;
    private Exception? _failure;

    /// <summary>Identifies the permissions that the instances were checked against.</summary>
    private Task? _checkedRights;
    private Task _checkingRights = Task.CompletedTask;
    private Task _notifying = Task.CompletedTask;

    private StreamServices Server => sessions.Services;

    private TimeSpan Now => Server.Now;

    /// <summary>Clients leave a server that has not answered for two periods.</summary>
    private TimeSpan AnswerGapMax => 1.5 * _period;

    public void Dispose()
    {
        _instances.Dispose();
        _writing.Dispose();
    }

    /// <summary>Takes requests. True if the client has ended them, false if the call was cancelled or broke.</summary>
    /// <exception cref="RegistryException">
    /// The client was silent for its whole time to live, the lease has ended, or the user is no longer accepted.
    /// </exception>
    /// <exception cref="StoreException">The client has to use another member.</exception>
    public async Task<bool> RunAsync()
    {
        var hasLeft = false;
        sessions.Add(this);
        try
        {
            while (await call.ReadAsync() is { } request)
            {
                // Heartbeats are not read during a slow request, so the client must not count as silent.
                _isAnswering = true;
                var answer = await RegisterAnswers.ToAsync(request, _instances, Server.Store, memory, ending.Token);
                NoteAnswer();
                await WriteAsync(answer);
            }

            hasLeft = !ending.IsCancellationRequested;
        }
        catch (Exception e) when (IsEndOfCall(e))
        {
            // The result or the failure below reports it.
        }
        finally
        {
            sessions.Remove(this);
            lock (_lock)
            {
                _isOver = true;
            }

            if (!_checkingRights.IsCompleted || !_notifying.IsCompleted)
            {
                await ending.CancelAsync();
                await _checkingRights;
                await _notifying;
            }
        }

        if (_failure is not null)
        {
            ExceptionDispatchInfo.Throw(_failure);
        }

        return hasLeft;
    }

    /// <summary>Answers a heartbeat without waiting. False for other requests, and while the client is slow.</summary>
    public bool TryAnswerHeartbeat(RegisterRequest request)
    {
        lock (_lock)
        {
            if (request.Heartbeat is null || _isOver || !_notifying.IsCompleted)
            {
                return false;
            }

            NoteAnswer();
            _notifying = NotifyAsync(_notifying, RegisterAnswers.Heartbeat(Server.Store));
            return true;
        }
    }

    /// <summary>The client has ended the stream, so its instances are removed.</summary>
    public async Task LeaveAsync()
    {
        if (await _instances.ChallengeAsync(CancellationToken.None))
        {
            await Task.Delay(ClaimTime, Server.Time, CancellationToken.None);
        }

        await _instances.LeaveAsync(CancellationToken.None);
    }

    /// <summary>The stream broke or fell silent. Its instances become critical, unless the client has moved.</summary>
    /// <param name="closed">
    /// Cancelled when the connection has ended. A process that dies closes it, whereas a proxy resets only the stream.
    /// </param>
    public async Task LoseAsync(string reason, CancellationToken closed, CancellationToken stopping)
    {
        var isLate = Now - _answeredAt > AnswerGapMax;
        if (_instances.Count == 0 || (Server.Grace.IsOverloaded && (isLate || Now - _punctualSince < _period)))
        {
            // The client may only have given up on this member, so the lease decides.
            return;
        }

        var isChallenged = (isLate || !closed.IsCancellationRequested) && await _instances.ChallengeAsync(stopping);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(
            isLate && isChallenged ? CancellationToken.None : closed,
            stopping
        );
        await Task.Delay(ClaimTime, Server.Time, waiting.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!stopping.IsCancellationRequested)
        {
            await _instances.LoseAsync(reason, stopping);
        }
    }

    /// <summary>Starts the work that is due. Returns the renewal if it has started one. Neither throws.</summary>
    /// <param name="rights">The task of the next change of permissions.</param>
    public Task? Tick(TimeSpan now, Task rights)
    {
        lock (_lock)
        {
            if (_isOver)
            {
                return null;
            }

            if (rights != _checkedRights && _checkingRights.IsCompleted)
            {
                _checkingRights = CheckRightsAsync(rights);
            }

            var isDue = _period > TimeSpan.Zero && now >= _renewAt;
            if ((isDue || _instances.IsInvalidated) && _notifying.IsCompleted)
            {
                _notifying = NotifyLossesAsync();
            }

            if (isDue && Overdue(now) is { } failure)
            {
                End(failure);
            }

            return isDue && !_isRenewing && !_isOver ? RenewAsync(now) : null;
        }
    }

    private Exception? Overdue(TimeSpan now)
    {
        if (!_isAnswering && now - _answeredAt >= RenewalsPerTtl * _period)
        {
            return new RegistryException(
                RegistryErrorCode.Expired,
                $"No message was received for {_instances.TtlSeconds} s.",
                "heartbeat",
                "Send a heartbeat at least three times within the time to live."
            );
        }

        // The majority counts the lease down even if this member is cut off. If it is only busy, reconnecting
        // clients would add to its load.
        return now - _renewingSince >= _period && !(Server.Grace.IsOverloaded && Server.Store.HasLeader())
            ? StoreFailures.NoLeaderForLease()
            : null;
    }

    private void NoteAnswer()
    {
        var now = Now;
        lock (_lock)
        {
            if (_period == TimeSpan.Zero)
            {
                _period = TimeSpan.FromSeconds(_instances.TtlSeconds) / RenewalsPerTtl;
                (_renewAt, _punctualSince) = (now + _period, now);
            }
            else if (now - _answeredAt > AnswerGapMax)
            {
                _punctualSince = now;
            }

            // If this server freezes after the answer, the client waits two periods before it moves. The lease must
            // last longer than that. So renewals fall in step with the heartbeats, and are then no more frequent.
            if (_renewAt - now <= _period / 2)
            {
                _renewAt = now;
            }

            (_answeredAt, _isAnswering) = (now, false);
        }
    }

    private async Task RenewAsync(TimeSpan now)
    {
        var isRenewed = false;
        (_isRenewing, _renewingSince) = (true, _renewingSince ?? now);
        try
        {
            isRenewed = await _instances.RenewAsync();
            if (!isRenewed)
            {
                End(
                    new RegistryException(
                        RegistryErrorCode.Expired,
                        "The lease of the stream is gone.",
                        "",
                        "Open another stream and register the instances again with their generations."
                    )
                );
            }
        }
        catch (StoreException e) when (e.Failure != StoreFailure.Stopped)
        {
            // The next tick tries again.
            if (e.Failure == StoreFailure.TooManyRequests)
            {
                Server.Grace.ReportLateClient();
            }
        }
        catch (Exception e)
        {
            End(e);
        }

        lock (_lock)
        {
            _isRenewing = false;
            if (isRenewed)
            {
                (_renewAt, _renewingSince) = (now + _period, null);
            }
        }
    }

    private async Task CheckRightsAsync(Task rights)
    {
        try
        {
            await _instances.RemoveForbiddenAsync(Notify, ending.Token);
            _checkedRights = rights;
        }
        catch (StoreException e) when (e.Failure != StoreFailure.Stopped)
        {
            // The next tick tries again.
        }
        catch (Exception e)
        {
            End(e);
        }

        // Removals do not wait for their notices. Otherwise a client that does not read could keep its instances.
        void Notify(InstanceLoss loss)
        {
            lock (_lock)
            {
                _notifying = NotifyAsync(_notifying, RegisterAnswers.Of(loss));
            }
        }
    }

    private async Task NotifyLossesAsync()
    {
        try
        {
            foreach (var loss in _instances.FindLosses())
            {
                await WriteAsync(RegisterAnswers.Of(loss));
            }
        }
        catch (Exception e)
        {
            End(e);
        }
    }

    private async Task NotifyAsync(Task earlier, RegisterResponse notice)
    {
        try
        {
            await earlier;
            await WriteAsync(notice);
        }
        catch (Exception e)
        {
            End(e);
        }
    }

    private async ValueTask WriteAsync(RegisterResponse response)
    {
        await _writing.WaitAsync(ending.Token);
        try
        {
            await call.WriteAsync(response);
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>Ends <see cref="RunAsync"/> with the first failure of the background work.</summary>
    private void End(Exception failure)
    {
        lock (_lock)
        {
            if (!_isOver)
            {
                (_isOver, _failure) = (true, IsEndOfCall(failure) ? null : failure);
                _ = ending.CancelAsync();
            }
        }
    }

    private bool IsEndOfCall(Exception e) =>
        e is IOException or OperationCanceledException || ending.IsCancellationRequested;
}

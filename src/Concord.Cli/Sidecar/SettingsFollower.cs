using Concord.Client;
using Concord.Client.Cache;
using Concord.Client.Subscriptions;

namespace Concord.Cli.Sidecar;

/// <summary>Applies the releases of a view one at a time, reports the results, and saves the last good one.</summary>
internal sealed class SettingsFollower : IAsyncDisposable
{
    private readonly SidecarContext _context;
    private readonly Func<SettingsSnapshot, CancellationToken, Task> _apply;

    /// <summary>Cancelled only after the subscription has ended, so that a shutdown reports no rejection.</summary>
    private readonly CancellationTokenSource _ending = new();
    private readonly SemaphoreSlim _applying = new(1, 1);
    private readonly Lock _saving = new();
    private readonly ConfigCacheFile _cache;
    private readonly ConfigSubscription _subscription;
    private volatile SettingsSnapshot? _applied;

    /// <param name="apply">Throws a <see cref="CommandException"/> to reject the settings.</param>
    public SettingsFollower(SidecarContext context, Func<SettingsSnapshot, CancellationToken, Task> apply)
    {
        (_context, _apply) = (context, apply);
        _cache = context.OpenCache();
        _subscription = context.Call.Client.Subscribe(
            context.View,
            new()
            {
                Known = _cache.TryLoad(out var known) ? known : null,
                HoldReports = true,
                // The stream waits for the verdict, so "applied" is reported only when the program has the settings.
                Judge = snapshot => JudgeAsync(snapshot).GetAwaiter().GetResult(),
            }
        );
    }

    /// <summary>Raised with the settings in use, after each change and when their rollout is completed.</summary>
    public event Action<SettingsSnapshot>? Confirmed;

    /// <summary>Why the newest release is not in use. Null if it is.</summary>
    public string? Rejection => _subscription.State.RejectedReason;

    /// <summary>Applies the newest settings. If they are rejected or unavailable, it applies the saved ones.</summary>
    /// <exception cref="ConcordException">The server refuses, or none answers and nothing is saved.</exception>
    /// <exception cref="CommandException">All settings were rejected.</exception>
    public async Task<SettingsSnapshot> StartAsync(CancellationToken stop)
    {
        await _context.WaitForSettingsAsync(_subscription, stop);
        var fault = Rejection;
        if (_applied is null && _subscription.Current is { } saved)
        {
            if (fault is not null || !_subscription.State.Connected)
            {
                _context.WarnOfFallback(saved, _subscription.State.LastError);
            }

            fault = await TryApplyAsync(() => _applied ?? saved, stop);
        }

        return _applied ?? throw new CommandException(ExitCode.Failure, fault!) { Code = "rejected" };
    }

    /// <summary>Runs a fallback for a failed start, unless a server has sent settings meanwhile.</summary>
    public async Task FallBackAsync(Func<CancellationToken, Task> fallback, CancellationToken stop)
    {
        await _applying.WaitAsync(stop);
        try
        {
            await (_applied is null ? fallback(stop) : Task.CompletedTask);
        }
        finally
        {
            _applying.Release();
        }
    }

    /// <summary>Begins to report and to save. Call it after <see cref="StartAsync"/>, even if that failed.</summary>
    public void Follow()
    {
        _context.LogConnection(_subscription);
        _subscription.Changed += _ => Save();
        _subscription.Renewed += _ => Save();
        Save();
        if (_applied is null && Rejection is null)
        {
            // The subscription takes the saved settings for applied.
            _subscription.Reconsider();
        }

        _subscription.StartReporting();
    }

    /// <summary>Applies the settings again, because another input has changed. False if that fails.</summary>
    public async Task<bool> ReapplyAsync(CancellationToken stop)
    {
        var fault = _applied is null ? null : await TryApplyAsync(() => _applied, stop);
        if (fault is not null)
        {
            _context.Log.Warn(fault);
        }

        lock (_saving)
        {
            if (_subscription.Current is { } current)
            {
                Confirmed?.Invoke(current);
            }
        }

        if (Rejection is not null)
        {
            _subscription.Reconsider();
        }

        return fault is null;
    }

    public async ValueTask DisposeAsync()
    {
        var leaving = _subscription.DisposeAsync();
        await _ending.CancelAsync();
        await leaving;
        _ending.Dispose();
        _applying.Dispose();
    }

    private async Task<ConfigVerdict> JudgeAsync(SettingsSnapshot snapshot)
    {
        while (true)
        {
            try
            {
                if (await TryApplyAsync(() => snapshot, _ending.Token) is not { } fault)
                {
                    return ConfigVerdict.Accepted;
                }

                _context.Log.Warn($"Release {snapshot.Release} is rejected. {fault}");
                return ConfigVerdict.Rejected(fault);
            }
            catch (ConcordException error) when (error.IsTransient)
            {
                // An outage is no fault of the release.
                await _context.PauseAsync(_ending.Token);
            }
        }
    }

    /// <param name="choose">Runs when no other settings are being applied.</param>
    /// <returns>The reason for a rejection, without secrets.</returns>
    private async Task<string?> TryApplyAsync(Func<SettingsSnapshot> choose, CancellationToken stop)
    {
        await _applying.WaitAsync(stop);
        var snapshot = choose();
        try
        {
            await _apply(snapshot, stop);
            _applied = snapshot;
            return null;
        }
        catch (Exception error) when (error is CommandException or ConcordException { IsTransient: false })
        {
            return snapshot.ReasonOf(error);
        }
        finally
        {
            _applying.Release();
        }
    }

    private void Save()
    {
        lock (_saving)
        {
            if (_subscription.Current is { } current)
            {
                _cache.Save(current);
                Confirmed?.Invoke(current);
            }
        }
    }
}

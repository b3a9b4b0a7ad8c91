using System.Threading.Channels;
using Concord.Client;
using Concord.Client.Cache;
using Concord.Client.Subscriptions;
using ProgramRestarts = Concord.Protocol.V1.ProgramRestarts;
using RestartMode = Concord.Protocol.V1.WatchConfigRequest.Types.RestartMode;

namespace Concord.Cli.Sidecar;

/// <summary>
/// Restarts a program with each change of its settings, reports the results, and saves the last good settings. One
/// loop does all of it. The stream only wakes that loop, so it can bring a permit or newer settings at any time.
/// </summary>
internal sealed class ProgramFollower : IAsyncDisposable
{
    private readonly Channel<bool> _news = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite }
    );
    private readonly SidecarContext _context;
    private readonly Supervisor _program;
    private readonly ConfigCacheFile _cache;
    private readonly SettingsSnapshot? _known;
    private readonly ConfigSubscription _subscription;

    /// <summary>Null if the program restarts at once.</summary>
    private readonly RestartPermit? _permit;

    /// <summary>The settings that were tried last, and why they are rejected.</summary>
    private (SettingsSnapshot Settings, string? Rejection) _verdict;

    /// <summary>The settings in use, and those before the last restart.</summary>
    private SettingsSnapshot? _applied;
    private SettingsSnapshot? _former;
    private SettingsSnapshot? _saved;

    public ProgramFollower(SidecarContext context, Supervisor program, bool isPaced)
    {
        (_context, _program, _cache) = (context, program, context.OpenCache());
        _known = _cache.TryLoad(out var known) ? known : null;
        _permit = isPaced ? new(context.Time) : null;
        _subscription = context.Call.Client.Subscribe(
            context.View,
            new() { Known = _known, ProgramRestarts = isPaced ? ProgramRestarts.Paced : ProgramRestarts.AtOnce }
        );
        _subscription.Changed += _ => Wake();
        _subscription.Renewed += _ => Wake();
        _subscription.RetryAsked += _ => Wake();
        _subscription.Paced += mayRestart =>
        {
            _permit?.Hear(mayRestart);
            Wake();
        };
        program.Changed += Wake;
    }

    /// <summary>Ends only with an exception.</summary>
    /// <exception cref="ConcordException">The server refuses, or none answers and nothing is saved.</exception>
    /// <exception cref="CommandException">The program does not start with any settings.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        await StartAsync(stop);
        _context.LogConnection(_subscription);
        while (true)
        {
            var newest = _subscription.Received!;
            var isRetry = _verdict.Rejection is not null && newest.Retry > _verdict.Settings.Retry;
            var needsVerdict = newest.Version != _verdict.Settings.Version || isRetry;
            if (!needsVerdict)
            {
                Renew(newest);
            }

            if (_program.Failure is { } failure)
            {
                await FallBackAsync(failure, stop);
            }
            else if (needsVerdict)
            {
                if (await TryApplyAsync(newest, stop))
                {
                    // Newer settings may be waiting, and must not hide a rejection.
                    ReportServing();
                }
            }
            else
            {
                _permit?.Withdraw();
                Save();
                ReportServing();
                await _news.Reader.ReadAsync(stop);
            }
        }
    }

    public ValueTask DisposeAsync() => _subscription.DisposeAsync();

    /// <summary>Starts with the newest settings, or with the saved ones if that fails.</summary>
    private async Task StartAsync(CancellationToken stop)
    {
        await _context.WaitForSettingsAsync(_subscription, stop);
        var newest = _subscription.Received!;
        if (_subscription.State is { Connected: false } state)
        {
            _context.WarnOfFallback(newest, state.LastError);
        }

        await TryApplyAsync(newest, stop);
        if (_applied is null && _known is { } saved && saved.Version != newest.Version)
        {
            var rejected = _verdict;
            _context.WarnOfFallback(saved, null);
            await TryApplyAsync(saved, stop);
            _verdict = _applied is null ? _verdict : rejected;
        }

        if (_applied is null)
        {
            throw new CommandException(ExitCode.Failure, _verdict.Rejection!) { Code = "rejected" };
        }
    }

    /// <returns>True if the settings have got a verdict.</returns>
    private async Task<bool> TryApplyAsync(SettingsSnapshot settings, CancellationToken stop)
    {
        try
        {
            if (!await _program.TryApplyAsync(settings, () => WaitForPermitAsync(settings, stop), stop))
            {
                return false;
            }

            // A release that passes the rollout leaves the stable settings as the ones to return to.
            var staysCanary = _applied is { IsStaged: true } && settings.IsStaged;
            _former = staysCanary ? _former ?? _applied : _applied;
            _applied = settings;
            _verdict = (settings, null);
            Save();
        }
        catch (CommandException error)
        {
            Reject(settings, settings.ReasonOf(error));
        }

        return true;
    }

    /// <returns>False if newer settings have come, or the program has failed. It then stays queued.</returns>
    private async Task<bool> WaitForPermitAsync(SettingsSnapshot settings, CancellationToken stop)
    {
        if (_permit is null)
        {
            return true;
        }

        if (_permit.Ask())
        {
            _context.Log.Note($"Release {settings.Release} needs a restart. Waiting for the leader's permit.");
        }

        while (_subscription.Received!.Version == settings.Version && _program.Failure is null)
        {
            // A program that does not serve yet loses nothing, and the new settings may repair it.
            var mayRestart = _permit.IsGranted || !_program.IsReady;
            var left = _permit.TimeLeft;
            if (mayRestart || left <= TimeSpan.Zero)
            {
                if (!mayRestart)
                {
                    _context.Log.Warn("No leader paces the restart: no server answers, or one is older than 0.5.");
                }

                _permit.Withdraw();
                Report(RestartMode.Stopping);
                return true;
            }

            Report(RestartMode.Queued);
            await using var timer = _context.Time.CreateTimer(_ => Wake(), null, left, Timeout.InfiniteTimeSpan);
            await _news.Reader.ReadAsync(stop);
        }

        return false;
    }

    /// <summary>The rejection goes first, so that no rollout passes a step while the program starts again.</summary>
    private async Task FallBackAsync(string failure, CancellationToken stop)
    {
        Reject(_applied!, failure);
        (_applied, _former) = (_former, null);
        Save();
        _permit?.Withdraw();
        Report(_permit is null ? RestartMode.Manual : RestartMode.Stopping);
        await _program.FallBackAsync(stop);
    }

    /// <summary>The same settings may come with another release, or with the end of their rollout.</summary>
    private void Renew(SettingsSnapshot newest)
    {
        _verdict.Settings = newest;
        if (_verdict.Rejection is null)
        {
            _applied = newest;
            _program.IsCanary &= newest.IsStaged;
        }
    }

    private void Reject(SettingsSnapshot settings, string reason)
    {
        _context.Log.Warn($"Release {settings.Release} is rejected. {reason}");
        _verdict = (settings, reason);
    }

    private void Save()
    {
        if (_applied != _saved)
        {
            _cache.Save((_saved = _applied)!);
        }
    }

    private void ReportServing() =>
        Report(_program.IsReady || _permit is null ? RestartMode.Manual : RestartMode.Stopping);

    private void Report(RestartMode mode) =>
        _subscription.ReportProgram(_verdict.Settings, _verdict.Rejection, mode, _program.IsWatched);

    private void Wake() => _news.Writer.TryWrite(true);
}

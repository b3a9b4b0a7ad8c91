using Concord.Client;
using Concord.Client.Subscriptions;
using ProgramRestarts = Concord.Protocol.V1.ProgramRestarts;
using RestartMode = Concord.Protocol.V1.WatchConfigRequest.Types.RestartMode;
using Variables = System.Collections.Generic.SortedDictionary<string, string>;

namespace Concord.Cli.Sidecar;

/// <summary>
/// Restarts a program with each change of its variables, when the leader permits it. If the program then fails, it gets
/// its former settings back.
/// </summary>
internal sealed class ProgramRestarter : IAsyncDisposable
{
    private readonly SidecarContext _context;
    private readonly Supervisor _program;
    private readonly RestartPermit _permit;
    private readonly SettingsDelivery _delivery;

    /// <summary>Those of the running process. Null if there is none.</summary>
    private Variables? _variables;

    /// <summary>What the program returns to if it fails while it is watched. It is never a staged release.</summary>
    private Fallback? _former;

    public ProgramRestarter(SidecarContext context, Supervisor program)
    {
        (_context, _program, _permit) = (context, program, new(context.Time));
        _delivery = new(context, DeliverAsync, new() { ProgramRestarts = ProgramRestarts.Paced });
        Subscription.Feed.RestartAnswered += mayRestart =>
        {
            _permit.Hear(mayRestart);
            _delivery.Wake();
        };
        program.Changed += _delivery.Wake;
    }

    private ConfigSubscription Subscription => _delivery.Subscription;

    /// <summary>Ends only with an exception.</summary>
    /// <exception cref="ConcordException">The server refuses, or none answers and nothing is saved.</exception>
    /// <exception cref="CommandException">The program has failed, and there are no other settings to try.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        ReportDown();
        await _delivery.StartAsync(stop);
        _delivery.LogConnection();
        ReportServing();
        while (_variables is not null || Subscription.Pending is not null)
        {
            _program.IsCanary &= Subscription.Current!.IsStaged;
            if (_program.TakeFailure() is { } failure)
            {
                await FallBackAsync(failure, stop);
            }
            else if (!_delivery.IsBehind)
            {
                _permit.Withdraw();
                ReportServing();
                await _delivery.WaitAsync(stop);
            }
            else if (await _delivery.CatchUpAsync(stop))
            {
                ReportServing();
            }
        }

        throw new CommandException(ExitCode.Failure, Subscription.State.RejectedReason ?? "The program has failed.");
    }

    public ValueTask DisposeAsync() => _delivery.DisposeAsync();

    private async Task<bool> DeliverAsync(SettingsSnapshot settings, CancellationToken stop)
    {
        var variables = _context.Variables.Of(settings.Settings);
        if (_variables is null)
        {
            await _program.StartAsync(variables, Watch.None, stop);
            (_variables, _former) = (variables, null);
            return true;
        }

        // Without a new release, only the value of a reference can have changed.
        var running = new Fallback(Subscription.Current!, _variables);
        var isRelease = settings.Version != running.Settings.Version;

        // A rollout may be aborted at any time, so its settings are no fallback.
        var former =
            running.Settings.IsStaged ? _former
            : isRelease ? running
            : null;
        if (_variables.SequenceEqual(variables))
        {
            // The process was not started for this release, so its failure could not count against it.
            if (isRelease && !_program.TryEndWatch())
            {
                return false;
            }

            _former = isRelease ? former : _former;
            return true;
        }

        var received = isRelease ? settings.Version : Subscription.Received!.Version;
        if (
            former is not null
            && (former.Variables.SequenceEqual(variables) || !await _context.MayReturnToAsync(former.Settings, stop))
        )
        {
            former = null;
        }

        if (!await WaitForPermitAsync(settings.Release, received, stop))
        {
            return false;
        }

        _context.Log.Note($"Restarting {_program.Name} with release {settings.Release}.");
        try
        {
            var watch =
                former is null ? Watch.None
                : settings.IsStaged ? Watch.Rollout
                : Watch.Time;
            await _program.StartAsync(variables, watch, stop);
            (_variables, _former) = (variables, former);
            return true;
        }
        catch (CommandException error)
        {
            await RestoreAsync((isRelease ? former : running)?.Variables, stop);
            if (isRelease && former is not null && former != running)
            {
                Subscription.FallBack(running.Settings, former.Settings, error.Message);
            }

            throw;
        }
    }

    /// <returns>False if other settings have come, or the program has failed. It then stays queued.</returns>
    private async Task<bool> WaitForPermitAsync(long release, string received, CancellationToken stop)
    {
        if (_permit.Ask())
        {
            _context.Log.Note($"Release {release} needs a restart. Waiting for the leader's permit.");
        }

        while (Subscription.Received!.Version == received && !_program.HasFailed)
        {
            // A program that does not serve yet loses nothing, and the new settings may repair it.
            var mayRestart = _permit.IsGranted || !_program.IsReady;
            var left = _permit.TimeLeft;
            if (mayRestart || left <= TimeSpan.Zero)
            {
                if (!mayRestart)
                {
                    _context.Log.Warn("No leader paces the restart: no server answers.");
                }

                ReportDown();
                return true;
            }

            Subscription.Feed.SetRestart(RestartMode.Queued, _program.IsWatched);
            await using var timer = _context.Time.CreateTimer(
                _ => _delivery.Wake(),
                null,
                left,
                Timeout.InfiniteTimeSpan
            );
            await _delivery.WaitAsync(stop);
        }

        return false;
    }

    /// <summary>The rejection goes first, so that no rollout passes a step while the program starts again.</summary>
    private async Task FallBackAsync(string failure, CancellationToken stop)
    {
        var (failed, former) = (Subscription.Current!, _former!);
        _context.Log.Warn($"Release {failed.Release} is rejected. {failure}");
        ReportDown();
        Subscription.FallBack(failed, former.Settings, failure);

        // A release that has come since the restart may be a revert.
        var mayReturn = Subscription.Pending is null || await _context.MayReturnToAsync(former.Settings, stop);
        await RestoreAsync(mayReturn ? former.Variables : null, stop);
    }

    /// <param name="variables">Null leaves the program down.</param>
    private async Task RestoreAsync(Variables? variables, CancellationToken stop)
    {
        _variables = null;
        try
        {
            await (variables is null ? Task.CompletedTask : _program.StartAsync(variables, Watch.None, stop));
            _variables = variables;
        }
        catch (CommandException error)
        {
            _context.Log.Warn($"The former settings fail too. {error.Message}");
        }
    }

    /// <summary>It counts as watched, because the last verdict is about a process that is gone.</summary>
    private void ReportDown()
    {
        _permit.Withdraw();
        Subscription.Feed.SetRestart(RestartMode.Stopping, isWatched: true);
    }

    private void ReportServing() =>
        Subscription.Feed.SetRestart(
            _variables is not null && _program.IsReady ? RestartMode.Manual : RestartMode.Stopping,
            _program.IsWatched
        );

    private sealed record Fallback(SettingsSnapshot Settings, Variables Variables);
}

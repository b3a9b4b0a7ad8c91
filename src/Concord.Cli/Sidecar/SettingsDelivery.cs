using System.Threading.Channels;
using Concord.Client;
using Concord.Client.Subscriptions;

namespace Concord.Cli.Sidecar;

/// <summary>Gives settings, with their references resolved, to a program or a file.</summary>
/// <returns>False if something has come in between, so that they were not tried.</returns>
/// <exception cref="CommandException">It rejects the settings.</exception>
internal delegate Task<bool> Deliver(SettingsSnapshot settings, CancellationToken stop);

/// <summary>
/// Delivers the pending settings of a subscription, and gives it the verdict. One loop of the command calls all steps.
/// The stream only wakes that loop, so it can bring newer settings at any time.
/// </summary>
internal sealed class SettingsDelivery : IAsyncDisposable
{
    private readonly Channel<bool> _news = Channel.CreateBounded<bool>(1);
    private readonly SidecarContext _context;
    private readonly Deliver _deliver;
    private readonly ITimer _refreshTimer;
    private volatile bool _isRefreshDue;
    private bool _isDelivered;

    /// <summary>A reference has a value that was not delivered yet.</summary>
    private bool _hasNewSecret;

    /// <summary>Counts the changes of what goes into a delivery beside the settings.</summary>
    private int _input;
    private int _deliveredInput;

    public SettingsDelivery(SidecarContext context, Deliver deliver, ConfigSubscriptionOptions? options = null)
    {
        (_context, _deliver) = (context, deliver);
        Subscription = context.Call.Client.Subscribe(
            context.View,
            (options ?? new()) with
            {
                Cache = context.Cache,
                JudgesLater = true,
            }
        );
        Subscription.Feed.Arrived += _ => Wake();
        _refreshTimer = context.Time.CreateTimer(
            _ =>
            {
                _isRefreshDue = true;
                Wake();
            },
            null,
            ExternalSecrets.RefreshInterval,
            ExternalSecrets.RefreshInterval
        );
    }

    /// <summary>Raised if the settings in use have failed with new input.</summary>
    public event Action? InputFailed;

    public ConfigSubscription Subscription { get; }

    /// <summary>True if <see cref="CatchUpAsync"/> has work.</summary>
    public bool IsBehind =>
        Subscription.Pending is not null || _isRefreshDue || Volatile.Read(ref _input) != _deliveredInput;

    /// <summary>Waits for the first settings, from a server or from the last known good file.</summary>
    /// <exception cref="ConcordException">The server refuses, or none answers and nothing is saved.</exception>
    public async Task<SettingsSnapshot> ReceiveAsync(CancellationToken stop)
    {
        await Subscription.FirstAttempt.WaitAsync(stop);
        if (Subscription.State.Refusal is { } refusal)
        {
            throw refusal;
        }

        if (Subscription.Received is null)
        {
            // A call fails with the exact reason, such as a wrong password. A stream only tries again.
            await _context.Call.Client.Configs.GetEffectiveAsync(_context.View, cancellationToken: stop);
            await Subscription.WaitForServerAsync(stop);
        }

        var newest = Subscription.Received!;
        if (Subscription.State is { Connected: false } state)
        {
            _context.Log.Warn($"Using the last known good release {newest.Release}. {state.LastError}");
        }

        return newest;
    }

    /// <summary>Delivers the newest settings. If they are rejected, it delivers the saved ones.</summary>
    /// <exception cref="ConcordException">As above, or the delivery needs a server and none answers.</exception>
    /// <exception cref="CommandException">All settings were rejected.</exception>
    public async Task StartAsync(CancellationToken stop)
    {
        var newest = await ReceiveAsync(stop);
        await DecideAsync(newest, stop);
        var fault = Subscription.State.RejectedReason;
        if (
            !_isDelivered
            && Subscription.Current is { } saved
            && saved.Version != newest.Version
            && await _context.MayReturnToAsync(saved, stop)
        )
        {
            _context.Log.Warn($"Using the last known good release {saved.Release}.");
            fault = (await TryDeliverAsync(saved, stop)).Fault;
        }

        if (!_isDelivered)
        {
            throw new CommandException(ExitCode.Failure, fault!) { Code = "rejected" };
        }
    }

    /// <summary>Takes one step while <see cref="IsBehind"/>.</summary>
    /// <returns>False if something has come in between.</returns>
    /// <exception cref="ConcordException">The delivery needs a server, and none answers. Repeat the step.</exception>
    public async Task<bool> CatchUpAsync(CancellationToken stop)
    {
        if (Subscription.Pending is { } pending)
        {
            return await DecideAsync(pending, stop);
        }

        if (_isRefreshDue)
        {
            _isRefreshDue = false;
            if (await _context.Secrets.RefreshAsync(Subscription.Received))
            {
                _hasNewSecret = true;
                Interlocked.Increment(ref _input);
            }
        }

        // Input that comes during the delivery needs another one.
        var input = Volatile.Read(ref _input);
        var isDone = input == _deliveredInput || await DeliverAgainAsync(stop);
        _deliveredInput = isDone ? input : _deliveredInput;
        return isDone;
    }

    /// <summary>Resolves the references of the settings, and passes them on. It keeps and reports nothing.</summary>
    /// <returns>The fault is one line, without secrets.</returns>
    public async Task<(bool IsTried, string? Fault)> TryAsync(
        Deliver deliver,
        SettingsSnapshot settings,
        CancellationToken stop
    )
    {
        var resolved = settings;
        try
        {
            return (await deliver(resolved = _context.Secrets.Resolve(settings), stop), null);
        }
        catch (Exception error) when (error is CommandException or ConcordException { IsTransient: false })
        {
            var reason = $"{error.Message} {(error as CommandException)?.Remedy}".TrimEnd();
            return (true, resolved.Redact(_context.Secrets.Redact(reason)).ReplaceLineEndings(" "));
        }
    }

    /// <summary>Asks for another delivery of the same settings, because something else goes into it.</summary>
    public void NoteNewInput()
    {
        Interlocked.Increment(ref _input);
        Wake();
    }

    public void Wake() => _news.Writer.TryWrite(true);

    /// <summary>Waits until something may have changed.</summary>
    public async Task WaitAsync(CancellationToken stop) => await _news.Reader.ReadAsync(stop);

    public void LogConnection()
    {
        var isConnected = Subscription.State.Connected;
        Subscription.StateChanged += state =>
        {
            if (Interlocked.Exchange(ref isConnected, state.Connected) != state.Connected)
            {
                _context.Log.Note(
                    state.Connected ? "Connected." : $"Disconnected; the settings stay. {state.LastError}"
                );
            }
        };
    }

    public async ValueTask DisposeAsync()
    {
        await _refreshTimer.DisposeAsync();
        await Subscription.DisposeAsync();
    }

    private async Task<bool> DeliverAgainAsync(CancellationToken stop)
    {
        // The new input may be what a rejected release has lacked.
        if (Subscription.State.RejectedReason is not null && !await DecideAsync(Subscription.Received!, stop))
        {
            return false;
        }

        var (isTried, fault) = _isDelivered ? await TryDeliverAsync(Subscription.Current!, stop) : (true, null);
        if (fault is not null)
        {
            _context.Log.Warn(fault);
            InputFailed?.Invoke();

            // With the former value of a reference, the settings must not count as applied. A retry delivers again.
            if (_hasNewSecret && Subscription.State.RejectedReason is null)
            {
                Subscription.Report(Subscription.Current!, $"A reference has a new value, which fails. {fault}");
            }
        }

        return isTried;
    }

    private async Task<bool> DecideAsync(SettingsSnapshot settings, CancellationToken stop)
    {
        var (isTried, fault) = await TryDeliverAsync(settings, stop);
        if (fault is not null)
        {
            _context.Log.Warn($"Release {settings.Release} is rejected. {fault}");
        }

        if (isTried)
        {
            Subscription.Report(settings, fault);
        }

        return isTried;
    }

    private async Task<(bool IsTried, string? Fault)> TryDeliverAsync(SettingsSnapshot settings, CancellationToken stop)
    {
        var outcome = await TryAsync(_deliver, settings, stop);
        if (outcome is (IsTried: true, Fault: null))
        {
            (_isDelivered, _hasNewSecret) = (true, false);
            _context.Secrets.KeepResolved();
        }

        return outcome;
    }
}

using Concord.Client.Subscriptions;
using Concord.Extensions.Following;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Concord.Extensions.Usage;

/// <summary>Reports the key usage of one follower, from the moment that its host has started. Thread-safe.</summary>
internal sealed class UsageReporter(
    ConfigFollower follower,
    ConfigSubscription subscription,
    TimeProvider time,
    ILogger log
) : IDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private IConfiguration? _configuration;
    private FollowedData? _first;
    private ITimer? _timer;

    /// <summary>The service reads its first settings now. A release during its start counts as a change.</summary>
    public void NoteLoaded() => _first ??= follower.Data;

    public void Start(IConfiguration configuration)
    {
        lock (_gate)
        {
            _configuration = configuration;
            _timer ??= time.CreateTimer(_ => EndPeriod(hasChanged: false), null, Period, Period);
        }

        EndPeriod(hasChanged: true);
    }

    /// <summary>What listeners read during a change is read again, however soon it comes.</summary>
    public void BeginChange()
    {
        if (_timer is not null)
        {
            follower.Keys.EndPeriod();
        }
    }

    public void EndChange() => EndPeriod(hasChanged: true);

    private void EndPeriod(bool hasChanged)
    {
        lock (_gate)
        {
            if (_configuration is null)
            {
                return;
            }

            follower.Keys.EndPeriod();
            if (!follower.Keys.TakeNews() && !hasChanged)
            {
                return;
            }

            try
            {
                subscription.ReportUsage(
                    UsageSummary.Of(follower.Keys, follower.Settings.Mapping, _first!, follower.Data, _configuration)
                );
            }
            catch (Exception error)
            {
                // Another source of the service has failed. On a timer, that would end the process.
                ExtensionsLog.UsageNotReported(log, error, follower.Settings.View);
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _configuration = null;
            _timer?.Dispose();
        }
    }
}

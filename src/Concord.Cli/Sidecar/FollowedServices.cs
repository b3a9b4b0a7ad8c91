using System.Collections.Concurrent;
using System.Threading.Channels;
using Concord.Client.Registry;

namespace Concord.Cli.Sidecar;

/// <summary>The healthy instances of the services that a template uses.</summary>
internal sealed class FollowedServices(SidecarContext context, string[] names)
{
    /// <summary>A deployment changes many instances at once. They share one reload.</summary>
    private static readonly TimeSpan ReloadIntervalMin = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, IReadOnlyList<ServiceInstance>> _instances = [];

    /// <summary>The pause before the next delivery.</summary>
    private readonly Channel<TimeSpan> _changes = Channel.CreateBounded<TimeSpan>(1);

    public async Task<IReadOnlyDictionary<string, IReadOnlyList<ServiceInstance>>> GetAsync(CancellationToken stop)
    {
        foreach (var name in names.Except(_instances.Keys))
        {
            var found = await context.Call.Client.Registry.ListInstancesAsync(FilterOf(name), stop);
            _instances.TryAdd(name, found.Instances);
        }

        return _instances;
    }

    /// <summary>Runs until it is stopped, or until the servers refuse a service.</summary>
    /// <param name="work">Runs for the same time.</param>
    public async Task FollowAsync(Action changed, Func<CancellationToken, Task> work, CancellationToken stop)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task[] tasks =
        [
            work(ending.Token),
            NotifyAsync(changed, ending.Token),
            .. names.Select(name => WatchAsync(name, ending.Token)),
        ];
        await Task.WhenAny(tasks);
        await ending.CancelAsync();
        await Task.WhenAll(tasks);
    }

    /// <summary>After a failure, the file may name instances that are gone, and no further change need come.</summary>
    public void RetryLater() => _changes.Writer.TryWrite(RetryPause);

    private async Task NotifyAsync(Action changed, CancellationToken stop)
    {
        await foreach (var pause in _changes.Reader.ReadAllAsync(stop))
        {
            await Task.Delay(pause, context.Time, stop);
            changed();
            await Task.Delay(ReloadIntervalMin, context.Time, stop);
        }
    }

    private async Task WatchAsync(string name, CancellationToken stop)
    {
        await foreach (var next in context.Call.Client.Registry.WatchAsync(FilterOf(name), stop))
        {
            if (((next as ServiceWatchEvent.Full)?.View ?? (next as ServiceWatchEvent.Changed)?.View) is { } view)
            {
                _instances[name] = view.Instances;
                _changes.Writer.TryWrite(TimeSpan.Zero);
            }
        }
    }

    private InstanceFilter FilterOf(string name) =>
        new()
        {
            Service = name,
            Environment = context.View.Environment,
            Healthy = true,
        };
}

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
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(1);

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
    public async Task FollowAsync(Func<CancellationToken, Task<bool>> changed, CancellationToken stop)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task[] tasks = [NotifyAsync(changed, ending.Token), .. names.Select(name => WatchAsync(name, ending.Token))];
        await Task.WhenAny(tasks);
        await ending.CancelAsync();
        await Task.WhenAll(tasks);
    }

    private async Task NotifyAsync(Func<CancellationToken, Task<bool>> changed, CancellationToken stop)
    {
        while (await _changes.Reader.ReadAsync(stop))
        {
            if (!await changed(stop))
            {
                // The file may name instances that are gone, and no further change need come.
                _changes.Writer.TryWrite(true);
                await Task.Delay(RetryPause, context.Time, stop);
            }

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
                _changes.Writer.TryWrite(true);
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

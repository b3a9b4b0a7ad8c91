using Concord.Client;
using Concord.Client.Registry;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Development;

/// <summary>
/// Finds services for a developer's program: the developer's own instances of a service while one of them is healthy,
/// and otherwise those of the environment. Thread-safe.
/// </summary>
internal sealed class DevServices(Invocation call, string environment, LocalInstances local) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<V1.InstanceFilter, Shared> _shared = [];
    private readonly CancellationTokenSource _ending = new();

    public LocalInstances Local => local;

    /// <summary>Waits until the list differs from the known one. Its <c>View</c> identifies it.</summary>
    /// <param name="wait">After this time it returns the same list.</param>
    /// <exception cref="ConcordException">The servers refuse the filter, or none has answered yet.</exception>
    public async Task<V1.ListServiceInstancesResponse> FindAsync(
        V1.InstanceFilter filter,
        ulong known,
        TimeSpan wait,
        CancellationToken stop
    )
    {
        var (time, since) = (call.Host.Time, call.Host.Time.GetTimestamp());
        while (true)
        {
            var list = await ListAsync(new(filter) { Environment = environment }, stop);
            list.View = (uint)list.GetHashCode() + 1UL;
            if (list.View != known || time.GetElapsedTime(since) >= wait)
            {
                list.Revision = time.GetUtcNow().ToUnixTimeMilliseconds();
                return list;
            }

            await Task.Delay(2 * DevSettings.LookInterval, time, stop);
        }
    }

    public async Task<IEnumerable<string>> NamesAsync(CancellationToken stop)
    {
        var shared = await new V1.Registry.RegistryClient(call.Client.Invoker).ListServicesAsync(
            new() { Environment = environment },
            cancellationToken: stop
        );
        return shared
            .Services.Select(static one => one.Name)
            .Union(local.List().Select(static one => one.Service))
            .Order(StringComparer.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await Task.WhenAll(_shared.Values.Select(static one => one.Following));
        _ending.Dispose();
    }

    private static bool Selects(V1.InstanceFilter filter, V1.ServiceInstance one) =>
        (filter.Service.Length == 0 || filter.Service == one.Service)
        && one.Service.StartsWith(filter.Prefix, StringComparison.Ordinal)
        && filter.Tags.All(one.Tags.Contains)
        && (filter.Zone.Length == 0 || filter.Zone == one.Zone)
        && (filter.Version.Length == 0 || filter.Version == one.Version)
        && (filter.States.Count == 0 || filter.States.Contains(one.State))
        && one.State is V1.InstanceState.Passing or V1.InstanceState.Warning;

    private async Task<V1.ListServiceInstancesResponse> ListAsync(V1.InstanceFilter filter, CancellationToken stop)
    {
        var own = local
            .List()
            .Where(one => Selects(filter, one))
            .DistinctBy(static one => (one.Service, one.Id))
            .OrderBy(static one => one.Id, StringComparer.Ordinal)
            .ToLookup(static one => one.Service);
        var shared = own.Contains(filter.Service) ? new() : await SharedOf(filter).Newest.WaitAsync(stop);
        return new()
        {
            Instances =
            {
                shared.Instances.Where(one => !own.Contains(one.Service)),
                own.SelectMany(static all => all),
            },
            Services =
            {
                shared.Services.Where(one => !own.Contains(one.Name)),
                own.Select(static all => new V1.ServiceSummary
                {
                    Name = all.Key,
                    Total = all.Count(),
                    Healthy = all.Count(),
                }),
            },
        };
    }

    /// <summary>A watch that has failed begins again, because the person may have got the right meanwhile.</summary>
    private Shared SharedOf(V1.InstanceFilter filter)
    {
        lock (_gate)
        {
            return _shared.TryGetValue(filter, out var shared) && !shared.Following.IsCompleted
                ? shared
                : _shared[filter] = new(call.Client.Registry, filter, _ending.Token);
        }
    }

    /// <summary>The environment's instances for one filter. During an outage, they stay as they were.</summary>
    private sealed class Shared
    {
        private readonly TaskCompletionSource<V1.ListServiceInstancesResponse> _first = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        private volatile V1.ListServiceInstancesResponse? _newest;

        public Shared(RegistryClient registry, V1.InstanceFilter filter, CancellationToken stop) =>
            Following = FollowAsync(registry, filter, stop);

        public Task Following { get; }

        public Task<V1.ListServiceInstancesResponse> Newest =>
            _newest is { } newest ? Task.FromResult(newest) : _first.Task;

        private async Task FollowAsync(RegistryClient registry, V1.InstanceFilter filter, CancellationToken stop)
        {
            var wanted = new InstanceFilter
            {
                Service = filter.Service,
                Prefix = filter.Prefix,
                Environment = filter.Environment,
                Tags = [.. filter.Tags],
                Zone = filter.Zone,
                Version = filter.Version,
                States = [.. filter.States.Select(static one => (InstanceState)one)],
                Healthy = filter.Healthy,
            };
            try
            {
                await foreach (var next in registry.WatchAsync(wanted, stop))
                {
                    if (
                        ((next as ServiceWatchEvent.Full)?.View ?? (next as ServiceWatchEvent.Changed)?.View) is
                        { } view
                    )
                    {
                        _first.TrySetResult(_newest = RegistryMapping.ToMessage(view));
                    }
                    else if (_newest is null && next is ServiceWatchEvent.Interrupted { HaveAllFailed: true } outage)
                    {
                        throw outage.Reason;
                    }
                }
            }
            catch (ConcordException failure)
            {
                _first.TrySetException(failure);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                _first.TrySetCanceled(stop);
            }
        }
    }
}

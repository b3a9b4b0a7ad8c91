using Concord.Protocol.V1;

namespace Concord.Agent.Cache;

/// <summary>A view of instances, built from the messages of a watch. Not thread-safe.</summary>
internal sealed class InstanceTable
{
    /// <summary>An instance has this many objects even without endpoints, tags and metadata.</summary>
    private const int InstanceParts = 8;

    private readonly SortedDictionary<(string Service, string Id), ServiceInstance> _instances = new(
        Comparer<(string Service, string Id)>.Create(
            static (one, other) =>
                string.CompareOrdinal(one.Service, other.Service) is not 0 and var byService
                    ? byService
                    : string.CompareOrdinal(one.Id, other.Id)
        )
    );

    private readonly SortedDictionary<string, ServiceSummary> _services = new(StringComparer.Ordinal);

    public int Count => _instances.Count;

    /// <summary>An estimate of the memory of the instances and services.</summary>
    public long Bytes { get; private set; }

    public long Revision { get; private set; }

    /// <summary>
    /// The servers' fingerprint of the view, for a process that continues at a server when the agent is gone.
    /// </summary>
    public ulong View { get; private set; }

    public void Set(ListServiceInstancesResponse full)
    {
        _instances.Clear();
        _services.Clear();
        Bytes = 0;
        foreach (var one in full.Instances)
        {
            Put(one);
        }

        foreach (var one in full.Services)
        {
            Put(one);
        }

        (Revision, View) = (full.Revision, full.View);
    }

    public void Apply(WatchServicesResponse.Types.Delta delta)
    {
        foreach (var one in delta.Removed)
        {
            Remove(one.Service, one.Id);
        }

        foreach (var one in delta.Set)
        {
            Put(one);
        }

        foreach (var one in delta.Services)
        {
            if (one.Total == 0)
            {
                Remove(one.Name);
            }
            else
            {
                Put(one);
            }
        }

        (Revision, View) = (delta.Revision, delta.View);
    }

    public ListServiceInstancesResponse Full() =>
        new()
        {
            Instances = { _instances.Values },
            Services = { _services.Values },
            Revision = Revision,
            View = View,
        };

    /// <summary>An estimate of the memory of a change.</summary>
    public static long BytesOf(WatchServicesResponse.Types.Delta delta) =>
        delta.Set.Sum(BytesOf) + delta.Services.Sum(BytesOf) + delta.Removed.Sum(static one => ParsedSize.Of(one, 1));

    /// <summary>A service has the tags of all its instances, also of those that the filter does not select.</summary>
    private static long BytesOf(ServiceSummary service) => ParsedSize.Of(service, 2 + service.Tags.Count);

    private static long BytesOf(ServiceInstance instance) =>
        ParsedSize.Of(
            instance,
            InstanceParts + instance.Endpoints.Count + instance.Tags.Count + instance.Metadata.Count
        );

    private void Put(ServiceInstance instance)
    {
        Remove(instance.Service, instance.Id);
        _instances[(instance.Service, instance.Id)] = instance;
        Bytes += BytesOf(instance);
    }

    private void Put(ServiceSummary service)
    {
        Remove(service.Name);
        _services[service.Name] = service;
        Bytes += BytesOf(service);
    }

    private void Remove(string service)
    {
        if (_services.Remove(service, out var old))
        {
            Bytes -= BytesOf(old);
        }
    }

    private void Remove(string service, string id)
    {
        if (_instances.Remove((service, id), out var old))
        {
            Bytes -= BytesOf(old);
        }
    }
}

using System.Runtime.CompilerServices;
using Concord.Client.Connection;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Registry;

/// <summary>Registers instances of services, finds them and follows them.</summary>
/// <remarks>
/// Every call throws <see cref="ConcordServerException"/> if the server refuses it, with a code, a field and a remedy,
/// and <see cref="ConcordUnavailableException"/> if no endpoint answers.
/// </remarks>
public sealed class RegistryClient
{
    /// <summary>Lists of services are read in pages, because a whole list may be larger than a message.</summary>
    private const int PageSize = 1_000;

    private readonly FailoverInvoker _invoker;
    private readonly ConcordClientOptions _options;
    private readonly V1.Registry.RegistryClient _registry;

    internal RegistryClient(FailoverInvoker invoker, ConcordClientOptions options)
    {
        _invoker = invoker;
        _options = options;
        _registry = new V1.Registry.RegistryClient(invoker);
    }

    /// <summary>
    /// Registers an instance until the result is stopped or disposed. Returns when a server has accepted it.
    /// </summary>
    public async Task<ServiceRegistration> RegisterAsync(
        InstanceRegistration instance,
        ServiceRegistrationOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(instance);
        var registration = new ServiceRegistration(this, _invoker, _options, instance, options ?? new());
        try
        {
            await registration.Registered.WaitAsync(cancellationToken).ConfigureAwait(false);
            return registration;
        }
        catch
        {
            await registration.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Registers an instance that stays until it is deregistered. If it has a health check, the servers run it.
    /// </summary>
    /// <returns>The generation of the instance.</returns>
    public async Task<long> RegisterPersistentAsync(
        InstanceRegistration instance,
        ServiceCheck? check = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(instance);
        var message = RegistryMapping.ToMessage(instance);
        message.Persistent = true;
        message.Check = RegistryMapping.ToMessage(check);
        var answer = await _registry
            .RegisterInstanceAsync(new() { Instance = message }, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return answer.Generation;
    }

    /// <summary>Registers an ephemeral instance. The caller must renew it with <see cref="RenewAsync"/>.</summary>
    /// <returns>The generation of the instance.</returns>
    public async Task<long> RegisterEphemeralAsync(
        InstanceRegistration instance,
        TimeSpan timeToLive,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(instance);
        var request = new V1.RegisterInstanceRequest
        {
            Instance = RegistryMapping.ToMessage(instance),
            TtlSeconds = RegistryMapping.Seconds(timeToLive),
        };
        var answer = await _registry
            .RegisterInstanceAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return answer.Generation;
    }

    /// <summary>Renews an instance. Returns the time within which the next renewal must follow.</summary>
    public async Task<TimeSpan> RenewAsync(
        string service,
        string id,
        long generation,
        CancellationToken cancellationToken = default
    )
    {
        var answer = await _registry
            .RenewAsync(
                new()
                {
                    Service = service,
                    Id = id,
                    Generation = generation,
                },
                cancellationToken: cancellationToken
            )
            .ResponseAsync.ConfigureAwait(false);
        return TimeSpan.FromSeconds(answer.TtlSeconds);
    }

    /// <summary>Reports the state on behalf of an instance, for example from a health check.</summary>
    /// <param name="generation">The registration that is meant; 0: the present one.</param>
    public async Task SetStateAsync(
        string service,
        string id,
        InstanceState state,
        string reason = "",
        long generation = 0,
        CancellationToken cancellationToken = default
    ) =>
        await _registry
            .SetStateAsync(
                new()
                {
                    Service = service,
                    Id = id,
                    State = (V1.InstanceState)state,
                    Reason = reason,
                    Generation = generation,
                },
                cancellationToken: cancellationToken
            )
            .ResponseAsync.ConfigureAwait(false);

    /// <summary>Drains an instance as an operator, or undoes that. It then gets its last known state.</summary>
    internal async Task<DrainOutcome> SetDrainAsync(
        string service,
        string id,
        bool enabled,
        string reason = "",
        string author = "",
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.SetDrainRequest
        {
            Author = author,
            Service = service,
            Id = id,
            Enabled = enabled,
            Reason = reason,
        };
        var answer = await _registry
            .SetDrainAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return new(answer.Changed, (InstanceState)answer.State, answer.Warning.Length > 0 ? answer.Warning : null);
    }

    /// <summary>Removes an instance. False if it does not exist.</summary>
    /// <param name="generation">The registration that is meant; 0: the present one.</param>
    public async Task<bool> DeregisterAsync(
        string service,
        string id,
        long generation = 0,
        CancellationToken cancellationToken = default
    )
    {
        var answer = await _registry
            .DeregisterAsync(
                new()
                {
                    Service = service,
                    Id = id,
                    Generation = generation,
                },
                cancellationToken: cancellationToken
            )
            .ResponseAsync.ConfigureAwait(false);
        return answer.Removed;
    }

    /// <summary>Takes an instance out of service, or back into service. False if nothing changed.</summary>
    internal async Task<bool> SetMaintenanceAsync(
        string service,
        string id,
        bool enabled,
        string reason = "",
        string author = "",
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.SetMaintenanceRequest
        {
            Instance = new() { Service = service, Id = id },
            Enabled = enabled,
            Reason = reason,
            Author = author,
        };
        return (
            await _registry
                .SetMaintenanceAsync(request, cancellationToken: cancellationToken)
                .ResponseAsync.ConfigureAwait(false)
        ).Changed;
    }

    /// <summary>Takes all instances in a zone out of service, or back into service. False if nothing changed.</summary>
    internal async Task<bool> SetZoneMaintenanceAsync(
        string zone,
        bool enabled,
        string reason = "",
        string author = "",
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.SetMaintenanceRequest
        {
            Zone = zone,
            Enabled = enabled,
            Reason = reason,
            Author = author,
        };
        return (
            await _registry
                .SetMaintenanceAsync(request, cancellationToken: cancellationToken)
                .ResponseAsync.ConfigureAwait(false)
        ).Changed;
    }

    /// <summary>
    /// Sets the panic threshold of a service. If less than this percentage of its instances is healthy, callers that
    /// ask for healthy instances get all of them.
    /// </summary>
    internal async Task SetPanicPercentAsync(
        string service,
        int percent,
        CancellationToken cancellationToken = default
    ) =>
        await _registry
            .ConfigureServiceAsync(
                new() { Service = service, PanicPercent = percent },
                cancellationToken: cancellationToken
            )
            .ResponseAsync.ConfigureAwait(false);

    /// <summary>
    /// All services whose names begin with a prefix. With a tag, only those that have an instance with this tag.
    /// </summary>
    public async Task<IReadOnlyList<ServiceSummary>> ListServicesAsync(
        string prefix = "",
        string tag = "",
        CancellationToken cancellationToken = default
    )
    {
        var services = new List<ServiceSummary>();
        var request = new V1.ListServicesRequest
        {
            Prefix = prefix,
            Tag = tag,
            Limit = PageSize,
        };
        do
        {
            var answer = await _registry
                .ListServicesAsync(request, cancellationToken: cancellationToken)
                .ResponseAsync.ConfigureAwait(false);
            services.AddRange(answer.Services.Select(RegistryMapping.ToRecord));
            request.After = answer.Next;
        } while (request.After.Length > 0);
        return services;
    }

    public async Task<ServiceView> ListInstancesAsync(
        InstanceFilter filter,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(filter);
        var answer = await _registry
            .ListServiceInstancesAsync(
                new() { Filter = RegistryMapping.ToMessage(filter) },
                cancellationToken: cancellationToken
            )
            .ResponseAsync.ConfigureAwait(false);
        return RegistryMapping.ToRecord(answer);
    }

    /// <summary>
    /// Follows instances: the whole view comes first, then the changes. After a lost connection, it continues from its
    /// last state. It throws a <see cref="ConcordServerException"/> only if the server refuses the filter, or if the
    /// user has no permission.
    /// </summary>
    public async IAsyncEnumerable<ServiceWatchEvent> WatchAsync(
        InstanceFilter filter,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(filter);
        var follower = new InstancesFollower(_invoker, RegistryMapping.ToMessage(filter), []);
        await using (follower.ConfigureAwait(false))
        {
            ServiceView? view = null;
            while (true)
            {
                var (message, interrupted) = await follower.NextAsync(cancellationToken).ConfigureAwait(false);
                if (interrupted is not null)
                {
                    yield return interrupted;
                }
                else if (message?.Full is { } full)
                {
                    view = RegistryMapping.ToRecord(full);
                    yield return new ServiceWatchEvent.Full(view);
                }
                else if (message?.Delta is { } delta && view is not null)
                {
                    var change = RegistryMapping.Apply(view, delta);
                    view = change.View;
                    if (change.Set.Count + change.Removed.Count + change.Services.Count > 0)
                    {
                        yield return change;
                    }
                }
            }
        }
    }
}

using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Settings;
using Concord.Store;

namespace Concord.Api.Compatible;

/// <summary>The registry with the rights of a request's caller.</summary>
internal sealed class AdapterRegistry(
    RegistryStore store,
    RegistryRoom room,
    CompatibleOptions options,
    TimeProvider time
)
{
    /// <summary>Begins the reason of a maintenance that ends with the registration, as in Consul and Eureka.</summary>
    private const string UntilDeregistered = "until it deregisters: ";

    public RegistryStore Store(RequestContext request) => store.For(request);

    public RegistryWriter Writer(RequestContext request) => new(Store(request), time) { Room = room };

    /// <summary>Selects instances in all states, so the panic threshold does not apply.</summary>
    /// <param name="service">Empty selects all services.</param>
    /// <param name="environment">Empty is the server's environment.</param>
    public InstanceQuery Query(string service, string environment) =>
        InstanceQuery.From(service, "", [], "", "", [], healthy: false, "").In(Environment(environment), "environment");

    public string Environment(string? named) => string.IsNullOrEmpty(named) ? options.Environment : named;

    public async Task RegisterAsync(RequestContext request, Registration registration, int ttlSeconds = 0)
    {
        // An older member would drop the source when it changes the instance's state.
        store.RequireNewFeatures("Registration through this API");
        await Writer(request).RegisterAsync(registration, 0, ttlSeconds, request.Cancellation);
    }

    public Task MaintainAsync(RequestContext request, RegistryInstance instance, bool enabled, string reason) =>
        Writer(request)
            .MaintainAsync(
                instance.Service,
                instance.Id,
                enabled,
                UntilDeregistered + reason,
                "",
                request.Cancellation
            );

    public async Task DeregisterAsync(RequestContext request, RegistryInstance instance)
    {
        await Writer(request)
            .DeregisterAsync(instance.Service, instance.Id, instance.Record.Generation, request.Cancellation);
        if (instance.Maintenance?.StartsWith(UntilDeregistered, StringComparison.Ordinal) == true)
        {
            // Whoever began the maintenance has agreed to this end, so the caller needs no right for it.
            await new RegistryWriter(store, time).MaintainAsync(
                instance.Service,
                instance.Id,
                enabled: false,
                "deregistered",
                "",
                CancellationToken.None
            );
        }
    }
}

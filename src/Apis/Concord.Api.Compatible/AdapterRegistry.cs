using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Registry.Records;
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
    public RegistryStore Store(RequestContext request) => store.For(request);

    public RegistryWriter Writer(RequestContext request) => new(Store(request), time) { Room = room };

    /// <summary>Selects instances in all states, so the panic threshold does not apply.</summary>
    /// <param name="service">Empty selects all services.</param>
    /// <param name="environment">Empty is the server's environment.</param>
    public InstanceQuery Query(string service, string environment) =>
        InstanceQuery.From(service, "", [], "", "", [], healthy: false, "").In(Environment(environment), "environment");

    public string Environment(string? named) => string.IsNullOrEmpty(named) ? options.Environment : named;

    public Task RegisterAsync(RequestContext request, Registration registration, int ttlSeconds = 0) =>
        Writer(request).RegisterAsync(registration, 0, ttlSeconds, request.Cancellation);

    /// <summary>Begins or ends a maintenance that ends with the instance.</summary>
    /// <param name="mayBeOwn">The right to register the instance is enough.</param>
    public Task MaintainAsync(
        RequestContext request,
        RegistryInstance instance,
        bool enabled,
        string reason,
        bool mayBeOwn = false
    ) =>
        Writer(request)
            .MaintainAsync(
                instance.Service,
                instance.Id,
                enabled,
                MaintenanceRecord.UntilRemoved + reason,
                "",
                request.Cancellation,
                mayBeOwn
            );

    public Task DeregisterAsync(RequestContext request, RegistryInstance instance) =>
        Writer(request)
            .DeregisterAsync(instance.Service, instance.Id, instance.Record.Generation, request.Cancellation);
}

using Concord.Documents.Model;
using Concord.Http;
using Concord.Registry.Model;

namespace Concord.Api.Compatible.Consul;

/// <summary>The calls of a service to the agent of its host. The caller's address stands for that host.</summary>
internal sealed class ConsulAgent(AdapterRegistry registry, ConsulIds ids)
{
    /// <summary>Half the limit of a reason, because a prefix may be added.</summary>
    private const int NoteCharacters = RegistryLimits.ReasonCharacters / 2;

    public async Task RegisterAsync(HttpContext http)
    {
        var definition = await http.ReadJsonAsync(ConsulJson.Default.ServiceDefinition);
        var environment = registry.Environment(new ConsulQuery(http).Environment);
        var next = definition.ToRegistration(http.CallerAddress(), environment);

        // Some clients register periodically. That must not take them out of service until their next check.
        var known = (await registry.Store(http.Context()).ReadAsync(http.RequestAborted)).Instance(
            next.Service,
            next.Id
        );
        if (
            next.State == InstanceState.Starting
            && known?.Record is { } record
            && record.Check == next.Check
            && record.State.IsHealthy()
        )
        {
            next = next with { State = record.State, Reason = record.Reason };
        }

        await registry.RegisterAsync(http.Context(), next);
    }

    public async Task DeregisterAsync(HttpContext http) =>
        await registry.DeregisterAsync(http.Context(), (await FindAsync(http)).Instance);

    public async Task MaintainAsync(HttpContext http)
    {
        var query = new ConsulQuery(http);
        var enable =
            query["enable"].Length > 0
                ? query.Flag("enable")
                : throw AdapterErrors.Invalid("Missing value for enable.", "enable", "Add ?enable=true or false.");
        var reason = OneLine(query["reason"], "set through Consul's API");
        await registry.MaintainAsync(http.Context(), (await FindAsync(http)).Instance, enable, reason);
    }

    public async Task UpdateCheckAsync(HttpContext http) =>
        await UpdateCheckAsync(http, await http.ReadJsonAsync(ConsulJson.Default.CheckUpdate));

    /// <summary>A heartbeat writes only if the status changes, and it does not end an operator's drain.</summary>
    public async Task UpdateCheckAsync(HttpContext http, CheckUpdate update)
    {
        var state = ConsulInstance.StateOf(update.Status);
        var instance = (await FindAsync(http)).Instance;
        var (service, id, record) = (instance.Service, instance.Id, instance.Record);
        if (!record.NeedsRenewal)
        {
            throw AdapterErrors.Invalid($"{service}/{id} does not have associated TTL.", "id", "Register a TTL check.");
        }

        var writer = registry.Writer(http.Context());
        if (record.State != InstanceState.Draining && (record.State != state || record.IsSilent))
        {
            // A renewal would end a critical state that has no reason.
            var reason = OneLine(update.Output, state == InstanceState.Critical ? "reported by the instance" : "");
            await writer.SetStateAsync(service, id, record.Generation, state, reason, http.RequestAborted);
        }

        await writer.RenewAsync(service, id, record.Generation, http.RequestAborted);
    }

    public async Task ServiceAsync(HttpContext http) =>
        await http.RespondAsync(ConsulJson.Of((await FindAsync(http)).Service), ConsulApi.Json);

    public Task ServicesAsync(HttpContext http) =>
        ListAsync<ServiceBody>(http, static one => [one.Service], static service => service.ID);

    public Task ChecksAsync(HttpContext http) => ListAsync(http, static one => one.Checks(), static one => one.CheckID);

    private static string OneLine(string? note, string otherwise) =>
        string.IsNullOrEmpty(note)
            ? otherwise
            : string.Concat(note.Take(NoteCharacters).Select(static c => char.IsControl(c) ? ' ' : c));

    private async Task ListAsync<T>(HttpContext http, Func<ConsulInstance, IEnumerable<T>> parts, Func<T, string> idOf)
    {
        ConsulQuery.RefuseFilters(http);
        var own = await ids.OnNodeAsync(registry.Store(http.Context()), http.CallerAddress());
        await http.RespondAsync(
            ConsulJson.Of(own.SelectMany(parts).DistinctBy(idOf).ToDictionary(idOf)),
            ConsulApi.Json
        );
    }

    private async Task<ConsulInstance> FindAsync(HttpContext http) =>
        await ids.FindAsync(registry.Store(http.Context()), http.CallerAddress(), http.PathPart("id"))
        ?? throw AdapterErrors.NotFound(
            $"Unknown service ID or check ID \"{ConfigNames.Shorten(http.PathPart("id"))}\" "
                + $"for the address {http.CallerAddress()}.",
            "Register it from this address. Behind a proxy, start the servers with --trusted-proxies."
        );
}

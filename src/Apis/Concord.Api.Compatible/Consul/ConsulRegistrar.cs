using Concord.Documents.Model;
using Concord.Http;
using Concord.Registry.Model;
using Concord.Registry.Views;

namespace Concord.Api.Compatible.Consul;

/// <summary>Writes registrations. Each one is made from the instance that it replaces.</summary>
internal sealed class ConsulRegistrar(AdapterRegistry registry, ConsulIds ids, ConsulNode node)
{
    public async Task RegisterAsync(HttpContext http)
    {
        var definition = await http.ReadJsonAsync(ConsulJson.Default.ServiceDefinition);
        var sent = definition.Read(http.CallerAddress(), node.EnvironmentOf(http));
        var (request, address, serviceId, next) = (http.Context(), sent.Node, sent.Service.ID, sent.ToRegistration());
        var replacesChecks = new ConsulQuery(http).Flag("replace-existing-checks");
        var caller = registry.Store(request);
        await RepeatAsync(async () =>
        {
            var state = await caller.ReadAsync(request.Cancellation);
            var replaced = (await ids.OnNodeAsync(caller, address, serviceId)).Where(IsReplaced).ToList();
            var known = replaced.Find(one => one.Instance.Service == next.Service);
            var id = known?.Instance.Id
                ?? new ForeignIdentity(
                    ConsulSource.Api,
                    next.Service,
                    next.Id,
                    next.Environment,
                    next.Environment
                ).IdIn(state);
            var basis = (known?.Instance ?? state.Instance(next.Service, id))?.Revision ?? 0;
            await registry.RegisterAsync(request, After(known, state) with { Id = id, BasedOn = basis });

            // The service that had the id may be that of another user behind the same address.
            foreach (var former in replaced.Where(one => one != known).Select(static one => one.Instance))
            {
                if (state.Rights.MayRegister(former.Service, former.Id, former.Environment))
                {
                    await registry.DeregisterAsync(request, former);
                }
            }
        });

        Registration After(ConsulInstance? known, RegistryState state)
        {
            if (known is null)
            {
                return next;
            }

            var former = ConsulRegistration.Of(known, state);
            var whole = replacesChecks ? sent : sent.WithSeparateChecksOf(former);
            return whole.WithStatesOf(former).ToRegistration();
        }

        // A process that changes the environment in its metadata has moved. It is not a second instance.
        bool IsReplaced(ConsulInstance one) =>
            one.Service.ID == serviceId
            && (
                one.Instance.Environment == next.Environment
                || (
                    (one.NamesEnvironment || definition.Meta?.ContainsKey(ServiceDefinition.EnvironmentKey) == true)
                    && one.Instance.Record.Endpoints.SequenceEqual(next.Endpoints)
                )
            );
    }

    public async Task RegisterCheckAsync(HttpContext http)
    {
        var definition = await http.ReadJsonAsync(ConsulJson.Default.CheckDefinition);
        var (serviceId, check) = definition.ToSeparateCheck();
        await RepeatAsync(async () =>
        {
            // Python's client takes 404 for an answer, and would go on without its check.
            var known =
                await node.FindAsync(http, serviceId, one => one.Service.ID == serviceId) is { } found
                && found.Service.ID == serviceId
                    ? found
                    : throw AdapterErrors.Invalid(
                        $"ServiceID \"{ConfigNames.Shorten(serviceId)}\" does not exist "
                            + $"for the address {http.CallerAddress()}.",
                        "ServiceID",
                        "Register the service first, from this address."
                    );
            await AmendAsync(http, known, former => former.With(check).WithStatesOf(former));
        });
    }

    /// <summary>As in Consul, an unknown check is no error: it may have ended with its service.</summary>
    public Task DeregisterCheckAsync(HttpContext http) =>
        RepeatAsync(async () =>
        {
            var id = http.PathPart("id");
            if (await node.FindAsync(http, id, one => one.HasCheck(id)) is { } known && known.HasCheck(id))
            {
                await AmendAsync(http, known, former => former.Without(id));
            }
        });

    private Task AmendAsync(HttpContext http, ConsulInstance known, Func<ConsulRegistration, ConsulRegistration> change)
    {
        var next = change(ConsulRegistration.Of(known, registry.Store(http.Context()).State())).ToRegistration();
        return registry.RegisterAsync(
            http.Context(),
            next with
            {
                Id = known.Instance.Id,
                BasedOn = known.Instance.Revision,
                Continues = true,
            }
        );
    }

    /// <summary>A check or another request may change the instance between the read and the write.</summary>
    private static async Task RepeatAsync(Func<Task> write)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await write();
                return;
            }
            catch (RegistryException e)
                when (e.Error.Code == RegistryErrorCode.Contention && attempt < RegistryLimits.WriteAttempts)
            {
                // The next attempt begins with the new state.
            }
        }
    }
}

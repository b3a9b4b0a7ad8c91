using System.Text.Json.Nodes;
using Concord.Registry;
using Concord.Registry.Checks;
using Concord.Registry.Model;
using Concord.Registry.Push;
using Concord.Store;

namespace Concord.Api.Compatible.Nacos;

/// <summary>Registers, finds and follows instances.</summary>
internal sealed class NacosNaming(
    AdapterRegistry registry,
    RegistryHub hub,
    NacosClock clock,
    NacosSpaces spaces,
    ImplicitChecks checks
)
{
    /// <summary>Dubbo asks for this service to test its connection, and stops if that is refused.</summary>
    private const string DubboProbe = "Dubbo-Nacos-Test";

    /// <summary>As in Nacos, a connection has one instance of a service, unless it registers a batch.</summary>
    public Task ChangeAsync(NacosCall call) =>
        IsRemoval(call)
            ? ReplaceAsync(call, [], leaving: call.Body.Instance)
            : ReplaceAsync(call, [call.Body.Instance]);

    public Task ReplaceAsync(NacosCall call) => ReplaceAsync(call, call.Body.Instances ?? []);

    public Task ChangePersistentAsync(NacosCall call)
    {
        var service = NacosService.Of(call.Body, spaces);
        call.Answer["type"] = call.Body.Type;
        return IsRemoval(call)
            ? DeregisterAsync(call.Context, service, call.Body.Instance)
            : RegisterAsync(call.Context, service, call.Body.Instance, ttlSeconds: null);
    }

    /// <summary>Registers an instance that no connection keeps.</summary>
    /// <param name="ttlSeconds">Null makes it persistent.</param>
    public async Task RegisterAsync(
        RequestContext request,
        NacosService service,
        NacosInstance? instance,
        int? ttlSeconds
    )
    {
        var registration = service.RegistrationOf(
            instance,
            await registry.Store(request).ReadAsync(request.Cancellation)
        );
        if (ttlSeconds is null)
        {
            registration = registration with { Persistent = true, Check = CheckOf(registration, instance) };
        }

        await registry.RegisterAsync(request, registration, ttlSeconds ?? 0);
    }

    public async Task DeregisterAsync(RequestContext request, NacosService service, NacosInstance? instance)
    {
        var state = await registry.Store(request).ReadAsync(request.Cancellation);
        var known = service.Find(instance, state);
        var id = known?.Id ?? service.RegistrationOf(instance, state).Id;
        if (known.IsKeptByStream(state))
        {
            // As in Nacos, only its connection removes it. This request may come from its predecessor.
            state.RequireRegister(service.Service, id);
            return;
        }

        await registry.Writer(request).DeregisterAsync(service.Service, id, 0, request.Cancellation);
    }

    public async Task QueryAsync(NacosCall call) =>
        call.Answer["serviceInfo"] = await InfoAsync(
            call.Context,
            NacosService.Of(call.Body, spaces),
            call.Body.HealthyOnly == true
        );

    public async Task<JsonObject> InfoAsync(RequestContext request, NacosService service, bool healthyOnly)
    {
        await clock.AdvanceAsync();
        var store = registry.Store(request);
        var found =
            service.Name == DubboProbe
                ? new(service.Query, store.State().Revision, [], [])
                : await new RegistryReader(store).InstancesAsync(service.Query, request.Cancellation);
        return service.InfoOf(found, clock, healthyOnly);
    }

    public async Task SubscribeAsync(NacosCall call)
    {
        var (service, connection) = (NacosService.Of(call.Body, spaces), call.Connection);
        await QueryAsync(call);
        if (call.Body.Subscribe == true)
        {
            connection.Subscribe(service, call.Context, (context, end) =>
                FollowAsync(connection, service, context, end)
            );
        }
        else
        {
            connection.Unsubscribe(service);
        }
    }

    public async Task ListAsync(NacosCall call)
    {
        var group = NacosGroup.Of(call.Body.Namespace, call.Body.GroupName, spaces);
        (call.Answer["count"], call.Answer["serviceNames"]) = await NamesAsync(
            call.Context,
            group,
            call.Body.PageNo,
            call.Body.PageSize
        );
    }

    /// <param name="page">Counted from 1.</param>
    public async Task<(int Count, JsonArray Page)> NamesAsync(
        RequestContext request,
        NacosGroup group,
        int? page,
        int? size
    )
    {
        var (store, query) = (registry.Store(request), InstanceQuery.OfServices("", ""));
        var names = await store.Lists.RunAsync(
            store,
            await store.ReadToServeAsync(request.Cancellation),
            query,
            state =>
                state
                    .InstancesFor(query)
                    .Where(one => state.Rights.MaySee(one.Service, group.Space.Environment))
                    .Select(group.ServiceOf)
                    .OfType<string>()
                    .Distinct()
                    .Order(StringComparer.Ordinal)
                    .ToList(),
            request.Cancellation
        );
        var shown = names.Skip(int.CreateSaturating(((page ?? 1) - 1L) * (size ?? 0))).Take(size ?? int.MaxValue);
        return (
            names.Count,
            [.. request.Retain(shown, static name => 64 + (4L * name.Length)).Select(static name => (JsonNode)name)]
        );
    }

    private static bool IsRemoval(NacosCall call) =>
        call.Body.Type switch
        {
            "registerInstance" => false,
            "deregisterInstance" => true,
            _ => throw AdapterErrors.Invalid(
                "The type is unknown.",
                "type",
                "Use registerInstance or deregisterInstance."
            ),
        };

    /// <summary>As in Nacos, a persistent instance is healthy while its port accepts connections.</summary>
    private HealthCheck? CheckOf(Registration registration, NacosInstance? instance) =>
        spaces.Options.NacosHealthCheck == "tcp"
        && instance?.Metadata?.GetValueOrDefault("concord.check") != "none"
        && registration.Endpoints is [var endpoint]
            ? checks.TcpOf(endpoint)
            : null;

    private Task ReplaceAsync(NacosCall call, NacosInstance?[] instances, NacosInstance? leaving = null)
    {
        var service = NacosService.Of(call.Body, spaces);
        call.Answer["type"] = call.Body.Type;
        return call.Connection.Instances.ReplaceAsync(call, service, instances, leaving);
    }

    /// <summary>As in Nacos, the first push repeats the answer. So no change between the two is lost.</summary>
    private async Task FollowAsync(
        NacosConnection connection,
        NacosService service,
        RequestContext context,
        CancellationToken end
    )
    {
        var store = registry.Store(context);
        using var following = await InstancesSubscription.StartAsync(hub, store, service.Query, 0, end);
        for (var sent = -1L; ; )
        {
            await following.NextAsync();

            // The hub's thread has other followers to wake.
            await Task.Yield();
            if (following.Published.Revision != sent)
            {
                sent = following.Published.Revision;
                await connection.PushAsync("NotifySubscriberRequest", () =>
                    new() { ["serviceInfo"] = service.InfoOf(following.Published.View, clock) }
                );
            }
        }
    }
}

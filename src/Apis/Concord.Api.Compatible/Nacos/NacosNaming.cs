using System.Text.Json.Nodes;
using Concord.Documents.Model;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Push;
using Concord.Settings;
using Concord.Store;

namespace Concord.Api.Compatible.Nacos;

/// <summary>Registers, finds and follows instances.</summary>
internal sealed class NacosNaming(AdapterRegistry registry, RegistryHub hub, CompatibleOptions options)
{
    /// <summary>As in Nacos, a connection has one instance of a service, unless it registers a batch.</summary>
    public Task ChangeAsync(NacosCall call) => ReplaceAsync(call, IsRemoval(call) ? [] : [call.Body.Instance]);

    public Task ReplaceAsync(NacosCall call) => ReplaceAsync(call, call.Body.Instances ?? []);

    public Task ChangePersistentAsync(NacosCall call)
    {
        var instance = NacosService.Of(call.Body, options).RegistrationOf(call.Body.Instance);
        call.Answer["type"] = call.Body.Type;
        return IsRemoval(call)
            ? registry.Writer(call.Context).DeregisterAsync(instance.Service, instance.Id, 0, call.Context.Cancellation)
            : registry.RegisterAsync(call.Context, instance with { Persistent = true });
    }

    public async Task QueryAsync(NacosCall call)
    {
        var service = NacosService.Of(call.Body, options);
        var found = await ReaderOf(call).InstancesAsync(QueryOf(service), call.Context.Cancellation);
        call.Answer["serviceInfo"] = service.InfoOf(found, call.Body.HealthyOnly == true);
    }

    public async Task SubscribeAsync(NacosCall call)
    {
        var (service, connection) = (NacosService.Of(call.Body, options), call.Connection);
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
        var query = registry.Query("", options.NacosEnvironment(call.Body.Namespace));
        var suffix = NacosService.SuffixOf(call.Body, options);
        var (services, _, _, _) = await ReaderOf(call).ServicesAsync(query, Page.All, call.Context.Cancellation);
        var names = services
            .Where(one => one.Name.EndsWith(suffix, StringComparison.Ordinal))
            .Select(one => one.Name[..^suffix.Length])
            .Where(static name => !name.Contains(NacosService.GroupMark, StringComparison.Ordinal))
            .ToList();
        var size = call.Body.PageSize ?? int.MaxValue;
        var page = names.Skip(int.CreateSaturating(((call.Body.PageNo ?? 1) - 1L) * size)).Take(size);
        call.Answer["count"] = names.Count;
        call.Answer["serviceNames"] = new JsonArray([.. page.Select(static name => (JsonNode)name)]);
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

    private Task ReplaceAsync(NacosCall call, NacosInstance?[] instances)
    {
        var service = NacosService.Of(call.Body, options);
        call.Answer["type"] = call.Body.Type;
        return call.Connection.Instances.ReplaceAsync(
            call,
            service,
            Array.ConvertAll(instances, service.RegistrationOf)
        );
    }

    /// <summary>As in Nacos, the first push repeats the answer. So no change between the two is lost.</summary>
    private async Task FollowAsync(
        NacosConnection connection,
        NacosService service,
        RequestContext context,
        CancellationToken end
    )
    {
        using var following = await InstancesSubscription.StartAsync(
            hub,
            registry.Store(context),
            QueryOf(service),
            0,
            end
        );
        for (var sent = -1L; ; )
        {
            await following.NextAsync();

            // The hub's thread has other followers to wake.
            await Task.Yield();
            if (following.Published.Revision != sent)
            {
                sent = following.Published.Revision;
                await connection.PushAsync("NotifySubscriberRequest", () =>
                    new() { ["serviceInfo"] = service.InfoOf(following.Published.View) }
                );
            }
        }
    }

    private static InstanceQuery QueryOf(NacosService service) =>
        InstanceQuery
            .From(service.Service, "", [], "", "", [], healthy: false, "")
            .In(service.Environment, "namespace");

    private RegistryReader ReaderOf(NacosCall call) => new(registry.Store(call.Context));
}

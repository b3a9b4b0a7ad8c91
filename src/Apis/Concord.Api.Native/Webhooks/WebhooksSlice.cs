using Concord.Api.Native.Rpc;
using Concord.Checks;
using Concord.Configuration.Storage;
using Concord.Configuration.Webhooks;
using Concord.Store;

namespace Concord.Api.Native.Webhooks;

/// <summary>Registers webhooks. Needs the configuration centre, and the registry's rules for targets.</summary>
public static class WebhooksSlice
{
    public static void AddWebhooks(this IServiceCollection services)
    {
        services.AddHostedService(static all => new WebhookSender(
            all.GetRequiredService<IStore>(),
            all.GetRequiredService<ConfigStore>(),
            (request, cancellation) => all.GetRequiredService<HealthProbes>().SendAsync(request, cancellation),
            all.GetRequiredService<TimeProvider>(),
            all.GetRequiredService<ILogger<WebhookSender>>()
        ));
        services.AddNative<WebhooksService>();
        services.AddJson(WebhooksJson.Default);
    }

    public static void MapWebhooks(this LazyRoutes routes) => routes.AddService<WebhooksService>("Webhooks");
}

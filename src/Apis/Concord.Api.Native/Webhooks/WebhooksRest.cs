using System.ComponentModel;
using System.Text.Json.Serialization;
using Concord.Api.Native.Configs;
using Concord.Api.Native.Rest;
using Concord.Api.Native.Rest.Released;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Concord.Api.Native.Webhooks;

internal static class WebhooksRest
{
    public static void Map(RouteGroupBuilder v1)
    {
        var all = v1.MapGroup("/webhooks").WithTags("Webhooks").WithMetadata(NativeApi.RootRest);
        all.MapGet("", ListAsync).WithName("ListWebhooks").WithSummary("All webhooks, without the paths of their URLs");
        all.MapPost("", AddAsync)
            .WithName("AddWebhook")
            .ProducesWriteProblems()
            .WithSummary("Adds a webhook, and returns its signing secret once")
            .Accepts<WebhookBody>("application/json", RestDescription.AnyType);
        all.MapDelete("/{webhook}", RemoveAsync)
            .WithName("RemoveWebhook")
            .ProducesWriteProblems()
            .WithSummary("Removes a webhook with its deliveries, and returns the remaining ones");
        all.MapPost("/{webhook}/test", TestAsync)
            .WithName("TestWebhook")
            .ProducesWriteProblems()
            .WithSummary("Queues a test event");
        all.MapGet("/{webhook}/deliveries", DeliveriesAsync)
            .WithName("ListDeliveries")
            .WithSummary("The newest deliveries and their results");
        all.MapPost("/{webhook}/deliveries/{delivery}/redeliver", RedeliverAsync)
            .WithName("Redeliver")
            .ProducesWriteProblems()
            .WithSummary("Sends a delivery again now");
    }

    private static async Task<Ok<WebhookList>> ListAsync(ConfigAccess access, HttpContext http)
    {
        var all = await access.Webhooks(http).ListAsync(http.RequestAborted);
        return TypedResults.Ok(
            new WebhookList([
                .. all.Select(static one => new WebhookStatus(Webhook.Of(one.Webhook), one.Pending, one.Failed)),
            ])
        );
    }

    private static async Task<Ok<AddedWebhook>> AddAsync(ConfigAccess access, HttpContext http)
    {
        var body = await RestRequests.JsonAsync(http.Request, WebhooksJson.Default.WebhookBody, http.RequestAborted);
        var webhook = new Configuration.Webhooks.Webhook(
            body.Name ?? "",
            body.Url ?? "",
            body.Format ?? "",
            [.. JsonBody.NotNull(body.Events, "events")],
            body.Scope ?? ""
        );
        return TypedResults.Ok(
            new AddedWebhook(await access.Webhooks(http).AddAsync(webhook, body.Replace, http.RequestAborted))
        );
    }

    private static async Task<Ok<WebhookList>> RemoveAsync(string webhook, ConfigAccess access, HttpContext http)
    {
        await access.Webhooks(http).RemoveAsync(webhook, http.RequestAborted);
        return await ListAsync(access, http);
    }

    private static async Task<Ok<QueuedDelivery>> TestAsync(string webhook, ConfigAccess access, HttpContext http) =>
        TypedResults.Ok(new QueuedDelivery(await access.Webhooks(http).TestAsync(webhook, http.RequestAborted)));

    private static async Task<Ok<DeliveryList>> DeliveriesAsync(string webhook, ConfigAccess access, HttpContext http)
    {
        var all = await access.Webhooks(http).DeliveriesAsync(webhook, http.RequestAborted);
        return TypedResults.Ok(new DeliveryList([.. all.Select(WebhookDelivery.Of)]));
    }

    private static async Task<Ok<QueuedDelivery>> RedeliverAsync(
        string webhook,
        string delivery,
        ConfigAccess access,
        HttpContext http
    )
    {
        await access.Webhooks(http).RedeliverAsync(webhook, delivery, http.RequestAborted);
        return TypedResults.Ok(new QueuedDelivery(delivery));
    }
}

internal sealed record WebhookBody(
    string? Name,
    string? Url,
    [property: Description("json (the default), chat, teams, dingtalk, feishu or wecom.")] string? Format = null,
    [property: Description("Patterns such as rollout.*. Default: all.")] IReadOnlyList<string>? Events = null,
    [property: Description("APP/ENV, such as */prod. Default: all.")] string? Scope = null,
    [property: Description("Give an existing webhook these settings and a new secret.")] bool Replace = false
);

internal sealed record AddedWebhook(string Secret);

internal sealed record QueuedDelivery(string Id);

internal sealed record WebhookList(IReadOnlyList<WebhookStatus> Webhooks);

internal sealed record DeliveryList(IReadOnlyList<WebhookDelivery> Deliveries);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow
)]
[JsonSerializable(typeof(WebhookBody))]
[JsonSerializable(typeof(AddedWebhook))]
[JsonSerializable(typeof(QueuedDelivery))]
[JsonSerializable(typeof(WebhookList))]
[JsonSerializable(typeof(DeliveryList))]
internal sealed partial class WebhooksJson : JsonSerializerContext;

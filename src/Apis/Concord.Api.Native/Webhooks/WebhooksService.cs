using Concord.Api.Native.Configs;
using Concord.Configuration.Webhooks;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Api.Native.Webhooks;

public sealed class WebhooksService(ConfigAccess access) : Protocol.V1.Webhooks.WebhooksBase
{
    public override async Task<AddWebhookResponse> AddWebhook(AddWebhookRequest request, ServerCallContext context)
    {
        var given = request.Webhook ?? new();
        return new()
        {
            Secret = await For(context)
                .AddAsync(
                    new(given.Name, given.Url, given.Format, given.Events, given.Scope),
                    request.Replace,
                    context.CancellationToken
                ),
        };
    }

    public override async Task<RemoveWebhookResponse> RemoveWebhook(WebhookName request, ServerCallContext context)
    {
        await For(context).RemoveAsync(request.Name, context.CancellationToken);
        return new();
    }

    public override async Task<ListWebhooksResponse> ListWebhooks(
        ListWebhooksRequest request,
        ServerCallContext context
    ) => new() { Entries = { (await For(context).ListAsync(context.CancellationToken)).Select(Message) } };

    public override async Task<DeliveryName> TestWebhook(WebhookName request, ServerCallContext context) =>
        new() { Webhook = request.Name, Id = await For(context).TestAsync(request.Name, context.CancellationToken) };

    public override async Task<ListDeliveriesResponse> ListDeliveries(WebhookName request, ServerCallContext context) =>
        new()
        {
            Entries = { (await For(context).DeliveriesAsync(request.Name, context.CancellationToken)).Select(Message) },
        };

    public override async Task<RedeliverResponse> Redeliver(DeliveryName request, ServerCallContext context)
    {
        await For(context).RedeliverAsync(request.Webhook, request.Id, context.CancellationToken);
        return new();
    }

    private ConfigWebhooks For(ServerCallContext context) => access.Webhooks(context.GetHttpContext());

    private static ListWebhooksResponse.Types.Entry Message(WebhookStatus status) =>
        new()
        {
            Webhook = new()
            {
                Name = status.Webhook.Name,
                Url = status.Webhook.Url,
                Format = status.Webhook.Format,
                Events = { status.Webhook.Events },
                Scope = status.Webhook.Scope,
            },
            Pending = status.Pending,
            Failed = status.Failed,
            Problem = status.Problem,
        };

    private static ListDeliveriesResponse.Types.Entry Message(WebhookDelivery delivery) =>
        new()
        {
            Id = delivery.Id,
            Type = delivery.Event.Type,
            Summary = delivery.Event.Summary,
            TimeUnixMs = delivery.Event.Time.ToUnixTimeMilliseconds(),
            State = delivery.State,
            Attempts = delivery.Attempts,
            Result = delivery.Result,
            NextAttemptUnixMs = delivery.NextAttempt?.ToUnixTimeMilliseconds() ?? 0,
        };
}

using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Webhooks;

/// <summary>A receiver of events. Lists show its URL without path and query, which may be a credential.</summary>
public sealed record Webhook(string Name, Uri Url)
{
    /// <summary><c>json</c> for programs, or a text message: chat (Slack), teams, dingtalk, feishu, wecom.</summary>
    public string Format { get; init; } = "json";

    /// <summary>Patterns such as <c>rollout.*</c>.</summary>
    public IReadOnlyList<string> Events { get; init; } = ["*"];

    /// <summary>APP/ENV. A <c>*</c> stands for any characters.</summary>
    public string Scope { get; init; } = "*/*";
}

/// <summary>A webhook with the numbers of its deliveries that wait and that were given up.</summary>
public sealed record WebhookStatus(Webhook Webhook, long Pending, long Failed);

/// <summary>An event that is pending, delivered or failed. The result is that of the last attempt.</summary>
public sealed record WebhookDelivery(
    string Id,
    string Type,
    string Summary,
    DateTimeOffset Time,
    string State,
    int Attempts,
    string Result,
    DateTimeOffset? NextAttempt
);

/// <summary>Manages webhooks. Only root may do this.</summary>
public sealed class WebhooksClient
{
    private readonly V1.Webhooks.WebhooksClient _api;

    internal WebhooksClient(CallInvoker invoker) => _api = new(invoker);

    /// <summary>
    /// Returns the signing secret, which is never shown again. With <paramref name="replace"/>, an existing webhook
    /// gets these settings and a new secret, and keeps its deliveries.
    /// </summary>
    public async Task<string> AddAsync(
        Webhook webhook,
        bool replace = false,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(webhook);
        var request = new V1.AddWebhookRequest
        {
            Webhook = new()
            {
                Name = webhook.Name,
                Url = webhook.Url.OriginalString,
                Format = webhook.Format,
                Events = { webhook.Events },
                Scope = webhook.Scope,
            },
            Replace = replace,
        };
        return (await _api.AddWebhookAsync(request, cancellationToken: cancellationToken).ConfigureAwait(false)).Secret;
    }

    public Task RemoveAsync(string name, CancellationToken cancellationToken = default) =>
        _api.RemoveWebhookAsync(new() { Name = name }, cancellationToken: cancellationToken).ResponseAsync;

    public async Task<IReadOnlyList<WebhookStatus>> ListAsync(CancellationToken cancellationToken = default)
    {
        var response = await _api.ListWebhooksAsync(new(), cancellationToken: cancellationToken).ConfigureAwait(false);
        return
        [
            .. response.Entries.Select(static one => new WebhookStatus(
                new(one.Webhook.Name, new(one.Webhook.Url))
                {
                    Format = one.Webhook.Format,
                    Events = [.. one.Webhook.Events],
                    Scope = one.Webhook.Scope,
                },
                one.Pending,
                one.Failed
            )),
        ];
    }

    /// <summary>Queues a test event, and returns the id of its delivery.</summary>
    public async Task<string> TestAsync(string name, CancellationToken cancellationToken = default)
    {
        var request = new V1.WebhookName { Name = name };
        return (await _api.TestWebhookAsync(request, cancellationToken: cancellationToken).ConfigureAwait(false)).Id;
    }

    /// <summary>The newest 200 deliveries of each state, newest first.</summary>
    public async Task<IReadOnlyList<WebhookDelivery>> ListDeliveriesAsync(
        string name,
        CancellationToken cancellationToken = default
    )
    {
        var response = await _api.ListDeliveriesAsync(new() { Name = name }, cancellationToken: cancellationToken)
            .ConfigureAwait(false);
        return
        [
            .. response.Entries.Select(static one => new WebhookDelivery(
                one.Id,
                one.Type,
                one.Summary,
                DateTimeOffset.FromUnixTimeMilliseconds(one.TimeUnixMs),
                one.State,
                one.Attempts,
                one.Result,
                one.NextAttemptUnixMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(one.NextAttemptUnixMs) : null
            )),
        ];
    }

    /// <summary>Sends a delivery again now, with the same id.</summary>
    public Task RedeliverAsync(string name, string id, CancellationToken cancellationToken = default) =>
        _api.RedeliverAsync(new() { Webhook = name, Id = id }, cancellationToken: cancellationToken).ResponseAsync;
}

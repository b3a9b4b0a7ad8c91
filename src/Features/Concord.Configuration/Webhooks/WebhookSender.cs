using Concord.Configuration.Storage;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol;
using Concord.Store;

namespace Concord.Configuration.Webhooks;

/// <summary>
/// Sends the pending deliveries while this member leads. It records an attempt only afterwards, so the next leader
/// may repeat a delivery but never skips one.
/// </summary>
/// <param name="send">Makes a request under the rules for targets.</param>
public sealed partial class WebhookSender(
    IStore store,
    ConfigStore configs,
    Func<HttpRequestMessage, CancellationToken, Task<(int Status, string Body)>> send,
    TimeProvider time,
    ILogger<WebhookSender> logger
) : BackgroundService
{
    /// <summary>A webhook keeps so many delivered events, and so many failed ones.</summary>
    internal const int FinishedMax = 200;

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BackoffMax = TimeSpan.FromMinutes(10);

    /// <summary>Long enough for a receiver that is down over a weekend.</summary>
    private static readonly TimeSpan RetryPeriod = TimeSpan.FromDays(3);

    /// <summary>Each webhook has its own task, so a slow receiver delays no other.</summary>
    private readonly Dictionary<string, Task> _sending = [];

    /// <summary>Starts to send what is due. The result completes when nothing is being sent.</summary>
    internal Task SendDueAsync(CancellationToken stopping)
    {
        foreach (var name in _sending.Where(static one => one.Value.IsCompleted).Select(static one => one.Key).ToList())
        {
            _sending.Remove(name);
        }

        foreach (var name in Outbox.Webhooks(store.View).Select(static one => one.Settings.Name).Except(_sending.Keys))
        {
            _sending[name] = Retrying().RunAsync(cancellation => DrainAsync(name, cancellation), stopping);
        }

        return Task.WhenAll(_sending.Values);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await Retrying().TickAsync(Tick, BeginAsync, stoppingToken);
        await Task.WhenAll(_sending.Values);

        Task BeginAsync(CancellationToken stopping)
        {
            _ = SendDueAsync(stopping);
            return Task.CompletedTask;
        }
    }

    private StoreFollower Retrying() => new(store, time, error => LogFailure(logger, error));

    /// <summary>It ends at the first failure, so a receiver that is down gets one request a tick at most.</summary>
    private async Task DrainAsync(string name, CancellationToken stopping)
    {
        while (Next(name) is var (webhook, stored))
        {
            var outcome = await AttemptAsync(webhook, Outbox.Decode(stored), stopping);

            // While the store takes no writes, only the record is repeated. The receiver has the event already.
            await Retrying().RunAsync(cancellation => RecordAsync(name, stored, outcome, cancellation), stopping);
            if (outcome.State == WebhookDelivery.Failed)
            {
                LogGivenUp(logger, name, outcome.Id, outcome.Result);
            }

            if (outcome.State != WebhookDelivery.Delivered || store.View.Get(stored.KeySpan) is not null)
            {
                return;
            }
        }
    }

    private (StoredWebhook, KeyVersion)? Next(string name)
    {
        var view = store.View;
        return
            ConfigState.Read(view, new(Outbox.Due(name, time.GetUtcNow())) { Limit = 1 }).Items is [var stored]
            && store.Status.Leads
            && view.Get(Outbox.Target(name)) is { } target
            ? (VersionedRecord.Decode(target, WebhookJson.Default.StoredWebhook), stored)
            : null;
    }

    private async Task<WebhookDelivery> AttemptAsync(
        StoredWebhook webhook,
        WebhookDelivery delivery,
        CancellationToken stopping
    )
    {
        using var timeout = new CancellationTokenSource(AttemptTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stopping);
        try
        {
            using var request = WebhookRequest.Create(
                WebhookSecrets.Open(configs.State(), webhook),
                delivery,
                time.GetUtcNow()
            );
            var (status, body) = await send(request, either.Token);
            var (isAccepted, result) = WebhookAnswer.Judge(webhook.Settings.Format, status, body);
            return After(delivery, isAccepted, result);
        }
        catch (Exception error) when (!stopping.IsCancellationRequested)
        {
            var reason = timeout.IsCancellationRequested ? "no answer in time" : error.GetBaseException().Message;
            return After(delivery, isAccepted: false, reason);
        }
    }

    private WebhookDelivery After(WebhookDelivery delivery, bool isAccepted, string result)
    {
        var now = time.GetUtcNow();
        result = result[..Math.Min(result.Length, 300)];
        var tried = delivery with { Attempts = delivery.Attempts + 1, Result = result, NextAttempt = null };
        return isAccepted ? tried with { State = WebhookDelivery.Delivered }
            : now - delivery.Event.Time > RetryPeriod ? tried with { State = WebhookDelivery.Failed }
            : tried with { NextAttempt = now + RetryDelay.After(tried.Attempts, Tick, BackoffMax) };
    }

    private async Task RecordAsync(string name, KeyVersion stored, WebhookDelivery outcome, CancellationToken stopping)
    {
        var write = Outbox.Replace(name, stored, outcome);
        if (
            outcome.State != WebhookDelivery.Pending
            && ConfigState.Read(store.View, new(Outbox.In(name, outcome.State))).Items is { Count: >= FinishedMax } kept
        )
        {
            write = new(write.Comparisons, [new DeleteOperation(KeyRange.Single(kept[0].Key)), .. write.Success], []);
        }

        var result = await store.ProposeOverQuotaAsync(new WriteCommand(write) { Caller = Caller.Server }, stopping);
        if (!result.IsOk && store.View.Get(stored.KeySpan) is not null)
        {
            throw new InvalidOperationException($"The store refused a write: {result.Error}.");
        }
    }

    [LoggerMessage(9800, LogLevel.Warning, "Webhook deliveries could not be read or recorded; trying again")]
    private static partial void LogFailure(ILogger logger, Exception error);

    [LoggerMessage(9801, LogLevel.Warning, "Webhook {Name} has not accepted delivery {Id} for three days: {Result}")]
    private static partial void LogGivenUp(ILogger logger, string name, string id, string result);
}

using System.Security.Cryptography;
using System.Text;
using Concord.Configuration.Storage;
using Concord.Mvcc;

namespace Concord.Configuration.Webhooks;

/// <summary>
/// Webhooks and their deliveries in the store. A delivery commits with the change that it reports.
/// <code>
/// /concord/webhooks/targets/NAME                      StoredWebhook; only root can read it
/// /concord/webhooks/deliveries/NAME/STATE/DUE/ID      WebhookDelivery; DUE is 0 unless it waits for a retry
/// </code>
/// </summary>
public static class Outbox
{
    /// <summary>Shared settings may reach thousands of applications. An event names this many.</summary>
    internal const int ScopesMax = 100;

    private const string Targets = "/concord/webhooks/targets/";
    private const string Deliveries = "/concord/webhooks/deliveries/";

    /// <summary>The writes to add to the transaction of the event. There are none without webhooks.</summary>
    public static IReadOnlyList<Operation> Enqueue(KeySpaceView view, ConfigEvent happened) =>
        [
            .. from webhook in Webhooks(view)
            let wanted = webhook.Settings.Filter(happened)
            where wanted is not null
            select Put(webhook.Settings.Name, NewDelivery(view, wanted)),
        ];

    internal static WebhookDelivery NewDelivery(KeySpaceView view, ConfigEvent happened) =>
        new($"{view.Revision:x12}{RandomNumberGenerator.GetHexString(12, lowercase: true)}", happened);

    internal static IEnumerable<StoredWebhook> Webhooks(KeySpaceView view) =>
        ConfigState
            .Read(view, new(KeyRange.Prefix(Bytes(Targets))))
            .Items.Select(static item => VersionedRecord.Decode(item, WebhookJson.Default.StoredWebhook));

    internal static byte[] Target(string name) => Bytes(Targets + name);

    internal static KeyRange All(string name) => KeyRange.Prefix(Bytes($"{Deliveries}{name}/"));

    internal static KeyRange In(string name, string state) => KeyRange.Prefix(Bytes($"{Deliveries}{name}/{state}/"));

    internal static KeyRange Due(string name, DateTimeOffset now) =>
        new(
            Key(name, WebhookDelivery.Pending, null, ""),
            Key(name, WebhookDelivery.Pending, now.AddMilliseconds(1), "")
        );

    internal static PutOperation Put(string name, WebhookDelivery delivery) =>
        VersionedRecord.Put(
            Key(name, delivery.State, delivery.NextAttempt, delivery.Id),
            delivery,
            WebhookJson.Default.WebhookDelivery
        );

    internal static WebhookDelivery Decode(KeyVersion item) =>
        VersionedRecord.Decode(item, WebhookJson.Default.WebhookDelivery);

    /// <summary>Replaces a delivery, unless another leader or a removal of its webhook has come first.</summary>
    internal static TransactionOperation Replace(string name, KeyVersion stored, WebhookDelivery next) =>
        new(
            [Unchanged.Key(stored.Key, stored.ModRevision)],
            [new DeleteOperation(KeyRange.Single(stored.Key)), Put(name, next)],
            []
        );

    private static byte[] Key(string name, string state, DateTimeOffset? due, string id) =>
        Bytes($"{Deliveries}{name}/{state}/{due?.ToUnixTimeMilliseconds() ?? 0:D15}/{id}");

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}

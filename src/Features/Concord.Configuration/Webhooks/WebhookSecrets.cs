using System.Text.Json;
using Concord.Configuration.Encryption;
using Concord.Configuration.Storage;
using Concord.Mvcc;

namespace Concord.Configuration.Webhooks;

/// <summary>Encrypts the signing secret and the URL of a webhook with the data key for secrets.</summary>
internal static class WebhookSecrets
{
    /// <summary>Stores a webhook. Events can be filtered and webhooks listed without a master key.</summary>
    /// <exception cref="Documents.Model.ConfigException">This member lacks the master key.</exception>
    public static TransactionOperation Put(ConfigState state, StoredWebhook webhook)
    {
        using var values = new SecretValues(state);
        var shown = new StoredWebhook(webhook.Settings with { Url = Webhook.OriginOf(webhook.Settings.Url) }, []);
        return values.Put(
            [
                (
                    Outbox.Target(webhook.Settings.Name),
                    JsonSerializer.SerializeToUtf8Bytes(webhook, WebhookJson.Default.StoredWebhook)
                ),
            ],
            (key, encrypted) =>
                VersionedRecord.Put(key, shown with { Encrypted = encrypted }, WebhookJson.Default.StoredWebhook)
        );
    }

    /// <exception cref="Documents.Model.ConfigException">This member lacks the master key.</exception>
    public static StoredWebhook Open(ConfigState state, StoredWebhook stored)
    {
        if (stored.Encrypted is null)
        {
            return stored;
        }

        using var values = new SecretValues(state);
        return JsonSerializer.Deserialize(
            values.Open(stored.Encrypted, Outbox.Target(stored.Settings.Name)),
            WebhookJson.Default.StoredWebhook
        )!;
    }

    /// <summary>The steps of a rotation. They also encrypt webhooks that were added in clear text.</summary>
    public static IEnumerable<TransactionOperation> Rewrite(ConfigState state, string activeKey) =>
        from stored in Outbox.Webhooks(state.Store)
        where stored.Encrypted is null || SecretRecords.KeyIdOf(stored.Encrypted) != activeKey
        let put = Put(state, Open(state, stored))
        select put with
        {
            Comparisons = [.. put.Comparisons, Unchanged.In(state.Store, Outbox.Target(stored.Settings.Name))],
        };
}

using System.Security.Cryptography;
using Concord.Admission;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;

namespace Concord.Configuration.Webhooks;

/// <param name="Problem">The result of a delivery that is being retried; otherwise empty.</param>
public sealed record WebhookStatus(Webhook Webhook, long Pending, long Failed, string Problem);

/// <summary>Manages webhooks. They report on all applications, so the endpoints admit only root.</summary>
public sealed class ConfigWebhooks(ConfigStore store, TimeProvider time)
{
    /// <summary>Each one may add writes to the transaction of a release.</summary>
    private const int WebhooksMax = 100;
    private const int UrlCharacters = 2_000;

    private static readonly UpdateOptions Options = new(
        "The webhook",
        ConfigLimits.EditAttempts,
        WorkClass.ConfigEdit,
        IsDryRun: false
    );

    /// <summary>Empty settings get their defaults. Returns the signing secret, which is never shown again.</summary>
    /// <param name="replace">An existing webhook gets these settings and a new secret. Its deliveries stay.</param>
    public async Task<string> AddAsync(Webhook webhook, bool replace, CancellationToken cancellation)
    {
        var stored = new StoredWebhook(Checked(webhook), RandomNumberGenerator.GetBytes(32));
        var name = stored.Settings.Name;
        await UpdateAsync(new("webhook.add", name) { Detail = Webhook.OriginOf(webhook.Url) }, Plan, cancellation);
        return WebhookRequest.Show(stored.Secret);

        TransactionOperation Plan(ConfigState state)
        {
            var key = Outbox.Target(name);
            var present = state.Store.Get(key);
            if (present is not null && !replace)
            {
                throw Refusal.Of(
                    ConfigErrorCode.Conflict,
                    $"Webhook {name} exists already.",
                    "Choose another name, or replace it (--replace).",
                    "name"
                );
            }

            if (present is null && Outbox.Webhooks(state.Store).Count() >= WebhooksMax)
            {
                throw Refusal.Of(ConfigErrorCode.TooLarge, $"There are {WebhooksMax} webhooks already.", "Remove one.");
            }

            // An event may have been committed just after an earlier webhook of this name was removed.
            Operation[] cleanup = present is null ? [new DeleteOperation(Outbox.All(name))] : [];
            var put =
                state.Keyring.MasterKeys.Count > 0
                    ? WebhookSecrets.Put(state, stored)
                    : new([], [VersionedRecord.Put(key, stored, WebhookJson.Default.StoredWebhook)], []);
            return new(
                [Unchanged.Key(key, present?.ModRevision ?? 0), .. put.Comparisons],
                [.. cleanup, .. put.Success],
                []
            );
        }
    }

    public Task RemoveAsync(string name, CancellationToken cancellation) =>
        UpdateAsync(
            new("webhook.remove", name),
            state =>
                new(
                    [Require(state, name)],
                    [new DeleteOperation(KeyRange.Single(Outbox.Target(name))), new DeleteOperation(Outbox.All(name))],
                    []
                ),
            cancellation
        );

    /// <summary>Queues a test event, and returns the id of its delivery.</summary>
    public async Task<string> TestAsync(string name, CancellationToken cancellation)
    {
        var delivery = Outbox.NewDelivery(
            store.View(),
            new(EventTypes.Test, time.GetUtcNow(), store.User, [], $"This is a test of Concord's webhook {name}.")
        );
        await UpdateAsync(
            new("webhook.test", name),
            state => new([Require(state, name)], [Outbox.Put(name, delivery)], []),
            cancellation
        );
        return delivery.Id;
    }

    /// <summary>Makes a listed delivery due now, whatever its state.</summary>
    public Task RedeliverAsync(string name, string id, CancellationToken cancellation) =>
        UpdateAsync(
            new("webhook.redeliver", name) { Detail = id },
            state =>
            {
                var stored = Listed(state, name).FirstOrDefault(item => Outbox.Decode(item).Id == id)
                    ?? throw Refusal.Of(
                        ConfigErrorCode.UnknownWebhook,
                        $"Webhook {name} has no delivery '{ConfigNames.Shorten(id)}'.",
                        $"See 'concord webhook deliveries {name}'.",
                        "id"
                    );
                var delivery = Outbox.Decode(stored);
                return delivery is { State: WebhookDelivery.Pending, NextAttempt: null }
                    ? null
                    : Outbox.Replace(
                        name,
                        stored,
                        delivery with
                        {
                            State = WebhookDelivery.Pending,
                            NextAttempt = null,
                        }
                    );
            },
            cancellation
        );

    public Task<List<WebhookStatus>> ListAsync(CancellationToken cancellation) =>
        store.ReadAsync(
            static state => Outbox.Webhooks(state.Store).Select(one => Status(state, one.Settings)).ToList(),
            cancellation
        );

    /// <summary>The newest deliveries of each state, newest first.</summary>
    public Task<List<WebhookDelivery>> DeliveriesAsync(string name, CancellationToken cancellation) =>
        store.ReadAsync(
            state =>
                Listed(state, name)
                    .Select(Outbox.Decode)
                    .OrderByDescending(static one => one.Id, StringComparer.Ordinal)
                    .ToList(),
            cancellation
        );

    private static WebhookStatus Status(ConfigState state, Webhook webhook)
    {
        return new(
            webhook with
            {
                Url = Webhook.OriginOf(webhook.Url),
            },
            Count(WebhookDelivery.Pending),
            Count(WebhookDelivery.Failed),
            // Pending deliveries are in the order in which they are due, so the last one is a retry if any is.
            state.Newest(Outbox.In(webhook.Name, WebhookDelivery.Pending), 1)
                is [var last]
            && Outbox.Decode(last) is { NextAttempt: not null } retried
                ? retried.Result
                : ""
        );

        long Count(string of) =>
            ConfigState.Read(state.Store, new(Outbox.In(webhook.Name, of)) { CountOnly = true }).Count;
    }

    private static IEnumerable<KeyVersion> Listed(ConfigState state, string name)
    {
        Require(state, name);
        string[] states = [WebhookDelivery.Pending, WebhookDelivery.Failed, WebhookDelivery.Delivered];
        return states.SelectMany(one => state.Newest(Outbox.In(name, one), WebhookSender.FinishedMax));
    }

    private static Comparison Require(ConfigState state, string name) =>
        state.Store.Get(Outbox.Target(name)) is { } item
            ? Unchanged.Key(item.Key, item.ModRevision)
            : throw Refusal.Of(
                ConfigErrorCode.UnknownWebhook,
                $"There is no webhook '{ConfigNames.Shorten(name)}'.",
                "See 'concord webhook list'.",
                "name"
            );

    private static Webhook Checked(Webhook webhook)
    {
        RequestText.CheckLength(webhook.Name, ConfigLimits.NameCharacters, "name");
        RequestText.CheckLength(webhook.Url, UrlCharacters, "url");
        RequestText.CheckLength(string.Join(',', webhook.Events), UrlCharacters, "events");
        if (!ConfigNames.IsName(webhook.Name))
        {
            throw Refusal.Invalid(
                $"'{webhook.Name}' is not a name.",
                "name",
                "Use lower-case letters, digits, '.', '_' and '-'."
            );
        }

        if (
            !Uri.TryCreate(webhook.Url, UriKind.Absolute, out var url)
            || url is not { Scheme: "http" or "https", UserInfo: "" }
        )
        {
            throw Refusal.Invalid(
                "The URL is not valid.",
                "url",
                "Write https://HOST/PATH, without a user or password."
            );
        }

        if (webhook.Format.Length > 0 && !WebhookRequest.Formats.Contains(webhook.Format))
        {
            throw Refusal.Invalid(
                $"'{ConfigNames.Shorten(webhook.Format)}' is not a format.",
                "format",
                $"Use one of: {string.Join(", ", WebhookRequest.Formats)}."
            );
        }

        if (
            webhook.Events.FirstOrDefault(static one => !EventTypes.All.Any(type => NamePattern.Matches(one, type))) is
            { } unknown
        )
        {
            throw Refusal.Invalid(
                $"'{ConfigNames.Shorten(unknown)}' matches no event.",
                "events",
                $"Use a pattern such as rollout.*, or: {string.Join(", ", EventTypes.All)}."
            );
        }

        return webhook with
        {
            Format = webhook.Format.Length > 0 ? webhook.Format : WebhookRequest.Formats[0],
            Events = webhook.Events.Count > 0 ? webhook.Events : ["*"],
            Scope = ScopePattern.Parse(webhook.Scope.Length > 0 ? webhook.Scope : "*/*", "scope").ToString(),
        };
    }

    private async Task UpdateAsync(
        AuditEvent audit,
        Func<ConfigState, TransactionOperation?> plan,
        CancellationToken cancellation
    ) =>
        await store.UpdateAsync(
            Options,
            state => new Update<bool>(true, plan(state), [new(Access.Write, AuthNames.Reserved)]) { Audit = audit },
            cancellation
        );
}

using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Concord.Configuration.Webhooks;

/// <summary>The HTTP request of a delivery. Headers and signature follow the Standard Webhooks specification.</summary>
internal static class WebhookRequest
{
    public const string Json = "json";

    public static IReadOnlyList<string> Formats { get; } = [Json, .. ChatMessage.Formats];

    public static string Show(byte[] secret) => "whsec_" + Convert.ToBase64String(secret);

    public static HttpRequestMessage Create(StoredWebhook webhook, WebhookDelivery delivery, DateTimeOffset now)
    {
        var body = ChatMessage.Body(webhook.Settings.Format, delivery.Event.Summary)
            ?? JsonSerializer.Serialize(delivery.Event, WebhookJson.Default.ConfigEvent);
        var timestamp = now.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
        var signature = HMACSHA256.HashData(
            webhook.Secret,
            Encoding.UTF8.GetBytes($"{delivery.Id}.{timestamp}.{body}")
        );
        return new(HttpMethod.Post, webhook.Settings.Url)
        {
            Content = new StringContent(body, Encoding.UTF8, "application/json"),
            Headers =
            {
                { "User-Agent", "Concord" },
                { "webhook-id", delivery.Id },
                { "webhook-timestamp", timestamp },
                { "webhook-signature", $"v1,{Convert.ToBase64String(signature)}" },
            },
        };
    }
}

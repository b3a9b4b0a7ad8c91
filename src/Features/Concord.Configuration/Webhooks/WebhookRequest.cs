using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Concord.Configuration.Webhooks;

/// <summary>The HTTP request of a delivery. Headers and signature follow the Standard Webhooks specification.</summary>
internal static class WebhookRequest
{
    private const string Json = "json";
    private const string Chat = "chat";

    public static IReadOnlyList<string> Formats { get; } = [Json, Chat];

    public static string Show(byte[] secret) => "whsec_" + Convert.ToBase64String(secret);

    public static HttpRequestMessage Create(StoredWebhook webhook, WebhookDelivery delivery, DateTimeOffset now)
    {
        var body =
            webhook.Settings.Format == Chat
                ? new JsonObject { ["text"] = Escape(delivery.Event.Summary) }.ToJsonString()
                : JsonSerializer.Serialize(delivery.Event, WebhookJson.Default.ConfigEvent);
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

    /// <summary>A user's message must not mention a whole channel, or hide a link behind other words.</summary>
    private static string Escape(string text) =>
        new StringBuilder(text)
            .Replace("&", "&amp;")
            .Replace("<", "&lt;")
            .Replace(">", "&gt;")
            .Replace("@", "@\u200b")
            .Replace("](", "] (")
            .ToString();
}

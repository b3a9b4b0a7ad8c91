using System.Text.Json.Serialization;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Protocol.V1;

namespace Concord.Configuration.Webhooks;

/// <param name="Url">Chat tools have a credential in its path, so lists show only the host.</param>
/// <param name="Format">One of <see cref="WebhookRequest.Formats"/>.</param>
/// <param name="Events">Patterns of event types.</param>
/// <param name="Scope">A <see cref="ScopePattern"/>.</param>
public sealed record Webhook(string Name, string Url, string Format, IReadOnlyList<string> Events, string Scope)
{
    internal static string OriginOf(string url) => new Uri(url).GetLeftPart(UriPartial.Authority);

    /// <summary>The event with only the scopes that this webhook follows. Null if it does not want it.</summary>
    internal ConfigEvent? Filter(ConfigEvent happened) =>
        Events.Any(pattern => NamePattern.Matches(pattern, happened.Type))
        && happened.Scopes.Where(ScopePattern.Parse(Scope, "scope").IsReachedFrom).Take(Outbox.ScopesMax).ToList()
            is { Count: > 0 } scopes
            ? happened with
            {
                Scopes = scopes,
            }
            : null;
}

internal sealed record StoredWebhook(Webhook Settings, byte[] Secret) : VersionedRecord
{
    /// <summary>The whole record, encrypted. If it is set, the secret and the path of the URL are only in it.</summary>
    public byte[]? Encrypted { get; init; }
}

/// <summary>One event for one webhook.</summary>
/// <param name="Id">The same in each attempt. Later events have higher ids.</param>
/// <param name="Result">The HTTP status or the error of the last attempt.</param>
/// <param name="NextAttempt">Only while it waits for a retry.</param>
public sealed record WebhookDelivery(
    string Id,
    ConfigEvent Event,
    string State = WebhookDelivery.Pending,
    int Attempts = 0,
    string Result = "",
    DateTimeOffset? NextAttempt = null
) : VersionedRecord
{
    public const string Pending = "pending";
    public const string Delivered = "delivered";
    public const string Failed = "failed";
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(StoredWebhook))]
[JsonSerializable(typeof(WebhookDelivery))]
internal sealed partial class WebhookJson : JsonSerializerContext;

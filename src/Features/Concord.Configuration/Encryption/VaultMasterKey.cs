using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Concord.Protocol;

namespace Concord.Configuration.Encryption;

/// <summary>A master key that stays in Vault's transit engine.</summary>
/// <param name="key">Such as <c>https://vault:8200/v1/transit/keys/concord</c>.</param>
/// <param name="token">Called for each request, because Vault's agent replaces tokens.</param>
public sealed class VaultMasterKey(Uri key, Func<string> token) : IMasterKey
{
    /// <summary>Answers have a few hundred bytes.</summary>
    private const int ResponseBytesMax = 64 << 10;

    /// <summary>Shorter than the deadline of a client, so that the client learns the reason.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Without the address, which may differ between members and after a restore.</summary>
    public string Id => "vault:" + key.Segments[^1];

    /// <summary>A Vault that sends no intermediate certificates needs it.</summary>
    public bool DownloadsIssuers { get; init; }

    public string Wrap(byte[] dataKey) => Call("encrypt", "plaintext", Convert.ToBase64String(dataKey), "ciphertext");

    public byte[] Unwrap(string wrapped) =>
        Convert.FromBase64String(Call("decrypt", "ciphertext", wrapped, "plaintext"));

    private string Call(string operation, string field, string value, string resultField)
    {
        var url = new Uri(key, $"../{operation}/{key.Segments[^1]}");

        using var handler = OutgoingHttp.Handler();
        if (DownloadsIssuers)
        {
            handler.SslOptions = new();
        }

        using var http = new HttpClient(handler) { Timeout = Timeout, MaxResponseContentBufferSize = ResponseBytesMax };
        using var request = new HttpRequestMessage(HttpMethod.Post, url);
        var body = new JsonObject { [field] = value };
        request.Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        request.Headers.TryAddWithoutValidation("X-Vault-Token", string.Concat(token().Split()));
        try
        {
            using var response = http.Send(request);
            var answer = JsonNode.Parse(response.Content.ReadAsStream());
            return (string?)answer?["data"]?[resultField]
                ?? throw new MasterKeyException(
                    $"Vault answers {url} with {(int)response.StatusCode}: {answer?["errors"]?.ToJsonString()}."
                )
                {
                    IsTransient = response.StatusCode is not (HttpStatusCode.BadRequest or HttpStatusCode.NotFound),
                };
        }
        catch (Exception e)
            when (e is HttpRequestException or OperationCanceledException or JsonException or InvalidOperationException)
        {
            throw new MasterKeyException($"Vault does not answer at {url}: {e.Message.TrimEnd('.')}.", e)
            {
                IsTransient = true,
            };
        }
    }
}

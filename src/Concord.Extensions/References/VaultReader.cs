using System.Net;
using System.Text.Json;

namespace Concord.Extensions.References;

/// <summary>Reads the newest version of secrets from Vault's KV version 2.</summary>
internal sealed class VaultReader : IDisposable
{
    /// <summary>A service with hundreds of secrets must not open a connection for each.</summary>
    private const int ConnectionsMax = 8;

    private readonly HttpClient _http;
    private readonly Func<CancellationToken, Task<string>>? _token;

    public VaultReader(ReferenceSettings settings)
    {
        var handler = new SocketsHttpHandler
        {
            // A redirect would take the token to another host.
            AllowAutoRedirect = false,
            MaxConnectionsPerServer = ConnectionsMax,
        };
        settings.ConfigureVaultHandler?.Invoke(handler);
        _http = new(handler)
        {
            BaseAddress = settings.VaultAddress,
            MaxResponseContentBufferSize = ReferenceResolver.BytesMax,
        };
        _token = settings.VaultToken;
    }

    /// <param name="path">MOUNT/NAME, or MOUNT//NAME if the mount has slashes itself.</param>
    /// <returns>The fields of the secret.</returns>
    public async Task<JsonElement> ReadAsync(string path, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, RouteOf(path));
        var token = _token is null
            ? Environment.GetEnvironmentVariable("VAULT_TOKEN")
            : await _token(cancellation).ConfigureAwait(false);

        // A Vault proxy beside the service adds the token itself.
        if (!string.IsNullOrWhiteSpace(token))
        {
            request.Headers.Add("X-Vault-Token", token.Trim());
        }

        using var response = await _http.SendAsync(request, cancellation).ConfigureAwait(false);
        if (response.StatusCode != HttpStatusCode.OK)
        {
            throw new ReferenceException(
                response.StatusCode switch
                {
                    HttpStatusCode.NotFound => "Vault has no such secret in a mount of KV version 2.",
                    HttpStatusCode.Forbidden => "Vault denies access. Check the token and its policy.",
                    var status => $"Vault answers with status {(int)status}.",
                }
            );
        }

        var body = await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false);
        return JsonElement.Parse(body).GetProperty("data").GetProperty("data");
    }

    public void Dispose() => _http.Dispose();

    private static string RouteOf(string path)
    {
        var separator = path.Contains("//", StringComparison.Ordinal) ? "//" : "/";
        return
            path.Split(separator, 2) is [var mount, var name]
            && $"v1/{mount}/data/{name}".Split('/') is var segments
            && !segments.Any(static segment => segment is "" or "." or "..")
            ? string.Join('/', segments.Select(Uri.EscapeDataString))
            : throw new ReferenceException("Write the path as MOUNT/NAME, without '.' or '..'.");
    }
}

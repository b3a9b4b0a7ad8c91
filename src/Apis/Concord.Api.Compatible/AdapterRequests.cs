using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Api.Compatible;

internal static class AdapterRequests
{
    /// <summary>Twice the largest registration.</summary>
    private const int BodyBytesMax = 256 << 10;

    /// <summary>The web server's own buffers have 4 KiB, and each costs a lock and a pinned segment to send.</summary>
    private const int BufferBytes = 64 << 10;

    /// <summary>The whole IP address of the caller, also behind a trusted proxy.</summary>
    public static string CallerAddress(this HttpContext http) =>
        http.Connection.RemoteIpAddress is { } address
            ? (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString()
            : "";

    /// <summary>A part of the route, or empty. The web server leaves an escaped slash as it is.</summary>
    public static string PathPart(this HttpContext http, string name) =>
        (http.Request.RouteValues[name] as string ?? "").Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);

    /// <summary>Ignores the content type, as the original servers do.</summary>
    public static Task<T> ReadJsonAsync<T>(this HttpContext http, JsonTypeInfo<T> type) =>
        http.ReadBodyAsync(body => ParseJsonAsync(body, type, http.RequestAborted));

    /// <summary>Refuses a body that is too long.</summary>
    public static async Task<T> ReadBodyAsync<T>(this HttpContext http, Func<Stream, Task<T>> read)
    {
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize = BodyBytesMax;
        }

        try
        {
            return await read(http.Request.Body);
        }
        catch (BadHttpRequestException e) when (e.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            throw AdapterErrors.Invalid($"The body has more than {BodyBytesMax} bytes.", "", "Shorten it.");
        }
    }

    public static async Task<T> ParseJsonAsync<T>(Stream body, JsonTypeInfo<T> type, CancellationToken cancellation)
    {
        const string Remedy = "Send a JSON object with the field types of this API.";
        try
        {
            return await JsonSerializer.DeserializeAsync(body, type, cancellation)
                ?? throw AdapterErrors.Invalid("The body is null.", "", Remedy);
        }
        catch (JsonException e)
        {
            throw AdapterErrors.Invalid($"The body is not valid at {e.Path}.", e.Path ?? "", Remedy);
        }
    }

    public static async Task RespondAsync(this HttpContext http, ReadOnlyMemory<byte> body, string contentType)
    {
        http.Response.ContentType = contentType;
        http.Response.ContentLength = body.Length;
        http.Response.Headers.CacheControl = "no-store";
        await http.Response.StartAsync(http.RequestAborted);
        var output = http.Response.BodyWriter;
        for (var at = 0; at < body.Length; at += BufferBytes)
        {
            var length = Math.Min(BufferBytes, body.Length - at);
            body.Span.Slice(at, length).CopyTo(output.GetSpan(length));
            output.Advance(length);
        }

        await output.FlushAsync(http.RequestAborted);
    }
}

using System.Text.Json;

namespace Concord.Gateway.Proxying;

/// <summary>The gateway's own answers, as problem details (RFC 9457).</summary>
internal static class Problem
{
    // The text is never part of an HTML page, so quotation marks need no escaping.
    private static readonly JsonWriterOptions Options = new()
    {
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static async Task WriteAsync(HttpContext context, int status, string detail)
    {
        context.Response.StatusCode = status;
        // A gRPC client reads only the status, and turns 503 into "unavailable".
        context.Response.ContentType = "application/problem+json";
        var json = new System.Buffers.ArrayBufferWriter<byte>(256);
        using (var writer = new Utf8JsonWriter(json, Options))
        {
            writer.WriteStartObject();
            writer.WriteNumber("status", status);
            writer.WriteString("title", Microsoft.AspNetCore.WebUtilities.ReasonPhrases.GetReasonPhrase(status));
            writer.WriteString("detail", detail);
            writer.WriteEndObject();
        }

        // The write does not use the request's token, which is cancelled if this answers a timeout.
        context.Response.ContentLength = json.WrittenCount;
        await context.Response.Body.WriteAsync(json.WrittenMemory, CancellationToken.None).ConfigureAwait(false);
    }
}

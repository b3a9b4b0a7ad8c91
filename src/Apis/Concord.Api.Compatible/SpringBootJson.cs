using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Concord.Api.Errors;
using Concord.Http.Http2;
using Concord.Kernel;
using Microsoft.AspNetCore.WebUtilities;

namespace Concord.Api.Compatible;

/// <summary>Responses of Spring Cloud Config, Nacos and Apollo, whose servers are Spring Boot applications.</summary>
internal static class SpringBootJson
{
    public const string ContentType = "application/json; charset=utf-8";

    public static ErrorFormat Errors { get; } = new ErrorBody();

    /// <summary>For routes that show no data, or whose handler identifies the caller.</summary>
    public static EndpointPolicy Open { get; } = new(AccessLevel.Open) { Errors = Errors };

    public static ReadOnlyMemory<byte> ToUtf8(this JsonNode node)
    {
        // The writer asks for 4 KiB at a time, which is far more than most messages have.
        var buffer = new PooledBytes();
        using (var json = new Utf8JsonWriter(buffer, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            node.WriteTo(json);
        }

        var bytes = buffer.Span.ToArray();
        buffer.Clear();
        return bytes;
    }

    /// <summary>An object that is not empty, with one more member whose value is JSON already.</summary>
    public static byte[] ToUtf8(this JsonObject others, string name, ReadOnlySpan<byte> json) =>
        [.. others.ToUtf8().Span[..^1], .. Encoding.UTF8.GetBytes($",\"{name}\":"), .. json, (byte)'}'];

    public static Task RespondAsync(this HttpContext http, JsonNode body) =>
        http.RespondAsync(body.ToUtf8(), ContentType);

    private sealed class ErrorBody : ErrorFormat
    {
        public override Task WriteAsync(HttpContext http, RequestError failure)
        {
            var status = http.Response.StatusCode = failure.Status();
            if (status == StatusCodes.Status401Unauthorized)
            {
                http.Response.Headers.WWWAuthenticate = "Basic realm=\"Concord\"";
            }

            return http.RespondAsync(
                new JsonObject
                {
                    ["status"] = status,
                    ["error"] = ReasonPhrases.GetReasonPhrase(status),
                    ["message"] = failure.Text(),
                }
            );
        }
    }
}

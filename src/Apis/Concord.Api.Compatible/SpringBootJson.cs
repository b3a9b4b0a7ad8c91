using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Concord.Api.Errors;
using Concord.Kernel;
using Microsoft.AspNetCore.WebUtilities;

namespace Concord.Api.Compatible;

/// <summary>Responses of Spring Cloud Config, Nacos and Apollo, whose servers are Spring Boot applications.</summary>
internal static class SpringBootJson
{
    public static ErrorFormat Errors { get; } = new ErrorBody();

    /// <summary>For routes that show no data, or whose handler identifies the caller.</summary>
    public static EndpointPolicy Open { get; } = new(AccessLevel.Open) { Errors = Errors };

    public static ReadOnlyMemory<byte> ToUtf8(this JsonNode node)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            node.WriteTo(json);
        }

        return buffer.WrittenMemory;
    }

    public static Task RespondAsync(this HttpContext http, JsonNode body) =>
        http.RespondAsync(body.ToUtf8(), "application/json; charset=utf-8");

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

using System.Buffers;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Microsoft.Extensions.Primitives;

namespace Concord.Api.Native.Rest;

/// <summary>Reads the headers and bodies that all REST routes have in common.</summary>
internal static class RestRequests
{
    /// <summary>The author of an edit or a release. Where access is checked, the user counts too.</summary>
    public const string AuthorHeader = "Concord-Author";

    private static readonly UTF8Encoding StrictUtf8 = new(
        encoderShouldEmitUTF8Identifier: false,
        throwOnInvalidBytes: true
    );

    public static string Author(HttpRequest request, string? given = null) =>
        given is { Length: > 0 } ? given : request.Headers[AuthorHeader].ToString();

    /// <param name="whenEmpty">What a request without a body means; null if it must have one.</param>
    public static async Task<T> JsonAsync<T>(
        HttpRequest request,
        JsonTypeInfo<T> type,
        CancellationToken cancellation,
        T? whenEmpty = null
    )
        where T : class
    {
        var text = await BodyAsync(request, cancellation);
        return text.Length == 0 && whenEmpty is not null ? whenEmpty : JsonBody.Read(text, type);
    }

    public static Task<string> BodyAsync(HttpRequest request, CancellationToken cancellation) =>
        TextAsync(request, ConfigLimits.BodyBytes, "body", cancellation);

    /// <summary>True if the client holds this entity already (RFC 9110, section 13.1.2: weak comparison).</summary>
    public static bool Holds(StringValues ifNoneMatch, string version) =>
        ifNoneMatch
            .SelectMany(static header => (header ?? "").Split(','))
            .Select(static tag => tag.Trim())
            .Any(tag =>
                tag == "*" || (tag.StartsWith("W/", StringComparison.Ordinal) ? tag[2..] : tag).Trim('"') == version
            );

    private static async Task<string> TextAsync(
        HttpRequest request,
        int bytesMax,
        string field,
        CancellationToken cancellation
    )
    {
        var bytes = await BytesAsync(request, bytesMax, field, cancellation);
        try
        {
            // Windows PowerShell writes a byte order mark, which RFC 8259 lets a parser ignore.
            return StrictUtf8.GetString(bytes.Span).TrimStart('\uFEFF');
        }
        catch (DecoderFallbackException e)
        {
            var (line, column) = new TextPositions(bytes.ToArray()).At(e.Index);
            throw new ConfigException(
                new ConfigError(ConfigErrorCode.InvalidRequest, "The body is not UTF-8.", field, "Convert it to UTF-8.")
                {
                    Line = line,
                    Column = column,
                },
                e
            );
        }
    }

    public static async Task<ReadOnlyMemory<byte>> BytesAsync(
        HttpRequest request,
        int bytesMax,
        string field,
        CancellationToken cancellation
    )
    {
        // Most bodies are the short reports of polls. A declared length reserves little, because it may be untrue.
        var buffer = new ArrayBufferWriter<byte>((int)Math.Min((request.ContentLength ?? 256) + 1, 16 * 1024));
        while (true)
        {
            var read = await request.Body.ReadAsync(buffer.GetMemory(), cancellation);
            if (read == 0)
            {
                return buffer.WrittenMemory;
            }

            buffer.Advance(read);
            if (buffer.WrittenCount > bytesMax)
            {
                var limit = field == DocumentTree.DocumentField ? ConfigLimits.DocumentBytes : bytesMax;
                throw new ConfigException(
                    new ConfigError(
                        ConfigErrorCode.TooLarge,
                        $"The body has more than {limit} bytes.",
                        field,
                        "Divide it."
                    )
                );
            }
        }
    }
}

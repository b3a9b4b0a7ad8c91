using Concord.Api.Native.Rest;
using Concord.Configuration.Drafts;
using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Api.Native.Configs.Rest;

/// <summary>Reads paths, views and documents from a request. Every error names the parameter.</summary>
internal static class ConfigRequests
{
    /// <summary>The name of the header in errors. Only errors with this name have the status 415.</summary>
    public const string ContentTypeField = "Content-Type";

    /// <summary>A value of the query parameter <c>references</c>, and of documents in answers.</summary>
    public const string ReferencesKept = "keep";

    public static ConfigPath Path(string app, string env, string name, string? selector) =>
        ConfigPath.From(app, env, name, Labels.Parse(selector ?? "", "selector").Items, "id");

    public static ViewKey View(string app, string env, string[]? names, string[]? labels, long? release) =>
        ViewKey.From(
            app,
            env,
            names ?? [],
            (labels ?? [])
                .SelectMany(static text => text.Split(','))
                .Select(static text => Labels.ParseOne(text, "label")),
            "view",
            release ?? 0
        );

    /// <summary>What the writer had read (RFC 9110, section 13.1.1); null if the request does not say.</summary>
    public static string? Match(HttpRequest request)
    {
        if (request.Headers.IfNoneMatch.ToString().Trim() == "*")
        {
            return DraftWriter.Nothing;
        }

        var text = request.Headers.IfMatch.ToString().Trim();
        return text.Length == 0 ? null : (text.StartsWith("W/", StringComparison.Ordinal) ? text[2..] : text).Trim('"');
    }

    /// <summary>Reads the body as a document. Its format and encoding are in the query or the content type.</summary>
    /// <param name="references">keep, fill, or nothing (<see cref="ConfigDocument.KeepsReferences"/>).</param>
    public static async Task<ConfigDocument> DocumentAsync(
        HttpRequest request,
        string? format,
        string? references,
        CancellationToken cancellation
    )
    {
        var kind = format is { Length: > 0 }
            ? ConfigFormats.Parse(format, "format")
            : OfContentType(request.ContentType);
        bool? keeps = references switch
        {
            null or "" => null,
            ReferencesKept => true,
            "fill" => false,
            _ => throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.InvalidRequest,
                    $"'{ConfigNames.Shorten(references)}' does not say what '${{…}}' means.",
                    "references",
                    "Write keep (it stays as it is) or fill (the values of keys are filled in)."
                )
            ),
        };
        var bytes = await RestRequests.BytesAsync(
            request,
            Concord.Shared.Text.DocumentBytes.EncodedMax,
            DocumentTree.DocumentField,
            cancellation
        );
        try
        {
            var charset = Microsoft.Net.Http.Headers.MediaTypeHeaderValue.TryParse(request.ContentType, out var type)
                ? type.Charset.Value?.Trim('"')
                : null;
            return ConfigDocument.From(
                kind,
                Concord.Shared.Text.DocumentBytes.Decode(bytes.Span, kind.Word(), charset)
            ) with
            {
                KeepsReferences = keeps,
            };
        }
        catch (Concord.Shared.Text.DocumentEncodingException e)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.MalformedDocument,
                    $"The document {e.Message}",
                    DocumentTree.DocumentField,
                    $"{e.Remedy}: Content-Type: …; charset={e.Example}."
                )
                {
                    Line = e.Line,
                    Column = e.Column,
                },
                e
            );
        }
    }

    public static SecretAccess Secrets(string? word) =>
        word switch
        {
            null or "" => SecretAccess.Deliver,
            "mask" => SecretAccess.Mask,
            "reveal" => SecretAccess.Reveal,
            _ => throw new ConfigException(
                new(
                    ConfigErrorCode.InvalidRequest,
                    $"'{ConfigNames.Shorten(word)}' does not say how to show secrets.",
                    "secrets",
                    "Write mask or reveal."
                )
            ),
        };

    private static ConfigFormat OfContentType(string? contentType) =>
        (contentType ?? "").Split(';')[0].Trim().ToLowerInvariant() switch
        {
            "application/json" or "text/json" => ConfigFormat.Json,
            "application/yaml" or "application/x-yaml" or "text/yaml" => ConfigFormat.Yaml,
            "text/x-java-properties" or "text/x-properties" => ConfigFormat.Properties,
            "application/toml" => ConfigFormat.Toml,
            "application/xml" or "text/xml" => ConfigFormat.Xml,
            "text/plain" => ConfigFormat.Text,
            var other => throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.UnknownFormat,
                    other.Length == 0
                        ? "The format of the document is missing."
                        : $"'{other}' does not say which format the document has.",
                    ContentTypeField,
                    $"Add ?format= with one of: {ConfigFormats.Words}; or a content type such as application/json."
                )
            ),
        };
}

using Concord.Configuration.Resolution;
using Concord.Documents.Formats;

namespace Concord.Api.Compatible;

/// <summary>A name such as <c>orders.yaml</c>, whose extension chooses the format of a view.</summary>
/// <param name="Extension">Empty if the name ends in no known one, as <c>team.limits</c> does.</param>
internal sealed record DocumentName(string Stem, string Extension)
{
    /// <summary>Null if settings cannot be written in this format.</summary>
    public ConfigFormat? Format =>
        Extension switch
        {
            "properties" => ConfigFormat.Properties,
            "yaml" or "yml" => ConfigFormat.Yaml,
            "json" => ConfigFormat.Json,
            _ => null,
        };

    public bool IsTyped => Format is ConfigFormat.Yaml or ConfigFormat.Json;

    public string ContentType => $"{(Format == ConfigFormat.Json ? "application/json" : "text/plain")}; charset=utf-8";

    public static DocumentName Parse(string text) =>
        Path.GetExtension(text).ToLowerInvariant()
            is var extension
                and (".properties" or ".yaml" or ".yml" or ".json" or ".xml" or ".txt" or ".html" or ".toml")
            ? new(text[..^extension.Length], extension[1..])
            : new(text, "");

    /// <summary>Whether the top layer is a text document, which is served verbatim under any extension.</summary>
    public static bool IsText(ViewLayers layers) => layers.Layers is [.., { Head.Format: ConfigFormat.Text }];

    /// <summary>The same bytes on every member, because clients compare hashes.</summary>
    public string Render(FoundView found, KeyStyle style)
    {
        var view = found.View;
        if (IsText(view.Layers) && found.Part?.TryGet(view.Layers.Layers[^1].Head.Path.Name, out _) != false)
        {
            return view.Settings.Find(view.Layers.Layers[^1].Head.Path.Name)?.Value ?? "";
        }

        var format = Format
            ?? throw AdapterErrors.Invalid(
                "The settings cannot be written in the format of this name.",
                "name",
                "End the name with .properties, .yaml or .json, or publish a document in the format text."
            );
        return JavaDocument.Render(view, format, found.Part, style);
    }
}

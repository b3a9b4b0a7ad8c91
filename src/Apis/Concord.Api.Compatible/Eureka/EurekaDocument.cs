using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Xml;

namespace Concord.Api.Compatible.Eureka;

/// <summary>An answer, with exactly one of these roots.</summary>
internal sealed record EurekaDocument(
    EurekaApplications? Applications = null,
    EurekaApplication? Application = null,
    EurekaInstance? Instance = null
)
{
    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, EurekaJson.Default.EurekaDocument);

    /// <summary>Eureka's JSON mirrors its XML: "@" marks an attribute, "$" text, and an array repeats a name.</summary>
    public byte[] ToXml()
    {
        using var json = JsonDocument.Parse(ToJson());
        using var output = new MemoryStream();
        using (var xml = XmlWriter.Create(output, new() { Encoding = new UTF8Encoding(false) }))
        {
            Write(xml, "$", json.RootElement);
        }

        return output.ToArray();
    }

    private static void Write(XmlWriter xml, string name, JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Array)
        {
            foreach (var item in value.EnumerateArray())
            {
                Write(xml, name, item);
            }
        }
        else if (name is ['@', .. var attribute])
        {
            xml.WriteAttributeString(attribute, value.ToString());
        }
        else if (name != "$")
        {
            xml.WriteStartElement(name == "overriddenStatus" ? "overriddenstatus" : XmlConvert.EncodeLocalName(name));
            Write(xml, "$", value);
            xml.WriteEndElement();
        }
        else if (value.ValueKind == JsonValueKind.Object)
        {
            foreach (var member in value.EnumerateObject().OrderBy(static one => one.NameEquals("$")))
            {
                Write(xml, member.Name, member.Value);
            }
        }
        else
        {
            // One instance with a control character must not break the list for everybody.
            xml.WriteString(
                new([.. value.ToString().Where(static c => XmlConvert.IsXmlChar(c) || char.IsSurrogate(c))])
            );
        }
    }
}

internal sealed record EurekaApplication(string Name, IReadOnlyList<EurekaInstance> Instance);

/// <param name="StatusCounts">A client compares it with its own copy after it has applied a delta.</param>
internal sealed record EurekaApplications(
    [property: JsonPropertyName("versions__delta")] string Version,
    [property: JsonPropertyName("apps__hashcode")] string StatusCounts,
    IEnumerable<EurekaApplication> Application
)
{
    public static EurekaApplications Of(IEnumerable<EurekaInstance> listed, IEnumerable<string> allStatuses) =>
        new(
            "1",
            string.Concat(
                allStatuses
                    .CountBy(static status => status)
                    .Select(static one => $"{one.Key}_{one.Value}_")
                    .Order(StringComparer.Ordinal)
            ),
            listed.GroupBy(static one => one.App, static (app, instances) => new EurekaApplication(app, [.. instances]))
        );
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(EurekaDocument))]
[JsonSerializable(typeof(JsonElement))]
internal sealed partial class EurekaJson : JsonSerializerContext;

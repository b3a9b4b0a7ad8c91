using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Google.Protobuf.Reflection;

namespace Concord.Api.Etcd.Json;

/// <summary>
/// Converts the JSON of clients so that the parser of the messages reads it correctly. The parser reads numbers as
/// floating point, so the id of a lease above 2^53 would change. It also knows only one form of base64. But the JSON
/// mapping of protobuf allows 64-bit numbers without quotation marks, and both alphabets of base64, with and without
/// padding.
/// </summary>
internal static class JsonRequests
{
    private static readonly SearchValues<char> Base64Characters = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/= "
    );

    public static string Normalise(JsonElement request, MessageDescriptor type)
    {
        var buffer = new ArrayBufferWriter<byte>();
        try
        {
            using var writer = new Utf8JsonWriter(buffer);
            Write(writer, request, type);
        }
        catch (InvalidOperationException error)
        {
            // A name or a text is not valid Unicode.
            throw new JsonException(error.Message, error);
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    private static void Write(Utf8JsonWriter writer, JsonElement element, MessageDescriptor type)
    {
        if (element.ValueKind != JsonValueKind.Object)
        {
            Copy(writer, element);
            return;
        }

        var fields = type.Fields.InDeclarationOrder();
        writer.WriteStartObject();
        foreach (var property in element.EnumerateObject())
        {
            // Unknown fields are ignored.
            if (
                fields.FirstOrDefault(field =>
                    property.NameEquals(field.JsonName) || property.NameEquals(field.Name)
                ) is
                { } known
            )
            {
                writer.WritePropertyName(known.Name);
                Write(writer, property.Value, known);
            }
        }

        writer.WriteEndObject();
    }

    /// <summary>Keeps the text as it is. The writer would escape characters, which takes six bytes for each.</summary>
    private static void Copy(Utf8JsonWriter writer, JsonElement value) =>
        writer.WriteRawValue(JsonMarshal.GetRawUtf8Value(value), skipInputValidation: true);

    private static void Write(Utf8JsonWriter writer, JsonElement value, FieldDescriptor field)
    {
        if (value.ValueKind == JsonValueKind.Array && field is { IsRepeated: true })
        {
            writer.WriteStartArray();
            foreach (var item in value.EnumerateArray())
            {
                Write(writer, item, field);
            }

            writer.WriteEndArray();
            return;
        }

        switch (field.FieldType)
        {
            case FieldType.Message when !field.IsMap:
                Write(writer, value, field.MessageType);
                break;
            case FieldType.Bytes when value.ValueKind == JsonValueKind.String:
                writer.WriteRawValue($"\"{PlainBase64(value.GetString()!)}\"", skipInputValidation: true);
                break;
            case FieldType.Int64
            or FieldType.UInt64
            or FieldType.SInt64
            or FieldType.Fixed64
            or FieldType.SFixed64
                when value.ValueKind == JsonValueKind.Number
                    && value.GetRawText().AsSpan().IndexOfAny('.', 'e', 'E') < 0:
                writer.WriteStringValue(value.GetRawText());
                break;
            default:
                Copy(writer, value);
                break;
        }
    }

    private static string PlainBase64(string text)
    {
        var plain = text.Replace('-', '+')
            .Replace('_', '/')
            .Replace("\r", "", StringComparison.Ordinal)
            .Replace("\n", "", StringComparison.Ordinal)
            .TrimEnd('=');
        plain = plain.PadRight((plain.Length + 3) / 4 * 4, '=');
        return plain.AsSpan().ContainsAnyExcept(Base64Characters)
            ? throw new JsonException("bytes must be written in base64")
            : plain;
    }
}

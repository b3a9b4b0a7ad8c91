using System.Text.Json;
using System.Text.Json.Serialization;

namespace Concord.Api.Etcd.Json;

/// <summary>
/// Refuses a request that is not an object at once. The parser makes all values that have arrived before it returns the
/// first one. A value such as "0" then takes a hundred times its size, and only objects count with that much.
/// </summary>
internal sealed class RequestObjects : JsonConverter<JsonElement>
{
    public override JsonElement Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.TokenType == JsonTokenType.StartObject
            ? JsonElement.ParseValue(ref reader)
            : throw new JsonException("Expected an object");

    public override void Write(Utf8JsonWriter writer, JsonElement value, JsonSerializerOptions options) =>
        value.WriteTo(writer);
}

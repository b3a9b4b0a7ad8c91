using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Concord.Configuration.Delivery;

/// <summary>
/// The difference between two versions of typed settings, as a list of values with their paths. It compares the JSON
/// that clients get, so it needs no knowledge of types or schemas.
/// </summary>
/// <remarks>
/// A value only ever replaces another one. An array, or an object with other members, is replaced whole. So a client
/// needs one operation, and ends with the members in the order of a full answer.
/// </remarks>
public static class TypedPatch
{
    /// <summary>Null if the settings themselves are no longer.</summary>
    public static byte[]? Between(JsonElement before, JsonElement after)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartArray();
            Write(json, [], before, after);
            json.WriteEndArray();
        }

        return buffer.WrittenCount < TextOf(after).Length ? buffer.WrittenSpan.ToArray() : null;
    }

    private static void Write(Utf8JsonWriter json, List<string> path, JsonElement before, JsonElement after)
    {
        if (TextOf(before).SequenceEqual(TextOf(after)))
        {
            return;
        }

        if (!HaveSameMembers(before, after))
        {
            json.WriteStartObject();
            json.WriteStartArray("path");
            path.ForEach(json.WriteStringValue);
            json.WriteEndArray();
            json.WritePropertyName("value");
            json.WriteRawValue(TextOf(after), skipInputValidation: true);
            json.WriteEndObject();
            return;
        }

        foreach (var (old, present) in before.EnumerateObject().Zip(after.EnumerateObject()))
        {
            path.Add(present.Name);
            Write(json, path, old.Value, present.Value);
            path.RemoveAt(path.Count - 1);
        }
    }

    private static bool HaveSameMembers(JsonElement before, JsonElement after) =>
        (before.ValueKind, after.ValueKind) is (JsonValueKind.Object, JsonValueKind.Object)
        && NamesOf(before).SequenceEqual(NamesOf(after));

    private static IEnumerable<string> NamesOf(JsonElement value) =>
        value.EnumerateObject().Select(static one => one.Name);

    private static ReadOnlySpan<byte> TextOf(JsonElement value) => JsonMarshal.GetRawUtf8Value(value);
}

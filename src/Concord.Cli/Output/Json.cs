using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Concord.Client.Configs;

namespace Concord.Cli.Output;

/// <summary>JSON for scripts.</summary>
internal static class Json
{
    public static void Write<T>(TextWriter writer, T value, JsonTypeInfo<T> type)
    {
        writer.Write(JsonSerializer.Serialize(value, type));
        writer.Write('\n');
    }

    /// <summary>Protobuf has an empty text for a missing value, whereas the output leaves the field out.</summary>
    public static string? Optional(string text) => text.Length > 0 ? text : null;

    public static long? Optional(long number) => number == 0 ? null : number;

    public static DateTimeOffset? OptionalTime(long unixMs) =>
        unixMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(unixMs) : null;
}

/// <summary>Writes a path as one string, in the form that every command accepts.</summary>
internal sealed class ConfigurationPathConverter : JsonConverter<ConfigurationPath>
{
    public override ConfigurationPath Read(
        ref Utf8JsonReader reader,
        Type typeToConvert,
        JsonSerializerOptions options
    ) => ConfigurationPath.Parse(reader.GetString()!);

    public override void Write(Utf8JsonWriter writer, ConfigurationPath value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());
}

/// <summary>Times in UTC, to the millisecond.</summary>
internal sealed class UtcTimeConverter : JsonConverter<DateTimeOffset>
{
    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetDateTimeOffset();

    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
        writer.WriteStringValue(
            value.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", System.Globalization.CultureInfo.InvariantCulture)
        );
}

using System.Text.Json;
using System.Text.Json.Serialization;

namespace Concord.Configuration.Model;

/// <summary>Gives an enum the same words in stored records and in the REST API.</summary>
public sealed class CamelCaseEnum<T>() : JsonStringEnumConverter<T>(JsonNamingPolicy.CamelCase)
    where T : struct, Enum;

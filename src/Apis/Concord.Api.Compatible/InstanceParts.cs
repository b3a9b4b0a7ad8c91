using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Concord.Registry;
using Concord.Registry.Model;

namespace Concord.Api.Compatible;

/// <summary>What the APIs of other systems show of an instance.</summary>
internal static class InstanceParts
{
    /// <summary>Null if the instance came through another API.</summary>
    public static T? SourceAs<T>(this RegistryInstance instance, string api, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return instance.Record.Source is { Json: { } json } source && source.Api == api
                ? JsonSerializer.Deserialize(json, type)
                : null;
        }
        catch (JsonException)
        {
            // A plain put can store any text. Concord's own fields still describe the instance.
            return null;
        }
    }

    /// <summary>A service may have the right to register without the right to see its instances.</summary>
    public static bool MayKnow(this RegistryRights rights, RegistryInstance instance) =>
        rights.MaySee(instance) || rights.MayRegister(instance.Service, instance.Id, instance.Environment);

    /// <summary>For APIs in which an instance has one address. Null if it has none.</summary>
    public static InstanceEndpoint? MainEndpoint(this RegistryInstance instance) =>
        instance.Record.Endpoints is [var first, ..] all
            ? all.FirstOrDefault(static one => one.Name == InstanceEndpoint.DefaultName) ?? first
            : null;

    /// <summary>The metadata, with the fields that other systems keep there by convention.</summary>
    public static Dictionary<string, string> ShownMetadata(this RegistryInstance instance)
    {
        var record = instance.Record;
        var metadata = record.Metadata.ToDictionary();
        Add("zone", record.Zone);
        Add("region", record.Region);
        Add("version", record.Version);
        Add("secure", instance.MainEndpoint()?.Scheme == Uri.UriSchemeHttps ? "true" : "");
        return metadata;

        void Add(string key, string value)
        {
            if (value.Length > 0)
            {
                metadata.TryAdd(key, value);
            }
        }
    }
}

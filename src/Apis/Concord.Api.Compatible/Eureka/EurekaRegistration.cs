using System.Globalization;
using System.Text.Json;
using Concord.Registry.Model;

namespace Concord.Api.Compatible.Eureka;

/// <summary>Reads a registration. Clients write numbers and booleans with or without quotes.</summary>
internal static class EurekaRegistration
{
    public static EurekaInstance Read(JsonElement body)
    {
        try
        {
            return ReadInstance(body.Part("instance"));
        }
        catch (InvalidOperationException)
        {
            throw AdapterErrors.Invalid("A text in the body is not valid Unicode.", "instance", "Send UTF-8.");
        }
    }

    public static Registration ToRegistration(this EurekaInstance instance, string environment)
    {
        // Spring's callers prefer the secure port, so it becomes the main endpoint.
        (string Scheme, EurekaPort Port)[] ports = [("https", instance.SecurePort), ("http", instance.Port)];
        return new ForeignInstance(instance.App, instance.InstanceId)
        {
            Source = new(EurekaInstance.Api, JsonSerializer.Serialize(instance, EurekaJson.Default.EurekaInstance)),
            Environment = environment,
            Endpoints =
            [
                .. ports
                    .Where(static one => one.Port is { Enabled: "true", Number: not 0 })
                    .Select(
                        (one, i) =>
                            InstanceEndpoint.From(
                                i == 0 ? "" : one.Scheme,
                                one.Scheme,
                                instance.HostName,
                                one.Port.Number,
                                "instance"
                            )
                    ),
            ],
            Metadata = instance.Metadata,
            State = EurekaInstance.StateOf(instance.Status),
        }.ToRegistration();
    }

    private static EurekaInstance ReadInstance(JsonElement json)
    {
        var (app, host, lease) = (Required("app"), Required("hostName"), new EurekaLease());
        return new(
            json.Text("instanceId") ?? json.Part("dataCenterInfo").Part("metadata").Text("instance-id") ?? host,
            app.ToUpperInvariant(),
            host,
            json.Text("ipAddr") ?? host,
            Port("port", isEnabled: true),
            Port("securePort", isEnabled: false),
            json.Text("vipAddress") ?? app.ToLowerInvariant(),
            json.Text("secureVipAddress") ?? app.ToLowerInvariant(),
            json.Part("metadata") is { ValueKind: JsonValueKind.Object } metadata
                ? metadata
                    .EnumerateObject()
                    // "@class" names a Java type, and XML could not express the others.
                    .Where(static one => one.Name is not ("" or "$" or ['@', ..]))
                    .DistinctBy(static one => one.Name)
                    .ToDictionary(static one => one.Name, static one => TextOf(one.Value))
                : [],
            new(
                Seconds("renewalIntervalInSecs", lease.RenewalIntervalInSecs),
                Seconds("durationInSecs", lease.DurationInSecs)
            ),
            json.Text("status") ?? "UP"
        )
        {
            AppGroupName = json.Text("appGroupName"),
            HomePageUrl = json.Text("homePageUrl"),
            StatusPageUrl = json.Text("statusPageUrl"),
            HealthCheckUrl = json.Text("healthCheckUrl"),
            SecureHealthCheckUrl = json.Text("secureHealthCheckUrl"),
            LastDirtyTimestamp = Number(json.Text("lastDirtyTimestamp"), "lastDirtyTimestamp"),
        };

        string Required(string name) =>
            json.Text(name) ?? throw AdapterErrors.Invalid($"Missing {name}.", name, $"Set instance.{name}.");

        int Seconds(string name, int usual) =>
            Number(json.Part("leaseInfo").Text(name), name) is > 0 and var seconds
                ? (int)Math.Clamp(seconds, RegistryLimits.TtlSecondsMin, RegistryLimits.TtlSecondsMax)
                : usual;

        EurekaPort Port(string name, bool isEnabled)
        {
            var port = json.Part(name);
            var number = Number(port.ValueKind == JsonValueKind.Object ? port.Text("$") : json.Text(name), name);
            isEnabled = bool.TryParse(port.Text("@enabled"), out var said) ? said : isEnabled;
            return new(int.CreateSaturating(number ?? 0), isEnabled ? "true" : "false");
        }
    }

    private static JsonElement Part(this JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var part) ? part : default;

    /// <summary>Null if it is missing or empty.</summary>
    private static string? Text(this JsonElement json, string name) =>
        TextOf(json.Part(name)) is { Length: > 0 } text ? text : null;

    private static string TextOf(JsonElement value) =>
        value.ValueKind is JsonValueKind.True or JsonValueKind.False ? value.GetRawText() : value.ToString();

    private static long? Number(string? text, string field) =>
        text is null ? null
        : long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number
        : throw AdapterErrors.Invalid($"'{field}' is not a whole number.", field, "Send a number.");
}

using System.Globalization;
using System.Text.Json;
using Concord.Registry.Model;

namespace Concord.Api.Compatible.Eureka;

/// <summary>Reads a registration. Clients write numbers and booleans with or without quotes.</summary>
internal static class EurekaRegistration
{
    /// <summary>The body itself tells the format, because not all clients name it.</summary>
    public static async Task<EurekaInstance> ReadAsync(Stream body, CancellationToken cancellation)
    {
        using var copy = new MemoryStream();
        await body.CopyToAsync(copy, cancellation);
        copy.Position = 0;
        return Read(
            copy.GetBuffer().AsSpan(0, (int)copy.Length).TrimStart("\uFEFF \t\r\n"u8) is [(byte)'<', ..]
                ? EurekaXml.Read(copy)
                : await AdapterRequests.ParseJsonAsync(copy, EurekaJson.Default.JsonElement, cancellation)
        );
    }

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

    /// <summary>Each environment stands for a Eureka of its own. Eureka ignores the case of an application.</summary>
    /// <param name="environment">Concord's name for it.</param>
    public static ForeignIdentity Identity(string app, string id, string environment) =>
        new(EurekaInstance.Api, app.ToUpperInvariant(), id, environment, Scope: environment);

    /// <param name="environment">Concord's name for it.</param>
    public static Registration ToRegistration(this EurekaInstance instance, string environment)
    {
        // Spring's callers prefer the secure port, so it becomes the main endpoint.
        (string Scheme, EurekaPort Port)[] ports = [("https", instance.SecurePort), ("http", instance.Port)];
        var state = EurekaInstance.StateOf(instance.Status);
        return new ForeignInstance(instance.App, instance.InstanceId)
        {
            Source = new(EurekaInstance.Api, JsonSerializer.Serialize(instance, EurekaJson.Default.EurekaInstance))
            {
                Scope = environment,
            },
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
            // As in Eureka, an override does not hide that the instance is down or starting.
            State =
                state == InstanceState.Draining && instance.OverriddenStatus == EurekaInstance.Up
                    ? InstanceState.Passing
                    : state,
        }.ToRegistration() with
        {
            // Netflix' client sets the first time when its process starts, and the second at each change.
            Nonce = Math.Max(
                0,
                instance.LastUpdatedTimestamp > 0 ? instance.LastUpdatedTimestamp : instance.LastDirtyTimestamp ?? 0
            ),
        };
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
            // The field is only informative, so a malformed value is no reason for a refusal.
            LastUpdatedTimestamp = long.TryParse(
                json.Text("lastUpdatedTimestamp"),
                CultureInfo.InvariantCulture,
                out var at
            )
                ? at
                : 0,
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

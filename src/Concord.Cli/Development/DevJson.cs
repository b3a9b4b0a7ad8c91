using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Protocol.V1;

namespace Concord.Cli.Development;

/// <summary>The answer to a poll if the settings have not changed.</summary>
internal sealed record PollHead(string Id, string Version, long Release, long Revision);

internal sealed record EndpointBody(string? Scheme, string? Host, int Port, string? Name);

/// <summary>A registration. A report of a state has its last three fields.</summary>
internal sealed record RegistrationBody(
    IReadOnlyList<EndpointBody>? Endpoints,
    string? Zone,
    string? Region,
    string? Version,
    int? Weight,
    IReadOnlyList<string>? Tags,
    Dictionary<string, string>? Metadata,
    string? State,
    string? Reason,
    long Generation
)
{
    public InstanceRegistration ToMessage(string service, string id, InstanceState state) =>
        new()
        {
            Service = service,
            Id = id,
            Endpoints =
            {
                (Endpoints ?? []).Select(static one => new ServiceEndpoint
                {
                    Scheme = one.Scheme ?? "",
                    Host = one.Host ?? "",
                    Port = one.Port,
                    Name = one.Name ?? "",
                }),
            },
            Zone = Zone ?? "",
            Region = Region ?? "",
            Version = Version ?? "",
            Weight = Weight ?? LocalInstances.DefaultWeight,
            Tags = { Tags ?? [] },
            Metadata = { Metadata ?? [] },
            State = state,
            Reason = Reason ?? "",
        };
}

internal sealed record InstanceBody(
    string Service,
    string Id,
    IReadOnlyList<EndpointBody> Endpoints,
    string? Zone,
    string? Region,
    string? Version,
    int Weight,
    IReadOnlyList<string> Tags,
    IReadOnlyDictionary<string, string> Metadata,
    string State
)
{
    public static InstanceBody Of(ServiceInstance one) =>
        new(
            one.Service,
            one.Id,
            [.. one.Endpoints.Select(static at => new EndpointBody(at.Scheme, at.Host, at.Port, at.Name))],
            Output.Json.Optional(one.Zone),
            Output.Json.Optional(one.Region),
            Output.Json.Optional(one.Version),
            one.Weight,
            one.Tags,
            one.Metadata,
            JsonNamingPolicy.CamelCase.ConvertName($"{one.State}")
        );
}

internal sealed record InstancesBody(IReadOnlyList<InstanceBody> Instances, long Revision, string View);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(PollHead))]
[JsonSerializable(typeof(RegistrationBody))]
[JsonSerializable(typeof(InstancesBody))]
internal sealed partial class DevJson : JsonSerializerContext;

using System.Text.Json;
using System.Text.Json.Serialization;

namespace Concord.Api.Compatible.Consul;

/// <summary>The body of a registration. Any field may be missing or null.</summary>
internal sealed record ServiceDefinition(
    string? Name = null,
    string? ID = null,
    string? Kind = null,
    string? Address = null,
    int? Port = null,
    string?[]? Tags = null,
    Dictionary<string, string?>? Meta = null,
    Dictionary<string, AddressDefinition?>? TaggedAddresses = null,
    [property: JsonPropertyName("tagged_addresses")]
        Dictionary<string, AddressDefinition?>? TaggedAddressesAlias = null,
    WeightsBody? Weights = null,
    CheckDefinition? Check = null,
    CheckDefinition?[]? Checks = null,
    ConnectDefinition? Connect = null
)
{
    /// <summary>Most clients can name no datacenter when they register.</summary>
    public const string EnvironmentKey = "concord-environment";

    /// <param name="node">The address of the caller. Ids are unique only within a node.</param>
    public ConsulRegistration Read(string node, string environment)
    {
        if (!string.IsNullOrEmpty(Kind) || Connect is { Native: true } or { SidecarService: not null })
        {
            throw AdapterErrors.Invalid("Concord has no service mesh.", "Connect", "Leave out Kind and Connect.");
        }

        var service = new ServiceBody(
            (string.IsNullOrEmpty(ID) ? Name : ID) ?? "",
            Name ?? "",
            [.. Tags?.OfType<string>() ?? []],
            Address ?? "",
            Port ?? 0,
            Meta?.ToDictionary(static one => one.Key, static one => one.Value ?? "") ?? [],
            Weights ?? new(),
            TaggedAddresses: (TaggedAddresses ?? TaggedAddressesAlias) is { Count: > 0 } tagged
                ? tagged.ToDictionary(
                    static one => one.Key,
                    static one => new AddressBody(one.Value?.Address ?? "", one.Value?.Port ?? 0)
                )
                : null
        );

        // As in Consul, several checks are numbered, and the last one with an id counts.
        var given = (Checks ?? []).Prepend(Check).OfType<CheckDefinition>().Where(static one => one.IsGiven()).ToList();
        var checks = given
            .Select((one, at) => one.ToCheck($"service:{service.ID}{(given.Count > 1 ? $":{at + 1}" : "")}"))
            .Select(one => one.OnHostOf(node, service))
            .GroupBy(static one => one.Label.ID, static (_, same) => same.Last());
        return new(
            node,
            service,
            ForeignIdentity.NameOf(service.Meta.GetValueOrDefault(EnvironmentKey, environment)),
            [.. checks]
        );
    }
}

internal sealed record AddressDefinition(string? Address = null, int? Port = null);

internal sealed record ConnectDefinition(bool? Native = null, JsonElement? SidecarService = null);

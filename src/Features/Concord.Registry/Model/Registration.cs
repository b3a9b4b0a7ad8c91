using System.Collections.Immutable;

namespace Concord.Registry.Model;

/// <summary>The description that an instance gives of itself, after validation.</summary>
public sealed record Registration(string Service, string Id)
{
    public required IReadOnlyList<InstanceEndpoint> Endpoints { get; init; }

    /// <inheritdoc cref="RegistryInstance.Environment"/>
    public string Environment { get; init; } = "";

    public required string Zone { get; init; }

    public required string Region { get; init; }

    public required string Version { get; init; }

    public required int Weight { get; init; }

    /// <summary>Sorted and without duplicates.</summary>
    public required IReadOnlyList<string> Tags { get; init; }

    public required IReadOnlyDictionary<string, string> Metadata { get; init; }

    public required InstanceState State { get; init; }

    public required string Reason { get; init; }

    public required bool Persistent { get; init; }

    public required HealthCheck? Check { get; init; }

    /// <summary>
    /// Takes the place of <see cref="Check"/> for a persistent instance with several checks, or with
    /// <see cref="CheckRequests"/>. It is never empty, and <see cref="State"/> must be that of the worst check.
    /// </summary>
    public IReadOnlyList<InstanceCheck>? Checks { get; init; }

    /// <summary>By the id of the check.</summary>
    public IReadOnlyDictionary<string, CheckRequest> CheckRequests { get; init; } =
        ImmutableDictionary<string, CheckRequest>.Empty;

    /// <summary>The agent through which the instance was registered. Null if there was none.</summary>
    public string? Node { get; init; }

    /// <summary>A random number that is the same in all attempts of a client. 0 if the client sends none.</summary>
    public long Nonce { get; init; }

    /// <summary>A number that grows with each stream of the client. 0 if the client sends none.</summary>
    public long Attempt { get; init; }

    /// <summary>A stream keeps the instance alive, so a later stream may resume it.</summary>
    public bool IsOnStream { get; init; }

    /// <summary>The client repeats its registration and has no generation, so an operator's drain stays.</summary>
    public bool KeepsDrain { get; init; }

    /// <summary>Null for a registration through Concord's own API.</summary>
    public InstanceSource? Source { get; init; }

    /// <summary>A persistent instance is removed when it has been critical for this long. 0 keeps it.</summary>
    public int RemoveAfterSeconds { get; init; }

    /// <summary>
    /// The revision of the instance from which the registration was made, or 0 if there was none. It fails with
    /// <see cref="RegistryErrorCode.Contention"/> if that has changed since. Null if it does not matter.
    /// </summary>
    public long? BasedOn { get; init; }

    /// <summary>
    /// The registration continues the present one, so an operator's drain stays in any state. This is for clients that
    /// know no generations.
    /// </summary>
    public bool Continues { get; init; }

    /// <summary>True if the instance becomes critical without regular renewals.</summary>
    public bool NeedsRenewal => !Persistent || Check is { Kind: HealthCheckKind.Ttl };

    public static IReadOnlyList<InstanceEndpoint> CheckEndpoints(
        IReadOnlyList<InstanceEndpoint> endpoints,
        string field
    )
    {
        if (endpoints.Count > RegistryLimits.Endpoints)
        {
            throw TooMany(endpoints.Count, RegistryLimits.Endpoints, "endpoints", field);
        }

        return
            endpoints.Count > 1
            && endpoints.GroupBy(static one => one.Name).FirstOrDefault(static group => group.Count() > 1) is { } twice
            ? throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                $"Two endpoints have the name '{twice.Key}'.",
                field,
                "Give each endpoint its own name, such as http and metrics."
            )
            : endpoints;
    }

    public static IReadOnlyList<InstanceCheck> CheckChecks(IReadOnlyList<InstanceCheck> checks, string field) =>
        checks.Count > RegistryLimits.Checks
            ? throw TooMany(checks.Count, RegistryLimits.Checks, "checks", field)
            : checks;

    public static IReadOnlyList<string> CheckTags(IReadOnlyCollection<string> tags, string field) =>
        tags.Count > RegistryLimits.Tags ? throw TooMany(tags.Count, RegistryLimits.Tags, "tags", field)
        : tags.Count == 0 ? []
        : [.. tags.Select(tag => RegistryNames.RequiredWord(tag, field)).Distinct().Order(StringComparer.Ordinal)];

    public static IReadOnlyDictionary<string, string> CheckMetadata(
        IReadOnlyCollection<KeyValuePair<string, string>> metadata,
        string field
    )
    {
        if (metadata.Count == 0)
        {
            return ImmutableSortedDictionary<string, string>.Empty;
        }

        if (metadata.Count > RegistryLimits.Metadata)
        {
            throw TooMany(metadata.Count, RegistryLimits.Metadata, "entries", field);
        }

        var checkedOnes = metadata.ToImmutableSortedDictionary(
            entry => RegistryNames.RequiredWord(entry.Key, field),
            entry => RegistryNames.Text(entry.Value, RegistryLimits.MetadataValueCharacters, $"{field}.{entry.Key}"),
            StringComparer.Ordinal
        );
        var characters = checkedOnes.Sum(static entry => entry.Key.Length + entry.Value.Length);
        return characters > RegistryLimits.MetadataCharacters
            ? throw new RegistryException(
                RegistryErrorCode.TooLarge,
                $"The metadata have {characters} characters; at most {RegistryLimits.MetadataCharacters} are allowed.",
                field,
                "Keep only what callers need to select instances. Put the rest into a configuration."
            )
            : checkedOnes;
    }

    private static RegistryException TooMany(int count, int max, string what, string field) =>
        new(RegistryErrorCode.TooMany, $"{count} {what}; at most {max} are allowed.", field, "Leave some out.");
}

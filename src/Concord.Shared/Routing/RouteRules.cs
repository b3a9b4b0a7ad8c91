namespace Concord.Shared.Routing;

/// <summary>
/// How the callers of a service are distributed over its instances. The rules are an ordinary configuration with the
/// name of the service, in the application <see cref="TrafficDocuments.RoutingApplication"/>. It overrides the
/// configuration for all services.
/// </summary>
public sealed record RouteRules
{
    /// <summary>
    /// If less than this percentage of a tier works, some callers go to the next tier. The document may set another
    /// value. The rest of the tier then has 1.4 times its load. Envoy's overprovisioning factor allows the same.
    /// </summary>
    public const int DefaultFailoverBelow = 70;

    /// <summary>No rules: every call may go to every instance.</summary>
    public static RouteRules None { get; } = new();

    /// <summary>
    /// The shares of the callers. An instance belongs to the first share that it fits. An instance that fits none gets
    /// no calls. If a share has no healthy instance, its callers go to the other shares. Empty: there is no split.
    /// </summary>
    public IReadOnlyList<RouteShare> Split { get; init; } = [];

    /// <summary>The key that keeps a caller in the same share.</summary>
    public SplitKey SplitBy { get; init; } = SplitKey.Random;

    /// <summary>
    /// The order in which callers use zones or regions. Instances in none of the steps get no calls. Empty: all
    /// instances are equal.
    /// </summary>
    public IReadOnlyList<FailoverStep> Failover { get; init; } = [];

    /// <summary>
    /// A percentage from 1 to 100. If less than this part of a step's capacity is available, some of its callers use
    /// the next step.
    /// </summary>
    public int FailoverBelow { get; init; } = DefaultFailoverBelow;

    /// <summary>The zones that get no calls, each with the reason.</summary>
    public IReadOnlyDictionary<string, string> Maintenance { get; init; } = new Dictionary<string, string>();
}

/// <summary>The share of the callers that some instances get.</summary>
public sealed record RouteShare
{
    /// <summary>
    /// The name for people and metrics: the name from the document, or else the version, or else "rest".
    /// </summary>
    public required string Name { get; init; }

    /// <summary>In hundredths of a percent.</summary>
    public required int BasisPoints { get; init; }

    /// <summary>
    /// The version of the instances. If it ends with '*', it is the beginning of their version. Empty: any version.
    /// </summary>
    public string Version { get; init; } = "";

    /// <summary>The instances must have all of these tags.</summary>
    public IReadOnlyList<string> Tags { get; init; } = [];

    /// <summary>The instances have this metadata.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();
}

/// <summary>The part of a request that decides about its share.</summary>
/// <param name="Name">The name of the header, cookie or parameter.</param>
public sealed record SplitKey(SplitKeyKind Kind, string Name = "")
{
    public static SplitKey Random { get; } = new(SplitKeyKind.Random);

    public override string ToString() => Name.Length == 0 ? Word(Kind) : $"{Word(Kind)}:{Name}";

    internal static string Word(SplitKeyKind kind) =>
        kind switch
        {
            SplitKeyKind.Random => "random",
            SplitKeyKind.Header => "header",
            SplitKeyKind.Cookie => "cookie",
            SplitKeyKind.Query => "query",
            SplitKeyKind.Address => "address",
            _ => throw new System.Diagnostics.UnreachableException(),
        };
}

public enum SplitKeyKind
{
    /// <summary>Each request is assigned separately.</summary>
    Random,
    Header,
    Cookie,
    Query,

    /// <summary>The caller's address.</summary>
    Address,
}

/// <summary>A step of the failover order.</summary>
/// <param name="Name">The name of the zone or region.</param>
public sealed record FailoverStep(FailoverKind Kind, string Name = "")
{
    public static FailoverStep Any { get; } = new(FailoverKind.Any);

    public override string ToString() =>
        Kind switch
        {
            FailoverKind.OwnZone => "own-zone",
            FailoverKind.OwnRegion => "own-region",
            FailoverKind.Zone => $"zone:{Name}",
            FailoverKind.Region => $"region:{Name}",
            FailoverKind.Any => "any",
            _ => throw new System.Diagnostics.UnreachableException(),
        };
}

public enum FailoverKind
{
    /// <summary>The zone of the caller.</summary>
    OwnZone,

    /// <summary>The region of the caller.</summary>
    OwnRegion,
    Zone,
    Region,
    Any,
}

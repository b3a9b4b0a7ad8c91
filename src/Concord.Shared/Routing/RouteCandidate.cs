namespace Concord.Shared.Routing;

/// <summary>What the rules can ask about an instance.</summary>
internal readonly record struct RouteCandidate(
    string Zone,
    string Region,
    string Version,
    IReadOnlyList<string> Tags,
    IReadOnlyDictionary<string, string> Metadata
);

using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Shared;

/// <summary>An entry of the navigation.</summary>
/// <param name="Place">Relative to the console's root.</param>
/// <param name="Needs">The entry is hidden from those who may not open it.</param>
public sealed record Area(string Name, string Place, Openable Needs = Openable.None);

/// <summary>The navigation, in its order.</summary>
public static class Areas
{
    public static Area Home { get; } = new("Home", "");

    public static Area Applications { get; } = new("Applications", "apps");

    public static Area Flags { get; } = new("Flags", "flags");

    public static Area Feed { get; } = new("Feed", "changes");

    public static Area Reviews { get; } = new("Reviews", "reviews");

    public static Area Rollouts { get; } = new("Rollouts", "rollouts");

    public static Area Releases { get; } = new("Releases", "releases");

    public static Area Services { get; } = new("Registry", "services", Openable.Services);

    public static Area Instances { get; } = new("Instances", "instances");

    public static Area Cluster { get; } = new("Cluster", "cluster");

    public static Area Access { get; } = new("Access", "access", Openable.Access);

    public static Area Audit { get; } = new("Audit", "audit", Openable.Audit);

    public static Area Keys { get; } = new("Key-value store", "keys", Openable.Keys);

    public static Area Webhooks { get; } = new("Webhooks", "webhooks", Openable.Webhooks);

    /// <summary>The main navigation leads to the first area of a group that the visitor may open.</summary>
    public static IReadOnlyList<(string Name, Area[] Areas)> Groups { get; } =
    [
        ("Home", [Home]),
        ("Applications", [Applications]),
        ("Flags", [Flags]),
        ("Changes", [Feed, Reviews, Rollouts, Releases]),
        ("Services", [Services, Instances]),
        ("Admin", [Cluster, Access, Audit, Keys, Webhooks]),
    ];
}

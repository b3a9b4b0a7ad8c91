namespace Concord.WebConsole.Shared;

/// <summary>An entry of the navigation.</summary>
/// <param name="Place">Relative to the console's root.</param>
public sealed record Area(string Name, string Place);

/// <summary>The navigation, in its order.</summary>
public static class Areas
{
    public static Area Home { get; } = new("Home", "");

    public static Area Applications { get; } = new("Applications", "apps");

    public static Area Reviews { get; } = new("Reviews", "reviews");

    public static Area Releases { get; } = new("Releases", "releases");

    public static Area Rollouts { get; } = new("Rollouts", "rollouts");

    public static Area Services { get; } = new("Services", "services");

    public static Area Keys { get; } = new("Keys", "keys");

    public static Area Cluster { get; } = new("Cluster", "cluster");

    public static Area Access { get; } = new("Access", "access");

    public static Area Audit { get; } = new("Audit", "audit");

    public static IReadOnlyList<Area> All { get; } =
    [Home, Applications, Reviews, Releases, Rollouts, Services, Keys, Cluster, Access, Audit];
}

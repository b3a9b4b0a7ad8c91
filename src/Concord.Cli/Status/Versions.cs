using System.Reflection;

namespace Concord.Cli.Status;

/// <summary>The JSON form of <c>concord version</c>.</summary>
internal sealed record Versions(ProgramVersion Client, IReadOnlyList<EndpointVersion> Servers)
{
    public static Versions Of(IEnumerable<EndpointStatus> asked) =>
        new(ProgramVersion.OfThis, [.. asked.Select(EndpointVersion.Of)]);
}

/// <param name="Commit">
/// The commit that the program was built from. Null if it was not built from a git checkout.
/// </param>
internal sealed record ProgramVersion(string Version, string? Commit)
{
    /// <summary>The build writes both into the program, as VERSION+COMMIT.</summary>
    public static ProgramVersion OfThis { get; } =
        Parse(
            typeof(ProgramVersion)
                .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
                .InformationalVersion
        );

    public static ProgramVersion Parse(string text) =>
        text.Split('+', 2) is [var version, var commit] ? new(version, commit) : new(text, null);
}

internal sealed record EndpointVersion
{
    public required string Endpoint { get; init; }

    /// <summary>Null if it did not answer, and for a server of etcd.</summary>
    public string? Version { get; init; }

    /// <summary>The level of etcd's API.</summary>
    public string? EtcdVersion { get; init; }

    public string? Problem { get; init; }

    public static EndpointVersion Of(EndpointStatus asked) =>
        new()
        {
            Endpoint = asked.Endpoint.GetLeftPart(UriPartial.Authority),
            Version = asked.ConcordVersion,
            EtcdVersion = asked.Status?.Version,
            Problem = asked.Problem,
        };
}

using System.Globalization;

namespace Concord.Cli.Status;

/// <summary>The JSON form of <c>concord status</c>.</summary>
internal sealed record ClusterStatus
{
    /// <summary>Every endpoint answered, knows a leader and reports nothing wrong.</summary>
    public required bool Healthy { get; init; }

    public required IReadOnlyList<EndpointJson> Endpoints { get; init; }

    /// <summary>Failing background work. It makes no endpoint unhealthy. Null if no endpoint can tell.</summary>
    public IReadOnlyList<ClusterProblem>? Warnings { get; init; }

    /// <summary>Null if no endpoint can tell, or if the endpoints belong to several clusters.</summary>
    public ClusterVersions? Versions { get; init; }

    public static ClusterStatus Of(IReadOnlyList<EndpointStatus> asked)
    {
        // Any member knows the names of all.
        var names = asked
            .SelectMany(one => one.Members)
            .DistinctBy(member => member.ID)
            .ToDictionary(member => member.ID, member => member.Name);
        EndpointJson[] endpoints = [.. asked.Select(one => EndpointJson.Of(one, names))];

        // A member that is behind may still report what has been repaired since.
        var newest = asked
            .Where(one => one.Warnings is not null)
            .OrderByDescending(one => one.Status!.Header.Revision)
            .DistinctBy(one => one.Status!.Header.ClusterId)
            .ToList();
        var versions = asked
            .Where(one => one.Versions is not null)
            .OrderByDescending(one => one.Status!.RaftAppliedIndex)
            .DistinctBy(one => one.Status!.Header.ClusterId)
            .ToList();
        return new()
        {
            Versions = versions is [var only] ? only.Versions : null,
            Healthy = endpoints.All(one => one.State == "healthy"),
            Endpoints = endpoints,
            Warnings = newest.Count == 0 ? null : [.. newest.SelectMany(one => one.Warnings!)],
        };
    }
}

/// <summary>Background work of the cluster that is failing.</summary>
internal sealed record ClusterProblem(string Kind, string Name, string Summary, string Detail);

/// <summary>If the endpoint did not answer, only the endpoint, the state and the problem are written.</summary>
internal sealed record EndpointJson
{
    public required string Endpoint { get; init; }

    /// <summary>healthy, unhealthy (it answered, but has no leader or reports errors) or unreachable.</summary>
    public required string State { get; init; }

    /// <summary>The level of etcd's API.</summary>
    public string? Version { get; init; }

    public string? ConcordVersion { get; init; }

    public string? ClusterId { get; init; }

    public string? MemberId { get; init; }

    public string? Member { get; init; }

    public bool? IsLeader { get; init; }

    public bool? IsLearner { get; init; }

    public string? LeaderId { get; init; }

    public string? Leader { get; init; }

    public long? Revision { get; init; }

    public ulong? Term { get; init; }

    public ulong? AppliedIndex { get; init; }

    public long? SizeBytes { get; init; }

    public long? SizeInUseBytes { get; init; }

    public long? QuotaBytes { get; init; }

    public double? TookMilliseconds { get; init; }

    public IReadOnlyList<string>? Problems { get; init; }

    public static EndpointJson Of(EndpointStatus asked, IReadOnlyDictionary<ulong, string> names)
    {
        var endpoint = asked.Endpoint.GetLeftPart(UriPartial.Authority);
        if (asked.Status is not { } status)
        {
            return new()
            {
                Endpoint = endpoint,
                State = "unreachable",
                Problems = [asked.Problem!],
            };
        }

        return new()
        {
            Endpoint = endpoint,
            State = status is { Leader: not 0, Errors.Count: 0 } ? "healthy" : "unhealthy",
            Version = status.Version,
            ConcordVersion = asked.ConcordVersion,
            ClusterId = Hex(status.Header.ClusterId),
            MemberId = Hex(status.Header.MemberId),
            Member = NameOf(status.Header.MemberId, names),
            IsLeader = status.Leader == status.Header.MemberId,
            IsLearner = status.IsLearner,
            LeaderId = status.Leader == 0 ? null : Hex(status.Leader),
            Leader = status.Leader == 0 ? null : NameOf(status.Leader, names),
            Revision = status.Header.Revision,
            Term = status.RaftTerm,
            AppliedIndex = status.RaftAppliedIndex,
            SizeBytes = status.DbSize,
            SizeInUseBytes = status.DbSizeInUse,
            QuotaBytes = status.DbSizeQuota == 0 ? null : status.DbSizeQuota,
            TookMilliseconds = Math.Round(asked.Took.TotalMilliseconds, 1),
            Problems = ProblemsOf(status, names),
        };
    }

    private static string[]? ProblemsOf(Protocol.Etcd.StatusResponse status, IReadOnlyDictionary<ulong, string> names)
    {
        string[] problems =
        [
            .. status.Errors.Select(error => ServerProblem.Of(error, member => NameOf(member, names))),
        ];
        if (problems.Length == 0 && status.Leader == 0)
        {
            problems = ["it knows no leader"];
        }

        return problems.Length == 0 ? null : problems;
    }

    private static string NameOf(ulong member, IReadOnlyDictionary<ulong, string> names) =>
        names.GetValueOrDefault(member) is { Length: > 0 } name ? name : Hex(member);

    private static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);
}

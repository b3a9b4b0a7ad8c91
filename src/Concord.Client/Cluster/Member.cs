namespace Concord.Client.Cluster;

/// <summary>One server of the cluster.</summary>
public sealed record Member
{
    public required ulong Id { get; init; }

    /// <summary>Empty until the member has started for the first time.</summary>
    public required string Name { get; init; }

    public required IReadOnlyList<string> PeerUrls { get; init; }

    public required IReadOnlyList<string> ClientUrls { get; init; }

    /// <summary>True for a member that receives all data and has no vote yet.</summary>
    public required bool IsLearner { get; init; }

    /// <summary>
    /// True for a learner that gets its vote automatically when it has caught up. Only
    /// <see cref="ClusterClient.GetMembershipAsync"/> reports it.
    /// </summary>
    public bool BecomesVoter { get; init; }

    /// <summary>The voter that is removed when this member gets its vote; 0: none.</summary>
    public ulong Replaces { get; init; }
}

/// <summary>The members of the cluster that the majority has agreed on.</summary>
/// <param name="LeaderId">0: there is no leader at present.</param>
public sealed record ClusterMembership(ulong ClusterId, ulong LeaderId, IReadOnlyList<Member> Members)
{
    /// <summary>A Redis, etcd or ZooKeeper orders the changes, so the members need no majority.</summary>
    public bool HasEngine { get; init; }
}

/// <summary>The result of a change of members.</summary>
/// <param name="Added">The ids of the added members, in the order of the request.</param>
/// <param name="LeaderId">The leader that the answering member knows; 0: none.</param>
/// <param name="Members">All members after the change.</param>
public sealed record Reconfiguration(IReadOnlyList<ulong> Added, ulong LeaderId, IReadOnlyList<Member> Members);

/// <summary>A member to add. Start its server afterwards, with <c>--initial-cluster-state existing</c>.</summary>
/// <param name="PeerUrls">The addresses at which the other members will reach it.</param>
/// <param name="IsLearner">True: it gets no vote until somebody promotes it. False: it gets its vote when it has caught
/// up.</param>
/// <param name="Replaces">The voter that is removed when this member gets its vote; 0: none.</param>
public sealed record NewMember(IReadOnlyList<string> PeerUrls, bool IsLearner = false, ulong Replaces = 0);

/// <summary>The state of a server, as this server reports it.</summary>
public sealed record MemberStatus
{
    public required ulong MemberId { get; init; }

    public required ulong ClusterId { get; init; }

    /// <summary>The version of etcd's API that the server supports.</summary>
    public required string Version { get; init; }

    /// <summary>The version of the Concord server. Null if the server does not report it; etcd does not.</summary>
    public string? ConcordVersion { get; init; }

    /// <summary>The leader that this member knows; 0: none.</summary>
    public required ulong LeaderId { get; init; }

    public required bool IsLearner { get; init; }

    /// <summary>The newest revision on this server.</summary>
    public required long Revision { get; init; }

    public required ulong Term { get; init; }

    public required ulong AppliedIndex { get; init; }

    public required long SizeBytes { get; init; }

    public required long SizeInUseBytes { get; init; }

    /// <summary>The size of the data at which the server refuses writes; 0 if the server does not report it.</summary>
    public required long QuotaBytes { get; init; }

    /// <summary>The server's error messages.</summary>
    public required IReadOnlyList<string> Errors { get; init; }
}

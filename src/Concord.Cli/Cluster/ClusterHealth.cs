using System.Text.Json.Serialization;
using Concord.Cli.Status;
using Concord.Client;
using Concord.Protocol.V1;

namespace Concord.Cli.Cluster;

/// <summary>What each member says about itself. It is the JSON form of <c>concord cluster status</c>.</summary>
internal sealed class ClusterHealth(ClusterJudgement judgement, IReadOnlyList<MemberHealth> members)
{
    /// <summary>Every member runs, knows a leader and reports nothing wrong.</summary>
    public bool Healthy => members.All(static member => member.State == MemberStates.Healthy);

    public int Voters => judgement.Voters;

    public int HealthyVoters => judgement.HealthyVoters;

    public int Majority => judgement.Majority;

    public int MoreMayFail => judgement.MoreMayFail;

    public IReadOnlyList<MemberHealth> Members => members;

    [JsonIgnore]
    public ClusterJudgement Judgement => judgement;

    /// <summary>Asks every member, whichever endpoints are given.</summary>
    public static async Task<ClusterHealth> AskAsync(Invocation call, CancellationToken stop)
    {
        var cluster = await MembersAsync(call, stop);
        var asked = await Task.WhenAll(cluster.Members.Select(member => AskMemberAsync(call, member, stop)));
        if (asked.Any(static one => one.Status is { LacksSession: true }))
        {
            var own = await EndpointStatus.AskContextAsync(call, stop);
            asked =
            [
                .. asked.Select(one =>
                    (
                        one.Member,
                        Array.Find(own, answer => answer.Status?.Header.MemberId == one.Member.Id) ?? one.Status
                    )
                ),
            ];
        }

        return Of(asked, cluster.HasEngine);
    }

    /// <summary>The committed members. Without a leader, the list comes from any member that answers.</summary>
    private static async Task<ListMembersResponse> MembersAsync(Invocation call, CancellationToken stop)
    {
        try
        {
            return await AgreedMembers.ListAsync(call, stop);
        }
        catch (ConcordException)
        {
            foreach (var endpoint in call.Endpoints)
            {
                var known = await EndpointStatus.AskAsync(call, endpoint, stop);
                if (known.Members.Count > 0)
                {
                    return new() { Members = { known.Members.Select(Converted) } };
                }
            }

            throw;
        }
    }

    private static ClusterMember Converted(Protocol.Etcd.Member member) =>
        new()
        {
            Id = member.ID,
            Name = member.Name,
            PeerUrls = { member.PeerURLs },
            ClientUrls = { member.ClientURLs },
            IsLearner = member.IsLearner,
        };

    private static async Task<(ClusterMember Member, EndpointStatus? Status)> AskMemberAsync(
        Invocation call,
        ClusterMember member,
        CancellationToken stop
    )
    {
        EndpointStatus? status = null;
        foreach (var url in member.ClientUrls)
        {
            status = await EndpointStatus.AskAsync(call, new(url), stop);
            if (status.Status is not null)
            {
                break;
            }
        }

        return (member, status);
    }

    private static ClusterHealth Of(IReadOnlyList<(ClusterMember Member, EndpointStatus? Status)> asked, bool hasEngine)
    {
        var newest = asked.Max(one => one.Status?.Status?.RaftAppliedIndex ?? 0);
        MemberHealth[] all = [.. asked.Select(one => MemberHealth.Of(one.Member, one.Status, newest, NameOf))];
        string[] voters = [.. all.Where(static one => one.Role == "voter").Select(static one => one.State)];
        return new(ClusterJudgement.Of(voters, hasEngine), all);

        string NameOf(ulong id) =>
            asked.Select(one => one.Member).FirstOrDefault(member => member.Id == id) is { Name.Length: > 0 } known
                ? known.Name
                : MemberArguments.Hex(id);
    }
}

/// <summary>If a member does not answer, its unknown fields are left out.</summary>
internal sealed record MemberHealth
{
    public required string Id { get; init; }

    public string? Name { get; init; }

    /// <summary>voter, learner or joining.</summary>
    public required string Role { get; init; }

    /// <summary>One of <see cref="MemberStates"/>. It is unknown if the member did not get the session.</summary>
    public required string State { get; init; }

    public required bool IsLeader { get; init; }

    public required IReadOnlyList<string> PeerUrls { get; init; }

    public required IReadOnlyList<string> ClientUrls { get; init; }

    public long? Revision { get; init; }

    /// <summary>How many applied log entries this member is behind the most advanced member.</summary>
    public ulong? EntriesBehind { get; init; }

    public ulong? Term { get; init; }

    public long? SizeBytes { get; init; }

    public IReadOnlyList<string>? Problems { get; init; }

    public static MemberHealth Of(ClusterMember member, EndpointStatus? asked, ulong newest, Func<ulong, string> nameOf)
    {
        var status = asked?.Status;
        var isOther = status is not null && status.Header.MemberId != member.Id;
        var shown = MemberJson.Of(member, isOther || status?.Leader != member.Id ? 0 : member.Id);
        return new()
        {
            Id = shown.Id,
            Name = shown.Name,
            Role = shown.Role,
            IsLeader = shown.IsLeader,
            State = asked is { LacksSession: true }
                ? MemberStates.Unknown
                : MemberStates.Of(
                    isStarted: asked is not null,
                    answers: status is not null,
                    hasLeader: status is { Leader: not 0 },
                    hasErrors: isOther || status is { Errors.Count: > 0 }
                ),
            PeerUrls = member.PeerUrls,
            ClientUrls = member.ClientUrls,
            Revision = status?.Header.Revision,
            EntriesBehind = newest - status?.RaftAppliedIndex,
            Term = status?.RaftTerm,
            SizeBytes = status?.DbSize,
            Problems =
                asked is null ? null
                : status is null ? [asked.Problem!]
                : isOther
                    ?
                    [
                        $"another member answers at {asked.Endpoint.GetLeftPart(UriPartial.Authority)}: "
                            + $"{MemberArguments.Hex(status.Header.MemberId)}",
                    ]
                : status.Errors.Count > 0 ? [.. status.Errors.Select(error => ServerProblem.Of(error, nameOf))]
                : status.Leader == 0 ? ["it knows no leader"]
                : null,
        };
    }
}

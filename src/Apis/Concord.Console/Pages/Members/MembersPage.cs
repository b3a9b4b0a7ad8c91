using Concord.Protocol.Etcd;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Members;

/// <param name="AskedId">The server that made this page.</param>
public sealed record MembersModel(
    ListMembersResponse Cluster,
    StatusResponse Status,
    IReadOnlyList<AlarmMember> Alarms,
    ulong AskedId,
    MemberAnswers Answers
)
{
    internal ClusterJudgement Judgement =>
        ClusterJudgement.Of(
            [.. Cluster.Members.Where(static one => !one.IsLearner).Select(StateOf)],
            Cluster.HasEngine
        );

    public string Summary => Judgement.Summary;

    /// <summary>As this server sees it. A server that it cannot reach may still work.</summary>
    public string StateOf(ClusterMember member) =>
        MemberStates.Of(
            isStarted: member.Name.Length > 0,
            answers: member.IsReachable && !Answers.Silent.Contains(member.Name),
            hasLeader: Status.Leader != 0,
            hasErrors: Status.Errors.Count > 0
        );

    /// <summary>Null if the member is silent, or if this server has nobody to compare itself with.</summary>
    public long? EntriesBehind(ClusterMember member)
    {
        if (member.Id == AskedId)
        {
            return Status.Leader == AskedId || Answers.Lags.Count > 0 ? Answers.OwnLag : null;
        }

        return Answers.Lags.TryGetValue(member.Name, out var entries) ? entries : null;
    }

    public string NameOf(ulong id) =>
        Cluster.Members.FirstOrDefault(one => one.Id == id) is { Name.Length: > 0 } member
            ? member.Name
            : id.ToString("x", null);
}

/// <summary>The servers of the cluster.</summary>
internal static class MembersPage
{
    public static void Map(PageRoutes pages) =>
        pages.Get("cluster", static async visit => await visit.ShowAsync<Members>(await ReadAsync(visit)));

    public static async Task<MembersModel> ReadAsync(Visit visit)
    {
        var maintenance = new Maintenance.MaintenanceClient(visit.Api);
        var status = await maintenance.StatusAsync(new(), cancellationToken: visit.Aborted);
        var alarms = await maintenance.AlarmAsync(new(), cancellationToken: visit.Aborted);
        var cluster = await new Protocol.V1.Cluster.ClusterClient(visit.Api).ListMembersAsync(
            new(),
            cancellationToken: visit.Aborted
        );
        return new(cluster, status, alarms.Alarms, status.Header.MemberId, await visit.Server.AskMembersAsync());
    }
}

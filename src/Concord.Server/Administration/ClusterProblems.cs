using Concord.Mirrors;
using Concord.Mvcc;
using Concord.Operations;
using Concord.Regions;
using Problem = Concord.Protocol.V1.ListProblemsResponse.Types.Problem;

namespace Concord.Server.Administration;

/// <summary>The leader's background work that is failing. It is replicated, so all members report the same.</summary>
internal static class ClusterProblems
{
    /// <summary>One store can make thousands of mirrors fail, and the answer must fit into a message.</summary>
    private const int NamedPerKindMax = 100;

    /// <summary>Time for an election and an upload, if the interval is short.</summary>
    private static readonly TimeSpan BackupGrace = TimeSpan.FromSeconds(10);

    /// <param name="isRoot">Others get only counts, because names and causes reveal applications and hosts.</param>
    public static IEnumerable<Problem> In(KeySpaceView view, BackupSchedule? backups, bool isRoot)
    {
        var regions = RegionHealth.Read(view);
        var isOverdue = backups is not null && backups.Age > (2 * backups.Interval) + BackupGrace;
        return
        [
            .. Of(
                "backup",
                isOverdue
                    ?
                    [
                        (
                            "schedule",
                            backups!.LastError ?? "See the leader's log. It reports a stalled upload after a minute."
                        ),
                    ]
                    : []
            ),
            .. Of("region", regions.Failures.Select(static one => (one.Name, one.Problem))),
            .. Of(
                "shared release",
                regions.Refused.Select(static one => (one.Target, $"This region cannot publish it: {one.Reason}"))
            ),
            .. Of(
                "mirror",
                StoredMirrors.Failing(view).Select(static one => (one.Name, $"{one.State.Error} {one.State.Remedy}"))
            ),
        ];

        IEnumerable<Problem> Of(string kind, IEnumerable<(string Name, string Detail)> found)
        {
            var all = found.ToList();
            var named = isRoot ? NamedPerKindMax : 0;
            foreach (var (name, detail) in all.Take(named))
            {
                yield return new()
                {
                    Kind = kind,
                    Name = name,
                    Summary = $"The {kind} {name} is failing",
                    Detail = detail,
                };
            }

            if (all.Count > named)
            {
                yield return new()
                {
                    Kind = kind,
                    Summary = all.Count == 1 ? $"A {kind} is failing" : $"{all.Count} {kind}s are failing",
                    Detail = isRoot ? $"Only the first {named} are listed." : "The root role can see the cause.",
                };
            }
        }
    }
}

using Concord.Cli.Output;
using Concord.Protocol.V1;

namespace Concord.Cli.Cluster;

/// <summary>Makes a change of members and tells what was done and what to do next.</summary>
internal static class MembershipReport
{
    /// <param name="newcomers">The members to add, each with the voter that it replaces or null.</param>
    public static async Task<ExitCode> ChangeAsync(
        Invocation call,
        IReadOnlyList<(NewMemberArgument Text, bool IsLearner, ClusterMember? Replaces)> newcomers,
        IReadOnlyList<ClusterMember> leaving,
        CancellationToken stop
    )
    {
        var request = new ReconfigureRequest
        {
            Add =
            {
                newcomers.Select(one => new MemberAddition
                {
                    PeerUrls = { one.Text.PeerUrls },
                    IsLearner = one.IsLearner,
                    Replaces = one.Replaces?.Id ?? 0,
                }),
            },
            Remove = { leaving.Select(member => member.Id) },
        };

        // This comes first, because the cluster may have no quorum between the change and the start of a new member.
        var isOpen =
            newcomers.Count > 0 && !(await call.Client.Auth.AuthStatusAsync(new(), cancellationToken: stop)).Enabled;
        var changed = await call.Client.Cluster.ReconfigureAsync(request, cancellationToken: stop);
        var members = changed.Members;

        // A member that is replaced at its own address has left already.
        var replacedMembers = newcomers.Select(one => one.Replaces).OfType<ClusterMember>();
        leaving = [.. leaving, .. replacedMembers.Where(old => members.All(member => member.Id != old.Id))];
        MemberAdded[] added =
        [
            .. newcomers.Select(
                (one, i) =>
                    new MemberAdded(
                        MemberArguments.Hex(changed.Added[i]),
                        one.Text.Name,
                        one.Text.PeerUrls,
                        one.Replaces is { } replaced ? MemberArguments.Hex(replaced.Id) : null,
                        MemberStartCommand.Of(one.Text, members, isOpen)
                    )
            ),
        ];
        if (call.WantsJson)
        {
            call.WriteJson(
                new MembersChanged
                {
                    Added = added.Length > 0 ? added : null,
                    Removed = leaving.Count > 0 ? [.. leaving.Select(member => MemberArguments.Hex(member.Id))] : null,
                    Members = [.. members.Select(member => MemberJson.Of(member, changed.LeaderId))],
                },
                OutputJson.Pretty.MembersChanged
            );
            return ExitCode.Ok;
        }

        foreach (var member in leaving)
        {
            call.Screen.Line(
                new Ink("- ", Palette.Removed),
                Ink.Strong(MemberArguments.NameOf(member)),
                Ink.Dim($"  {MemberArguments.Hex(member.Id)}  "),
                "removed; stop its process and do not use its data directory again"
            );
        }

        for (var i = 0; i < added.Length; i++)
        {
            Write(call.Screen, added[i], newcomers[i].IsLearner, newcomers[i].Replaces);
        }

        return ExitCode.Ok;
    }

    private static void Write(Screen screen, MemberAdded added, bool isLearner, ClusterMember? replaced)
    {
        var then =
            isLearner ? "added as a learner; 'concord cluster promote' gives it a vote"
            : replaced is { } old ? $"added; it takes the place of {MemberArguments.NameOf(old)} when it has caught up"
            : "added; it gets its vote when it has caught up";
        screen.Line(new Ink("+ ", Palette.Added), Ink.Strong(added.Name), Ink.Dim($"  {added.Id}  "), then);
        screen.Line(
            "  start it on its host (adapt the client addresses, "
                + "the data directory and the names of certificate files if you must):"
        );
        screen.Line($"    {added.Start}");
    }
}

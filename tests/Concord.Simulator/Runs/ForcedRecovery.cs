using Concord.Mvcc;
using Concord.Raft;
using Concord.Simulator.Faults;
using Concord.Simulator.Hosts;
using static Concord.Simulator.Checks.RunCheck;

namespace Concord.Simulator.Runs;

/// <summary>
/// The last part of some runs: all members but one are lost permanently, and the operator forces that one to continue
/// alone. It must have all data of the cluster, take writes and accept a new member.
/// </summary>
internal sealed class ForcedRecovery(Simulation world)
{
    private const long Bound = 30 * RunSettings.Second;

    public void Run()
    {
        // A member that was removed and has not heard of it still calls itself a voter, and lacks what came later.
        var membership = Operators.LeaderOf(world)!.Process!.Raft.Membership;
        var voters = world
            .Hosts.Where(host => host is { IsRunning: true, IsRetired: false } && membership.Voters.Contains(host.Id))
            .ToList();
        var survivor = voters[(int)(world.Figures.Acknowledged % voters.Count)];
        long revision = survivor.Process!.Node.View.Revision;
        world.Trace.Note($"all members but {survivor.Identity.Name} are lost");
        foreach (var host in world.Hosts)
        {
            host.IsRetired = host != survivor;
            host.Crash(CrashKind.PowerLoss);
        }

        survivor.Start(isForced: true);
        Until(
            () => survivor.Process is { Node.IsLeading: true },
            $"{survivor.Identity.Name} was forced to go on alone and does not lead"
        );
        Require(
            survivor.Process!.Node.View.Revision == revision,
            $"{survivor.Identity.Name} went on alone at revision {survivor.Process.Node.View.Revision}, "
                + $"the cluster was at {revision}"
        );

        Write(survivor);

        var added = world.AddHost(Membership.Empty);
        added.Start();
        survivor.Process.ChangeMembership([new(MemberChangeKind.AddLearner, added.Id)], JointMode.Auto);
        Until(
            () => added.Process!.Node.View.Revision == revision + 1,
            $"{added.Identity.Name} does not catch up with {survivor.Identity.Name}"
        );
        world.StateChecks.Compare(survivor);
        world.StateChecks.Compare(added);
        world.Figures.Forced++;
    }

    /// <summary>
    /// A member refuses writes while its replayed log is over the limit and the snapshot is not finished. Only a
    /// refusal is retried, so the write is applied exactly once.
    /// </summary>
    private void Write(SimulatedHost survivor)
    {
        var put = new WriteCommand(new PutOperation("alone"u8.ToArray(), "yes"u8.ToArray()));
        AnswerKind? outcome = AnswerKind.Refused;
        Until(IsWritten, $"{survivor.Identity.Name} leads alone and takes no write");

        bool IsWritten()
        {
            if (outcome == AnswerKind.Refused)
            {
                outcome = null;
                survivor.Process!.Request(new ClientRequest.Propose(put), answer => outcome = answer.Kind);
            }

            return outcome == AnswerKind.Done;
        }
    }

    private void Until(Func<bool> isSo, string otherwise)
    {
        for (long end = world.Events.Now + Bound; !isSo(); world.RunUntil(world.Events.Now + (RunSettings.Second / 10)))
        {
            Require(world.Events.Now < end, $"{otherwise} after {Bound / RunSettings.Second} s");
        }
    }
}

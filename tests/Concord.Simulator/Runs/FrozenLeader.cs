using Concord.Mvcc;
using Concord.Simulator.Faults;
using Concord.Simulator.Hosts;
using static Concord.Simulator.Checks.RunCheck;

namespace Concord.Simulator.Runs;

/// <summary>
/// The last part of some runs: the leader is frozen until its successor has ended a lease. When it wakes up, a renewal
/// of that lease is the first thing that it sees. The clients of a run move to other members too soon for this.
/// </summary>
internal sealed class FrozenLeader(Simulation world)
{
    /// <summary>Enough for an election, and for the lease with the time that a new leader adds.</summary>
    private const long Freeze = 6 * RunSettings.Second;

    public void Run()
    {
        if (Operators.LeaderOf(world) is not { Process: { Raft.Membership.Voters.Count: >= 3 } process } leader)
        {
            return;
        }

        var lease = new LeaseId(world.Workload.NextNumber());
        process.Request(new ClientRequest.Propose(new LeaseGrantCommand(lease, 1)), static _ => { });
        world.RunUntil(world.Events.Now + (RunSettings.Second / 2));

        world.Trace.Note($"{leader.Identity.Name} leads and is frozen");
        leader.PausedUntil = world.Events.Now + Freeze;
        world.RunUntil(leader.PausedUntil - 1);

        bool hasEnded = world.Workload.AnswerChecks.LeaseEnd(lease) is not null;
        ClientAnswer? answer = null;
        process.Request(new ClientRequest.KeepAlive(lease), given => answer = given);
        world.RunUntil(world.Events.Now + RunSettings.Second);
        Require(
            !hasEnded || answer is not { Kind: AnswerKind.Done, Seconds: not null },
            $"{leader.Identity.Name} wakes up and renews lease {lease}, which its successor has ended"
        );
    }
}

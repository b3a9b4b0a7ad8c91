using Concord.Mvcc;
using Concord.Simulator.Faults;
using Concord.Simulator.Hosts;
using static Concord.Simulator.Checks.RunCheck;

namespace Concord.Simulator.Runs;

/// <summary>
/// The last part of some runs: an operator forces one member to continue alone although the others are healthy. That
/// member tells the others that they were removed. They must not believe it, not even while one of them restarts and
/// the rest has no leader.
/// </summary>
internal sealed class ForcedByMistake(Simulation world)
{
    private const long Bound = 30 * RunSettings.Second;

    /// <summary>Several election timeouts.</summary>
    private const long Outage = 5 * RunSettings.Second;

    public void Run()
    {
        var voters = Operators
            .LeaderOf(world)!
            .Process!.Raft.Membership.Voters.Select(voter => world.Hosts[(int)voter.Value - 1])
            .ToList();
        if (voters.Count < 3)
        {
            return;
        }

        var apart = voters[(int)(world.Figures.Acknowledged % voters.Count)];
        voters.Remove(apart);
        world.Trace.Note($"{apart.Identity.Name} is forced to go on alone, and the others are well");
        apart.IsApart = true;
        apart.Crash(CrashKind.Kill);
        apart.Start(isForced: true);
        world.Figures.Forced++;

        world.Trace.Note($"{voters[0].Identity.Name} is restarted");
        voters[0].Crash(CrashKind.Kill);
        world.RunUntil(world.Events.Now + Outage);

        // A restart that was planned during the faults may have come first.
        Nemesis.StartAgain(voters[0]);
        Until(() => IsWritten(voters[0]), $"without {apart.Identity.Name} the others take no write");
    }

    private bool IsWritten(SimulatedHost member)
    {
        ClientAnswer? answer = null;
        member.Process?.Request(
            new ClientRequest.Propose(new WriteCommand(new PutOperation("together"u8.ToArray(), "yes"u8.ToArray()))),
            given => answer = given
        );
        world.RunUntil(world.Events.Now + RunSettings.Second);
        return answer is { Kind: AnswerKind.Done };
    }

    private void Until(Func<bool> isSo, string otherwise)
    {
        for (long end = world.Events.Now + Bound; !isSo(); )
        {
            Require(world.Events.Now < end, $"{otherwise} after {Bound / RunSettings.Second} s");
        }
    }
}

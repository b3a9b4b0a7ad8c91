using System.Text;
using Concord.Mvcc;
using Concord.Simulator.Hosts;
using static Concord.Simulator.Checks.RunCheck;

namespace Concord.Simulator.Runs;

/// <summary>
/// The last part of some runs with a store: the store fails over to a replica that lacks the last writes. The servers
/// have these writes, and write them back.
/// </summary>
internal sealed class StoreFailover(Simulation world)
{
    private const long Bound = 30 * RunSettings.Second;
    private const int Writes = 10;

    public void Run()
    {
        if (
            world.Store is not { } store
            || Leader() is not { } leader
            || !leader.Process!.Raft.Membership.Voters.Contains(store.Id)
        )
        {
            return;
        }

        for (var i = 0; i < Writes; i++)
        {
            Write($"before{i}");
        }

        var lost = 1 + (int)(world.Figures.Acknowledged % Writes);
        world.Trace.Note($"the store fails over and lacks its last {lost} writes");
        store.FailOver(lost);
        Write("after");
        foreach (var host in world.Hosts.Where(static host => host is { IsRunning: true, IsRetired: false }))
        {
            Until(
                () =>
                    host.Process is { } process
                    && Enumerable.Range(0, Writes).All(i => Has(process, $"before{i}"))
                    && Has(process, "after"),
                $"{host.Identity.Name} lacks writes that the store had acknowledged and lost"
            );
        }

        world.Figures.Failovers++;
    }

    private static bool Has(HostProcess process, string key) =>
        process.Node.View.Get(Encoding.UTF8.GetBytes(key)) is not null;

    private SimulatedHost? Leader() =>
        world.Hosts.FirstOrDefault(static host => host is { IsRunning: true, Process.Node.IsLeading: true });

    private void Write(string key)
    {
        ClientAnswer? answer = null;
        Until(
            () =>
            {
                if (answer is null or { Kind: not AnswerKind.Done } && Leader() is { } leader)
                {
                    answer = null;
                    leader.Process!.Request(
                        new ClientRequest.Propose(
                            new WriteCommand(new PutOperation(Encoding.UTF8.GetBytes(key), "yes"u8.ToArray()))
                        ),
                        given => answer = given
                    );
                    world.RunUntil(world.Events.Now + RunSettings.Second);
                }

                return answer is { Kind: AnswerKind.Done };
            },
            $"the write of {key} does not succeed"
        );
    }

    private void Until(Func<bool> isSo, string otherwise)
    {
        for (long end = world.Events.Now + Bound; !isSo(); world.RunUntil(world.Events.Now + (RunSettings.Second / 10)))
        {
            Require(world.Events.Now < end, $"{otherwise} after {Bound / RunSettings.Second} s");
        }
    }
}

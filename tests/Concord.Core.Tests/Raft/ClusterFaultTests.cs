namespace Concord.Tests.Raft;

/// <summary>
/// Runs clusters of three to five members with lost, repeated and reordered messages, partitions, crashes that lose
/// unflushed writes, snapshots, membership changes and leadership transfers. Each message is encoded and decoded. The
/// seed determines the run.
/// </summary>
public sealed class ClusterFaultTests
{
    [SystemTest]
    [Fact]
    public void Safety_holds_in_every_step_and_the_group_recovers_when_faults_end()
    {
        ulong seeds = Tier.IsLong ? 5_000UL : 40UL;
        var total = new WorldFigures();
        for (ulong seed = 1; seed <= seeds; seed++)
        {
            total.Add(Run(seed, steps: 4_000));
        }

        // The runs must contain enough events to prove something.
        int each = (int)seeds;
        Assert.True(
            total.Leaders > 3 * each
                && total.Committed > 20 * each
                && total.Configurations > 2 * each
                && total.Joint > each / 4
                && total.Snapshots > each / 4
                && total.Transfers > each / 4
                && total.LostWrites > each
                && total.ReadsByLeader > each
                && total.ReadsByOthers > each,
            total.ToString()
        );
    }

    /// <summary>Each of these seeds has once failed. The commit that added it gives the reason.</summary>
    [Theory]
    [InlineData(1)]
    public void Found_seeds_stay_fixed(ulong seed) => Run(seed, steps: 4_000);

    private static WorldFigures Run(ulong seed, int steps)
    {
        var world = new FaultyWorld(seed);
        try
        {
            for (int i = 0; i < steps; i++)
            {
                world.Step();
            }

            world.HealAndConverge();
            return world.Figures;
        }
        catch (Exception e) when (e is not Xunit.Sdk.XunitException)
        {
            throw new InvalidOperationException($"seed {seed}, step {world.Steps}: {e.Message}\n{world.Describe()}", e);
        }
    }
}

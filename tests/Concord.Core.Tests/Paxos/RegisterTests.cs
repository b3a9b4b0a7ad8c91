using Concord.Paxos;

namespace Concord.Tests.Paxos;

public sealed class RegisterTests
{
    private const int Seeds = 150;
    private const int Steps = 3_000;

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public void An_acknowledged_value_is_never_lost(int acceptors)
    {
        var changes = 0;
        for (var seed = 0; seed < Seeds; seed++)
        {
            var world = new RegisterWorld(seed, acceptors);
            world.Run(Steps);
            Assert.True(world.Fault is null, $"seed {seed}: {world.Fault}");
            changes += world.Changes;
        }

        Assert.True(changes > 10 * Seeds, $"only {changes} changes came through");
    }

    /// <summary>Makes sure that the check can find a fault.</summary>
    [Fact]
    public void The_check_notices_majorities_that_share_nobody() =>
        Assert.Contains(Worlds(quorums: new(1, 1)), static world => world.Fault is not null);

    [Fact]
    public void The_check_notices_an_attempt_with_two_values() =>
        Assert.Contains(Worlds(keepsOwn: true), static world => world.Fault is not null);

    private static IEnumerable<RegisterWorld> Worlds(Quorums? quorums = null, bool keepsOwn = false) =>
        Enumerable
            .Range(0, Seeds)
            .Select(seed =>
            {
                var world = new RegisterWorld(seed, 3, quorums, keepsOwn);
                world.Run(Steps);
                return world;
            });
}

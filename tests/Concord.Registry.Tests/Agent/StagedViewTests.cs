using Concord.Agent.Cache;

namespace Concord.Tests.Agent;

public sealed class StagedViewTests
{
    [Fact]
    public void The_view_of_a_canary_is_saved_only_when_the_rollout_is_completed()
    {
        using var table = new ConfigTable();
        table.Asked(new() { Subscribe = new() });

        Assert.Null(
            table.Answered(
                new()
                {
                    Full = new() { Version = "b", Staged = true },
                },
                static _ => null
            )
        );
        Assert.NotNull(
            table.Answered(
                new()
                {
                    Delta = new() { FromVersion = "b", Version = "b" },
                },
                static _ => null
            )
        );
    }
}

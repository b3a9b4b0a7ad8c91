using Concord.Configuration.Model;
using Concord.Documents.Model;
using Concord.Tests.Configs;

namespace Concord.Tests.Rollouts;

public sealed class RolloutPlanTests
{
    [Theory]
    [InlineData("50,10")]
    [InlineData("100,zone:a")]
    [InlineData("0")]
    [InlineData("101")]
    [InlineData("10,,50")]
    [InlineData("instance:")]
    public void Wrong_steps_are_refused(string steps) =>
        ConfigErrors.Of(
            () =>
            {
                Plan(steps);
            },
            ConfigErrorCode.InvalidRequest,
            "plan.steps"
        );

    [Fact]
    public void A_plan_satisfies_a_strategy_only_if_it_is_as_careful()
    {
        Assert.True(Plan("10,50").Satisfies(RolloutPlan.Named("canary")));
        Assert.False(Plan("50").Satisfies(RolloutPlan.Named("canary")));
        Assert.False(RolloutPlan.Named("quick").Satisfies(RolloutPlan.Named("canary")));
        Assert.False((Plan("10,50") with { TolerancePercent = 1 }).Satisfies(RolloutPlan.Named("canary")));
    }

    [Fact]
    public void Any_text_is_refused_or_becomes_a_step_that_reads_back()
    {
        string[] parts = ["zone", "instance", ":", "=", "&", "+", "%", ",", " ", "1", "0", "a", "É", "\n", "-"];
        var random = new Random(1);
        for (var i = 0; i < 3_000; i++)
        {
            var (text, stored) = (string.Concat(random.GetItems(parts, random.Next(6))), "");
            if (Record.Exception(() => stored = RolloutStep.Parse(text).ToString()) is { } refusal)
            {
                Assert.IsType<ConfigException>(refusal);
                continue;
            }

            Assert.Equal(stored, RolloutStep.Parse(stored).ToString());
        }
    }

    private static RolloutPlan Plan(string steps) => RolloutPlan.From("", new(steps.Split(','), 0, 0, 0, "", []));
}

using Concord.Agent.Checks;
using Concord.Checks;
using Concord.Protocol.V1;

namespace Concord.Tests.Agent;

public sealed class CheckTableTests
{
    /// <summary>
    /// A check finds a new state while the servers receive the previous report. The new state must still be reported.
    /// </summary>
    [Fact]
    public void A_result_that_arrives_during_a_report_stays_pending()
    {
        var check = new ServiceCheck
        {
            Tcp = new() { Address = "a:1" },
            IntervalMs = 1000,
            TimeoutMs = 1000,
            SuccessesBeforePassing = 1,
            FailuresBeforeCritical = 1,
        };
        var table = new CheckTable();
        var (begun, _) = table.Apply(
            new()
            {
                Set =
                {
                    new AssignedCheck
                    {
                        Service = "web",
                        Id = "a",
                        State = InstanceState.Passing,
                        Check = check,
                    },
                },
            }
        );
        var entry = Assert.Single(begun);
        Assert.True(table.Take(entry, new(CheckState.Critical, "down")));
        var first = Assert.Single(table.Due());
        Assert.True(table.Take(entry, new(CheckState.Warning, "slow")));

        table.Told(first, new() { Changed = true, Revision = 1 });

        Assert.Equal(CheckState.Warning, Assert.Single(table.Due()).State);
    }
}

using Concord.Agent.Checks;
using Concord.Checks;
using Concord.Protocol.V1;

namespace Concord.Tests.Agent;

public sealed class CheckTableTests
{
    [Fact]
    public void Long_checks_are_limited_and_leave_room_for_short_ones()
    {
        const int Room = 5000;
        var list = new WatchChecksResponse { Set = { One("a", 2000), One("b", 2000), One("c", 50) } };
        var (joined, table) = (new JoinedChecks(Room), new CheckTable { LongBytesMax = Room });

        joined.Add(list);
        Assert.Equal(["a", "c"], joined.Message.Set.Select(static one => one.Id));
        Assert.Equal(["a", "c"], table.Apply(list).Begun.Select(static one => one.Assigned.Id));
        Assert.Equal((1, 1), (joined.Dropped, table.Beyond));
        Assert.Equal("b", Assert.Single(joined.Message.Removed).Id);

        // A removed or replaced check returns its room.
        Assert.Single(table.Apply(new() { Full = true, Set = { One("b", 2000) } }).Begun);
        Assert.Single(table.Apply(new() { Set = { One("b", 2001) } }).Begun);

        static AssignedCheck One(string id, int length) =>
            new()
            {
                Id = id,
                Check = new() { Http = new() { Url = new('u', length) } },
            };
    }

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

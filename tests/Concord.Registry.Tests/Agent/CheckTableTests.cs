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

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Large_services_leave_room_for_the_checks_of_a_small_one(bool isOneList)
    {
        var (joined, table) = (new JoinedChecks(long.MaxValue), new CheckTable());
        joined.Add(new() { Set = { Many("a", CheckTable.InstancesMax), Many("b", CheckTable.InstancesMax) } });
        var small = new WatchChecksResponse { Set = { Many("db", 3) } };
        if (isOneList)
        {
            joined.Add(small);
        }

        HashSet<CheckTable.Entry> running = [];
        foreach (var (begun, ended) in new[] { joined.Message, isOneList ? new() : small }.Select(table.Apply))
        {
            Assert.All(ended, one => Assert.True(running.Remove(one)));
            running.UnionWith(begun);
        }

        Assert.Equal(3, running.Count(static one => one.Assigned.Service == "db"));
        Assert.Equal((CheckTable.InstancesMax, CheckTable.InstancesMax), (running.Count, table.Count));
    }

    [Fact]
    public void Many_services_end_no_check_of_a_usual_one()
    {
        var table = new CheckTable();
        table.Apply(new() { Set = { Many("db", 100) } });

        var (_, ended) = table.Apply(
            new() { Set = { Enumerable.Range(0, CheckTable.InstancesMax).SelectMany(static n => Many($"s{n}", 1)) } }
        );

        Assert.Empty(ended);
        Assert.Equal(CheckTable.InstancesMax, table.Count);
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

    private static IEnumerable<AssignedCheck> Many(string service, int count) =>
        Enumerable
            .Range(0, count)
            .Select(number => new AssignedCheck
            {
                Service = service,
                Id = $"i{number}",
                Check = new() { Tcp = new() { Address = "a:1" } },
            });
}

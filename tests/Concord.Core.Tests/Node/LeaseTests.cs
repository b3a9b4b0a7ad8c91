using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Node;
using Concord.Node.State;
using CsCheck;

namespace Concord.Tests.Node;

public sealed class LeaseTests
{
    private static readonly LeaseId Lease = new(77);

    [Fact]
    public void A_lease_never_ends_before_its_time_and_takes_its_keys_with_it()
    {
        var node = NodeDriver.Leading();
        node.Do(new LeaseGrantCommand(Lease, 2));
        node.Do(NodeDriver.Put("a", "1", Lease));
        node.Do(NodeDriver.Put("b", "1", Lease));
        node.Tick(20);
        Assert.NotNull(node.Core.View.Get("a"u8));

        node.Tick(1);

        Assert.Null(node.Core.View.Get("a"u8));
        Assert.Null(node.Core.View.LeaseTtl(Lease));
        Assert.Equal(4, node.Core.View.Revision);
    }

    [Fact]
    public void Renewing_gives_the_full_time_again_and_the_time_left_counts_down_in_whole_seconds()
    {
        var node = NodeDriver.Leading();
        node.Do(new LeaseGrantCommand(Lease, 2));
        Assert.Equal(2, node.TimeToLive(Lease));
        node.Tick(1);
        Assert.Equal(1, node.TimeToLive(Lease));
        node.Tick(14);
        Assert.Equal(0, node.TimeToLive(Lease));

        var token = node.KeepAlive(Lease);
        Assert.Equal(new LeaseAnswer(token, RequestOutcome.Done, 2), node.Leases[^1]);
        Assert.Equal(2, node.TimeToLive(Lease));
        node.Tick(20);
        Assert.NotNull(node.Core.View.LeaseTtl(Lease));
        node.Tick(1);
        Assert.Null(node.Core.View.LeaseTtl(Lease));
    }

    [Theory]
    [InlineData(null, 10)]
    [InlineData("", 305)]
    public void An_endless_overload_delays_expiry_only_up_to_a_limit(string? owner, int seconds)
    {
        var (node, lease) = (NodeDriver.Leading(), LeaseOwner.Make(long.MaxValue, owner));
        node.Do(new LeaseGrantCommand(lease, 5));
        for (var second = 0; second < seconds; second++)
        {
            node.KeepAlive(LeaseId.None);
            node.Tick(10);
        }

        Assert.NotNull(node.Core.View.LeaseTtl(lease));
        node.Tick(1);
        Assert.Null(node.Core.View.LeaseTtl(lease));
    }

    [Fact]
    public void After_an_overload_only_the_leases_that_were_renewed_remain()
    {
        var node = NodeDriver.Leading();
        node.Do(new LeaseGrantCommand(Lease, 5));
        node.Do(new LeaseGrantCommand(new(78), 5));
        node.Tick(50);
        node.KeepAlive(LeaseId.None);
        node.Tick(20);
        node.KeepAlive(Lease);

        node.Tick(1);

        Assert.Equal([Lease], node.Core.View.Leases());
    }

    /// <summary>Its successor may end the lease at any moment, so this leader must not confirm a renewal.</summary>
    [Fact]
    public void A_leader_that_is_cut_off_renews_nothing()
    {
        var group = new NodeGroup(1, 2, 3);
        group.Elect(1);
        group.Propose(1, new LeaseGrantCommand(Lease, 60));
        group.Settle();
        group.CutOff.Add(1);

        var token = group.NextToken();
        group[1].KeepAlive(token, Lease);
        group.Settle();
        Assert.True(group[1].IsLeading);
        Assert.Empty(group.MemberOf(1).Leases);

        group.TickAll(30);
        Assert.Equal(new LeaseAnswer(token, RequestOutcome.NotLeader, null), Assert.Single(group.MemberOf(1).Leases));
    }

    /// <summary>The followers commit without the leader's disk, so they would also commit the expiry.</summary>
    [Fact]
    public void A_lease_that_is_renewed_outlives_a_slow_flush_of_the_leader()
    {
        var group = WithSlowLeader();
        group.Propose(1, NodeDriver.Put("a", "1"));
        group.Settle();
        Assert.True(group[1].CommitIndex > group[1].AppliedIndex);

        for (var i = 0; i < 6; i++)
        {
            group[1].KeepAlive(group.NextToken(), Lease);
            group.TickAll(6);
        }

        Assert.NotNull(group[2].View.LeaseTtl(Lease));
        Assert.Equal(6, group.MemberOf(1).Leases.Count(answer => answer.Seconds == 2));
    }

    /// <summary>A follower has applied these commands and may have acknowledged them.</summary>
    [Theory]
    [InlineData("revoked", null)]
    [InlineData("expired and granted again", 60L)]
    [InlineData("granted", 60L)]
    public void A_renewal_waits_for_a_slow_flush_of_commands_about_its_lease(string what, long? seconds)
    {
        var group = WithSlowLeader();
        var lease = what == "granted" ? new LeaseId(78) : Lease;
        group.TickAll(what == "expired and granted again" ? 21 : 0);
        group.Propose(1, seconds is { } ttl ? new LeaseGrantCommand(lease, ttl) : new LeaseRevokeCommand(lease));
        group.Settle();

        group[1].KeepAlive(group.NextToken(), lease);
        group.TickAll(3);
        Assert.Empty(group.MemberOf(1).Leases);

        group.MemberOf(1).HoldsFlushes = false;
        group.Settle();
        Assert.Equal(seconds, Assert.Single(group.MemberOf(1).Leases).Seconds);
    }

    [Fact]
    public void A_leader_that_was_deposed_during_an_expiry_ends_leases_when_it_leads_again()
    {
        var group = new NodeGroup(1, 2, 3);
        group.Elect(1);
        group.Propose(1, new LeaseGrantCommand(Lease, 1));
        group.Settle();
        group.TickAll(10);
        group.CutOff.Add(1);
        while (!group[2].IsLeading && !group[3].IsLeading)
        {
            group.TickAll();
        }

        group.CutOff.Clear();
        group.TickAll(2);
        group[group[2].IsLeading ? 2UL : 3UL].TransferLeadership(new(1));
        group.Settle();
        Assert.True(group[1].IsLeading);
        Assert.NotNull(group[1].View.LeaseTtl(Lease));

        group.TickAll(21);
        Assert.Null(group[1].View.LeaseTtl(Lease));
    }

    [Fact]
    public void Renewing_an_unknown_lease_is_answered_with_nothing()
    {
        var node = NodeDriver.Leading();
        var token = node.KeepAlive(new(5));

        Assert.Equal(new LeaseAnswer(token, RequestOutcome.Done, null), Assert.Single(node.Leases));
    }

    [Fact]
    public void Renewing_a_lease_whose_end_is_on_its_way_waits_for_the_end()
    {
        var node = NodeDriver.Leading();
        node.Do(new LeaseGrantCommand(Lease, 1));
        node.Tick(10);
        node.Core.Tick();
        node.Take();
        Assert.Equal(1, node.UnflushedWrites);

        var token = node.KeepAlive(Lease);
        Assert.Empty(node.Leases);

        node.Settle();
        Assert.Equal(new LeaseAnswer(token, RequestOutcome.Done, null), Assert.Single(node.Leases));
    }

    [Fact]
    public void A_new_leader_gives_every_lease_its_full_time_and_an_election_timeout()
    {
        var node = NodeDriver.Leading();
        node.Do(new LeaseGrantCommand(Lease, 2));
        node.Tick(19);
        var again = new NodeDriver(before: node);
        again.Settle();

        again.Tick(20 + again.Options.ElectionTicks);
        Assert.NotNull(again.Core.View.LeaseTtl(Lease));
        again.Tick(1);
        Assert.Null(again.Core.View.LeaseTtl(Lease));
    }

    [Fact]
    public void Many_leases_end_in_bounded_commands_that_do_not_wait_for_ticks()
    {
        var node = NodeDriver.Leading(new() { ExpirePerCommandMax = 10 });
        for (var i = 1; i <= 25; i++)
        {
            node.Do(new LeaseGrantCommand(new(i), 1));
        }

        node.Tick(10);
        Assert.Equal(25, node.Core.View.Leases().Count);
        node.Core.Tick();
        node.Take();
        foreach (var left in (int[])[15, 5, 0])
        {
            node.Flush();
            node.Take();
            Assert.Equal(left, node.Core.View.Leases().Count);
        }
    }

    /// <summary>The lease expires while a flush delays its revocation and the new grant.</summary>
    [Theory]
    [InlineData(null)]
    [InlineData("somebody")]
    public void A_lease_granted_again_under_the_same_number_does_not_end_with_the_former_one(string? user)
    {
        var node = NodeDriver.Leading();
        node.Do(new LeaseGrantCommand(Lease, 1));
        node.Do(new LeaseGrantCommand(new(78), 1));
        node.Tick(10);
        node.Propose(new LeaseRevokeCommand(Lease) { Caller = user is null ? null : new(user, 1) });
        node.Propose(new LeaseGrantCommand(Lease, 3600));
        node.Propose(NodeDriver.Put("a", "1", Lease));
        node.Take();
        node.Core.Tick();
        node.Core.Tick();
        node.Settle();

        Assert.Equal(3600, node.Core.View.LeaseTtl(Lease));
        Assert.NotNull(node.Core.View.Get("a"u8));
        Assert.Null(node.Core.View.LeaseTtl(new(78)));
        Assert.InRange(node.TimeToLive(Lease)!.Value, 3598, 3600);
    }

    [Fact]
    public void A_revoked_lease_is_not_ended_again()
    {
        var node = NodeDriver.Leading();
        node.Do(new LeaseGrantCommand(Lease, 1));
        node.Do(new LeaseRevokeCommand(Lease));
        var last = node.Core.LastIndex;
        node.Tick(20);

        Assert.Equal(last, node.Core.LastIndex);
        Assert.Null(node.TimeToLive(Lease));
    }

    [Fact]
    public void The_clock_ends_the_same_leases_at_the_same_ticks_as_a_list_that_is_scanned() =>
        Gen.Select(Gen.Int[0, 3], Gen.Int[1, 12], Gen.Int[1, 4])
            .Array[1, 300]
            .Sample(steps =>
            {
                var clock = new LeaseClock(tickMilliseconds: 500);
                var naive = new SortedDictionary<long, (long Ttl, long Deadline)>();
                long now = 0;
                foreach (var (kind, id, ttl) in steps)
                {
                    var lease = new LeaseId(id);
                    switch (kind)
                    {
                        case 0 when naive.TryAdd(id, (ttl, now + 1 + (ttl * 2))):
                            clock.Add(lease, ttl);
                            break;
                        case 1 when naive.TryGetValue(id, out var one):
                            clock.Renew(clock.Find(lease)!);
                            naive[id] = (one.Ttl, now + 1 + (one.Ttl * 2));
                            break;
                        case 2 when naive.Remove(id):
                            clock.Remove(lease);
                            break;
                        case 3:
                            now++;
                            clock.Tick();
                            List<LeaseId> expired = [];
                            clock.TakeExpired(int.MaxValue, expired);
                            var expected = naive
                                .Where(pair => pair.Value.Deadline <= now)
                                .Select(pair => new LeaseId(pair.Key))
                                .ToList();
                            Assert.Equal(expected, expired.OrderBy(one => one.Value));
                            foreach (var gone in expired)
                            {
                                clock.Remove(gone);
                                naive.Remove(gone.Value);
                            }

                            break;
                    }

                    Assert.Equal(naive.Count, clock.Count);
                }
            });

    /// <summary>Member 1 leads, has granted a lease of two seconds, and flushes nothing more.</summary>
    private static NodeGroup WithSlowLeader()
    {
        var group = new NodeGroup(1, 2, 3);
        group.Elect(1);
        group.Propose(1, new LeaseGrantCommand(Lease, 2));
        group.Settle();
        group.MemberOf(1).HoldsFlushes = true;
        return group;
    }
}

using System.Text;
using Concord.Mvcc;
using Concord.Raft;
using Concord.Replica;
using Concord.Storage;
using Concord.Store;
using Concord.Tests.Node;
using Concord.Tests.Peers;

namespace Concord.Tests.Replica;

public sealed class ReplicaGroupTests
{
    private static CancellationToken Patience => ReplicaGroup.Patience;

    [Fact]
    public async Task A_write_at_any_member_is_answered_from_its_own_state_and_read_at_every_other()
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        for (var i = 0; i < 3; i++)
        {
            var result = await group[i].ProposeAsync(Put("k", $"{i}"), Patience);

            Assert.True(result.IsOk);
            Assert.True(group[i].View.Revision >= result.Revision, "the answer came before the view that holds it");
            foreach (var reader in group.Running)
            {
                var view = await reader.ReadAsync(Patience);
                Assert.Equal($"{i}", Encoding.UTF8.GetString(view.Get("k"u8)!.Value.Span));
            }
        }
    }

    [Fact]
    public async Task A_transaction_forwarded_to_the_leader_brings_its_whole_result_back()
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        var follower = group[(await group.LeaderAsync() + 1) % 3];
        await follower.ProposeAsync(Put("k", "old"), Patience);

        var result = await follower.ProposeAsync(
            new WriteCommand(
                new TransactionOperation(
                    [],
                    [
                        new RangeOperation(KeyRange.Single("k"u8.ToArray())),
                        new PutOperation("k"u8.ToArray(), "new"u8.ToArray()),
                    ],
                    []
                )
            ),
            Patience
        );

        var transaction = (TransactionResult)result.Result!;
        Assert.Equal("old", Encoding.UTF8.GetString(((RangeResult)transaction.Results[0]).Items[0].Value.Span));
    }

    [Fact]
    public async Task Many_writers_at_all_members_get_each_their_own_answer()
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        var revisions = await Task.WhenAll(
            Enumerable
                .Range(0, 30)
                .Select(async writer =>
                {
                    var mine = new List<long>();
                    for (var i = 0; i < 20; i++)
                    {
                        mine.Add((await group[writer % 3].ProposeAsync(Put($"w{writer}", $"{i}"), Patience)).Revision);
                    }

                    return mine;
                })
        );

        Assert.All(revisions, mine => Assert.Equal(mine.Order(), mine));
        Assert.Equal(600, revisions.SelectMany(mine => mine).Distinct().Count());
        await group.AssertEqualAsync();
    }

    [Fact]
    public async Task A_lease_is_renewed_and_asked_about_at_every_member()
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        var lease = new LeaseId(7);
        await group[0].ProposeAsync(new LeaseGrantCommand(lease, 60), Patience);
        foreach (var replica in group.Running)
        {
            Assert.Equal(60, await replica.KeepAliveAsync(lease, Patience));
            Assert.InRange((await replica.TimeToLiveAsync(lease, Patience)).SecondsLeft!.Value, 1, 60);
            Assert.Equal(0, await replica.KeepAliveAsync(new(8), Patience));
            Assert.Null((await replica.TimeToLiveAsync(new(8), Patience)).SecondsLeft);
        }
    }

    [Fact]
    public async Task A_lease_that_a_member_has_not_applied_yet_is_known_to_whoever_asks_it()
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        var leader = await group.LeaderAsync();
        var late = (leader + 1) % 3;
        var lease = new LeaseId(7);
        using var held = group.DiskOf(late).HoldFlushes();
        await group[leader].ProposeAsync(new LeaseGrantCommand(lease, 60), Patience);
        var asked = group[late].TimeToLiveAsync(lease, Patience).AsTask();

        // The leader answers in order, so the previous call has been answered too.
        Assert.Equal(60, await group[late].KeepAliveAsync(lease, Patience));
        Assert.Null(group[late].View.LeaseTtl(lease));
        held.LetGo();

        var (left, view) = await asked;
        Assert.InRange(left!.Value, 1, 60);
        Assert.Equal(60, view.LeaseTtl(lease));
    }

    [SystemTest]
    [Fact]
    public async Task A_transfer_ends_if_the_leader_loses_its_majority_meanwhile()
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        var leader = await group.LeaderAsync();
        var target = (leader + 1) % 3;
        await group.StopAsync(target);
        await group.StopAsync((leader + 2) % 3);

        // One transfer follows the other, so the leader steps down during one of them.
        var patience = Patience;
        StoreException refused;
        do
        {
            refused = await Assert.ThrowsAsync<StoreException>(() =>
                group[leader].HandOverAsync(ReplicaGroup.IdOf(target).Value, patience)
            );
            Assert.DoesNotContain("another member leads", refused.Message, StringComparison.Ordinal);
        } while (refused.Failure == StoreFailure.TimedOut);

        Assert.Equal(StoreFailure.NotLeader, refused.Failure);
    }

    [Fact]
    public async Task Leadership_goes_where_it_is_sent_and_calls_meanwhile_wait_for_it()
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        var leader = await group.LeaderAsync();
        var target = (leader + 1) % 3;
        var writes = Enumerable
            .Range(0, 60)
            .Select(i => group[i % 3].ProposeAsync(Put($"k{i}", "v"), Patience).AsTask())
            .ToArray();

        await group[leader].HandOverAsync(ReplicaGroup.IdOf(target).Value, Patience);

        Assert.Equal(target, await group.LeaderAsync());
        Assert.All(await Task.WhenAll(writes), result => Assert.True(result.IsOk));
        var refused = await Assert.ThrowsAsync<StoreException>(() => group[leader].HandOverAsync(1, Patience));
        Assert.Equal(StoreFailure.NotLeader, refused.Failure);
        refused = await Assert.ThrowsAsync<StoreException>(() => group[target].HandOverAsync(99, Patience));
        Assert.Equal(StoreFailure.BadTransferTarget, refused.Failure);
    }

    /// <summary>
    /// The flag that makes a member the only one is for one start. An operator forgets it, adds other members, and
    /// restarts the first one. It must not go on without the others, which have a majority.
    /// </summary>
    [Fact]
    public async Task A_forgotten_force_new_cluster_does_not_remove_the_members_that_were_added_since()
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        await group[0].ProposeAsync(Put("k", "v"), Patience);
        for (var i = 0; i < 3; i++)
        {
            await group.StopAsync(i);
        }

        await group.StartAsync(0, isForced: true);
        Assert.Single(group[0].Members);
        await AddLearnerAsync(8);
        await group.StopAsync(0);

        var refused = await Assert.ThrowsAsync<StorageMismatchException>(() => group.StartAsync(0, isForced: true));
        Assert.Contains("Start it without this flag", refused.Message, StringComparison.Ordinal);
        await group.StartAsync(0);
        Assert.Equal(2, group[0].Members.Count);

        // The majority may be lost again later.
        await group.StopAsync(0);
        await group.StartAsync(0, isForced: true);
        Assert.Single(group[0].Members);
        Assert.NotNull(group[0].View.Get("k"u8));

        Task AddLearnerAsync(ulong id) =>
            group[0]
                .ChangeMembershipAsync(
                    [new(MemberChangeKind.AddLearner, new(id))],
                    new Dictionary<MemberId, Concord.Node.MemberInfo>(),
                    Patience
                );
    }

    /// <summary>
    /// An operator gives a member its new peer address, with a list of members that is a moment old. Meanwhile the
    /// member has announced its client address.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Changing_one_property_of_a_member_does_not_undo_another(int askedAfterLeader)
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        var leader = await group.LeaderAsync();
        var (asked, changed) = ((leader + askedAfterLeader) % 3, (leader + 2) % 3);
        var id = ReplicaGroup.IdOf(changed);
        var listed = group[asked].Members[changed];
        var known = new Concord.Node.MemberInfo(listed.Name, listed.PeerUrls, listed.ClientUrls);
        string[] moved = [listed.PeerUrls[0].Replace("127.0.0.1", "localhost", StringComparison.Ordinal)];
        await group[changed].AnnounceAsync(["http://here:1"], Patience);

        await group[asked]
            .ChangeMembershipAsync(
                [],
                new Dictionary<MemberId, Concord.Node.MemberInfo> { [id] = known with { PeerUrls = moved } },
                new Dictionary<MemberId, Concord.Node.MemberInfo> { [id] = known },
                Patience
            );

        await group[asked].ReadAsync(Patience);
        Assert.Equal(moved, group[asked].Members[changed].PeerUrls);
        Assert.Equal(["http://here:1"], group[asked].Members[changed].ClientUrls);
    }

    /// <summary>
    /// A member asks the others whether it was removed. One of them has not applied enough to know that it was ever
    /// added.
    /// </summary>
    [Fact]
    public async Task Another_member_that_is_behind_cannot_say_that_this_one_was_removed()
    {
        await using var group = await ReplicaGroup.StartAsync(1);
        using var other = new PeerEnd(9);
        var others = new[] { new Concord.Store.ClusterMember(9, "n9", [other.Url], [], false, false, 0) };
        var known = group[0].Status.AppliedIndex;

        Publish(known);
        Assert.False(await group[0].HasLeftAsync(others, known, Patience));

        Publish(known + 1);
        Assert.True(await group[0].HasLeftAsync(others, known, Patience));

        void Publish(long applied) =>
            other.Network.Publish(new(1, other.Id, MemberId.None, new(applied), Membership.Of(other.Id)));
    }

    [Fact]
    public async Task A_stopping_leader_transfers_its_leadership_first_and_no_call_at_the_others_fails()
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        var leader = await group.LeaderAsync();
        var others = Enumerable.Range(0, 3).Where(i => i != leader).ToArray();
        var calls = Enumerable
            .Range(0, 200)
            .Select(i => group[others[i % 2]].ProposeAsync(Put($"k{i}", "v"), Patience).AsTask())
            .ToArray();
        var term = group[others[0]].Status.Term;

        await group.StopAsync(leader);

        Assert.All(await Task.WhenAll(calls), result => Assert.True(result.IsOk));
        await group.LeaderAsync();
        Assert.Equal(term + 1, group[others[0]].Status.Term);
        await group.AssertEqualAsync();
    }

    [Fact]
    public async Task Without_a_majority_calls_wait_and_go_on_when_it_is_back()
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        await group[0].ProposeAsync(Put("k", "1"), Patience);
        await group.StopAsync(1);
        await group.StopAsync(2);
        await ReplicaGroup.UntilAsync(() => group[0].Status.LeaderId == 0);
        var write = group[0].ProposeAsync(Put("k", "2"), Patience).AsTask();
        var read = group[0].ReadAsync(Patience).AsTask();
        Assert.NotNull(group[0].View.Get("k"u8));

        await group.StartAsync(1);

        Assert.True((await write).IsOk);
        Assert.NotNull((await read).Get("k"u8));
    }

    [Fact]
    public async Task A_replica_that_gets_a_snapshot_loses_no_event_of_its_watchers()
    {
        await using var group = await ReplicaGroup.StartAsync(3, snapshotEntries: 50, catchUpEntries: 5);
        var leader = await group.LeaderAsync();
        var away = (leader + 1) % 3;
        await group[leader].ProposeAsync(Put("k", "0"), Patience);
        await group.AssertEqualAsync();
        await group.StopAsync(away);
        for (var i = 1; i <= 400; i++)
        {
            await group[leader].ProposeAsync(Put("k", $"{i}"), Patience);
        }

        await group.StartAsync(away);
        using var stream = group[away].Watches.OpenStream();
        stream.Create(new(KeyRange.All, 2));
        var seen = new List<long>();
        while (seen.Count < 401)
        {
            if (await stream.ReadAsync(Patience) is WatchNotice.Events events)
            {
                seen.AddRange(events.Changes.Select(change => change.ModRevision));
            }
        }

        Assert.Equal(Enumerable.Range(2, 401).Select(revision => (long)revision), seen);
        await group.AssertEqualAsync();
    }

    [Fact]
    public async Task A_replica_tells_when_a_snapshot_has_replaced_its_state()
    {
        await using var group = await ReplicaGroup.StartAsync(3, snapshotEntries: 50, catchUpEntries: 5);
        var leader = await group.LeaderAsync();
        var away = (leader + 1) % 3;
        await group.StopAsync(away);
        for (var i = 1; i <= 400; i++)
        {
            await group[leader].ProposeAsync(Put("k", $"{i}"), Patience);
        }

        var before = group[leader].Time.GetTimestamp();
        await group.StartAsync(away);
        await group[away].ReadAsync(Patience);

        Assert.InRange(group[away].StateReplacedAt ?? 0, before, group[away].Time.GetTimestamp());
        Assert.Null(group[leader].StateReplacedAt);
    }

    [Fact]
    public async Task A_watcher_whose_history_the_snapshot_lacks_is_cancelled_with_the_reason()
    {
        await using var group = await ReplicaGroup.StartAsync(3, snapshotEntries: 50, catchUpEntries: 5);
        var leader = await group.LeaderAsync();
        var away = (leader + 1) % 3;
        await group[leader].ProposeAsync(Put("k", "0"), Patience);
        await group.AssertEqualAsync();
        await group.StopAsync(away);
        for (var i = 1; i <= 200; i++)
        {
            await group[leader].ProposeAsync(Put("k", $"{i}"), Patience);
        }

        await group[leader].ProposeAsync(new CompactCommand(150), Patience);
        for (var i = 1; i <= 200; i++)
        {
            await group[leader].ProposeAsync(Put("j", $"{i}"), Patience);
        }

        await group.StartAsync(away);
        using var stream = group[away].Watches.OpenStream();
        stream.Create(new(KeyRange.All, 3));
        WatchNotice notice;
        do
        {
            notice = await stream.ReadAsync(Patience);
            Assert.False(notice is WatchNotice.Events { Revision: >= 150 }, "an event after a gap");
        } while (notice is not WatchNotice.Canceled);

        Assert.Equal(150, ((WatchNotice.Canceled)notice).CompactedRevision);
    }

    /// <summary>There are no writes meanwhile, so the next regular snapshot would come much later.</summary>
    [Fact]
    public async Task A_member_that_needs_a_snapshot_gets_one_though_the_leaders_newest_is_damaged()
    {
        await using var group = await ReplicaGroup.StartAsync(3, snapshotEntries: 50, catchUpEntries: 5);
        var away = (await group.LeaderAsync() + 1) % 3;
        await group.StopAsync(away);
        var leader = await group.LeaderAsync();
        for (var i = 1; i <= 200; i++)
        {
            await group[leader].ProposeAsync(Put("k", $"{i}"), Patience);
        }

        var disk = group.DiskOf(leader);
        await ReplicaGroup.UntilAsync(() =>
            disk.List("snapshots") is { Count: > 1 } names
            && names.All(static name => name.EndsWith(".snapshot", StringComparison.Ordinal))
        );
        foreach (var name in disk.List("snapshots"))
        {
            disk.Change(d => d.FlipBit($"snapshots/{name}", 200, 1));
        }

        await group.StartAsync(away);

        await group.AssertEqualAsync();
    }

    [Fact]
    public async Task Every_member_knows_the_members_and_can_change_them()
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        var follower = (await group.LeaderAsync() + 1) % 3;
        await group[follower].AnnounceAsync(["http://here:1"], Patience);

        await ReplicaGroup.UntilAsync(() =>
            group.Running.All(replica => replica.Members[follower].ClientUrls is ["http://here:1"])
        );
        Assert.Equal(["n0", "n1", "n2"], group[0].Members.Select(member => member.Name));

        await group[follower]
            .ChangeMembershipAsync(
                [new(MemberChangeKind.AddLearner, new(9))],
                new Dictionary<MemberId, Concord.Node.MemberInfo>(),
                Patience
            );
        await ReplicaGroup.UntilAsync(() =>
            group.Running.All(replica => replica.Members is { Count: 4 } members && members[3].IsLearner)
        );
        var refused = await Assert.ThrowsAsync<StoreException>(() =>
            group[follower]
                .ChangeMembershipAsync(
                    [new(MemberChangeKind.AddVoter, new(9))],
                    new Dictionary<MemberId, Concord.Node.MemberInfo>(),
                    Patience
                )
        );
        Assert.Equal(StoreFailure.LearnerNotReady, refused.Failure);
    }

    /// <summary>
    /// A host gets a new address. Its member is stopped, the cluster learns the new address, and the member starts
    /// there. Its own disk still has the old address.
    /// </summary>
    [Fact]
    public async Task A_member_that_comes_back_does_not_take_back_what_was_agreed_on_about_it()
    {
        const int Writes = 50;
        await using var group = await ReplicaGroup.StartAsync(3);
        var leader = await group.LeaderAsync();
        var away = (leader + 1) % 3;
        var id = ReplicaGroup.IdOf(away);
        await group[away].AnnounceAsync(["http://here:1"], Patience);
        await group.AssertEqualAsync();
        await group.StopAsync(away);
        leader = await group.LeaderAsync();
        var before = group[leader].Members[away];
        string[] moved = [before.PeerUrls[0].Replace("127.0.0.1", "localhost", StringComparison.Ordinal)];
        var change = new Dictionary<MemberId, Concord.Node.MemberInfo>
        {
            [id] = new(before.Name, moved, before.ClientUrls),
        };
        await group[leader].ChangeMembershipAsync([], change, Patience);

        await group.StartAsync(away);
        using (var held = group.DiskOf(away).HoldFlushes())
        {
            // The member hears a leader but has no new entries yet.
            var told = group[away].AnnounceAsync(["http://there:1"], Patience);
            for (var i = 0; i < Writes; i++)
            {
                await group[leader].ProposeAsync(Put("k", $"{i}"), Patience);
            }

            held.LetGo();
            await told;
        }

        await ReplicaGroup.UntilAsync(() => group[leader].Members[away].ClientUrls is ["http://there:1"]);
        Assert.Equal(moved, group[leader].Members[away].PeerUrls);
    }

    /// <summary>
    /// Before a member has read its log, it does not know which members were removed. It would connect to them, and a
    /// removed leader would count its answers.
    /// </summary>
    [Fact]
    public async Task A_member_talks_to_nobody_before_it_knows_who_the_members_are()
    {
        const int Entries = 50_000;
        await using var group = await ReplicaGroup.StartAsync(3);
        await group[0].ProposeAsync(Put("k", "1"), Patience);
        await ReplicaGroup.UntilAsync(() => group[0].Status.AppliedIndex == group[0].Status.CommitIndex);
        var url = new Uri(group[0].Members[0].PeerUrls[0]);
        for (var index = 0; index < 3; index++)
        {
            await group.StopAsync(index);
        }

        var identity = new Concord.Storage.MemberIdentity(1, ReplicaGroup.IdOf(0).Value, "n0");
        using (
            var storage = Concord.Storage.ReplicaStorage.Open(
                group.DiskOf(0),
                identity,
                new() { SegmentBytes = 64 << 10 },
                out _
            )
        )
        {
            var (last, state) = (storage.Log.LastIndex, storage.Log.HardState);
            var command = NodeDriver.Encode(Put("k", "2"));
            LogEntry[] more =
            [
                .. Enumerable
                    .Range(1, Entries)
                    .Select(i => new LogEntry(last + i, state.Term, EntryKind.Command, command)),
            ];
            storage.Log.Append(state with { Commit = last + Entries }, more);
            storage.Log.Flush();
        }

        var starting = group.StartAsync(0);
        var asker = new Concord.Replica.Peers.PeerOptions
        {
            Identity = identity,
            ListenUrls = [],
            AdvertiseUrls = [],
        };
        Concord.Replica.Peers.ClusterInfo? facts = null;
        for (var patience = Patience; facts is null; patience.ThrowIfCancellationRequested())
        {
            (facts, _) = Concord.Replica.Peers.ClusterInfo.Ask(url, asker, patience);
        }

        Assert.Equal(3, facts.Membership.Voters.Count);
        Assert.True(facts.Applied.Value > Entries);
        await starting;
    }

    [Fact]
    public async Task Every_member_knows_whose_disk_is_full()
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        var disk = group.DiskOf(1);
        var full = ReplicaGroup.IdOf(1).Value;
        disk.Change(d => d.CapacityBytes = d.UsedBytes);
        for (
            var i = 0;
            !group.Running.All(replica => replica.Conditions.GetValueOrDefault(full) == MemberCondition.DiskFull);
            i++
        )
        {
            Patience.ThrowIfCancellationRequested();
            await group[0].ProposeAsync(Put($"filler{i % 10}", new string('x', 5000)), Patience);
        }

        disk.Change(d => d.CapacityBytes = long.MaxValue);
        await ReplicaGroup.UntilAsync(() => group.Running.All(replica => replica.Conditions.Count == 0));
    }

    [Fact]
    public async Task A_member_with_room_keeps_the_logs_of_a_full_majority_for_deletions()
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        group.DiskOf(1).Change(d => d.CapacityBytes = d.UsedBytes);
        group.DiskOf(2).Change(d => d.CapacityBytes = d.UsedBytes);
        var patience = Patience;

        // This fills just over half of a segment, so the members try to make the next one.
        await group[0].ProposeAnywayAsync(Put("filler", new string('x', 36_000)), patience);

        await ReplicaGroup.UntilAsync(() => group[0].Conditions.Count == 2);
        var error = await Assert.ThrowsAsync<StoreException>(() =>
            group[0].ProposeAsync(Put("a", "1"), patience).AsTask()
        );

        Assert.Equal(StoreFailure.DiskFull, error.Failure);
        Assert.True((await group[0].ProposeAsync(new WriteCommand(new DeleteOperation(KeyRange.All)), patience)).IsOk);
    }

    [Fact]
    public async Task A_member_is_stalled_while_its_disk_hangs()
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        var leader = await group.LeaderAsync();
        var hanging = (leader + 1) % 3;
        using (group.DiskOf(hanging).HoldFlushes())
        {
            Assert.True((await group[leader].ProposeAsync(Put("a", "1"), Patience)).IsOk);
            await ReplicaGroup.UntilAsync(() => group[hanging].Status.IsStalled);
        }

        await ReplicaGroup.UntilAsync(() => group.Running.All(replica => replica.Status.ReceivesChanges));
    }

    [Fact]
    public async Task A_member_with_a_full_disk_changes_states_until_it_is_stalled_if_the_others_have_room()
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        var full = (await group.LeaderAsync() + 1) % 3;
        group.DiskOf(full).Change(disk => disk.CapacityBytes = disk.UsedBytes);
        var patience = Patience;
        while (!group[full].Status.IsStalled)
        {
            patience.ThrowIfCancellationRequested();
            var call = group[full].ProposeOverQuotaAsync(Put("state", new string('x', 2000)), patience).AsTask();
            await ReplicaGroup.UntilAsync(() => call.IsCompleted || group[full].Status.IsStalled);
            var isRefused = call.Exception?.InnerException is StoreException { Failure: StoreFailure.DiskFull };
            Assert.True(!isRefused || group[full].Status.IsStalled);
        }

        group.DiskOf(full).Change(disk => disk.CapacityBytes = long.MaxValue);
        await ReplicaGroup.UntilAsync(() => group[full].Status.ReceivesChanges);
    }

    /// <summary>
    /// Deletions are log entries too, and there is no room for them. There are three cases. The leader's log no longer
    /// has the entries that the member lacks. Or the member has received all of them but cannot write them. Or it has
    /// received only some.
    /// </summary>
    [SystemTest]
    [Theory]
    [InlineData(5, 400)]
    [InlineData(5000, 400)]
    [InlineData(5000, 1200)]
    public async Task A_member_whose_disk_the_data_has_filled_comes_back_when_the_data_is_deleted(
        int catchUpEntries,
        int blocks
    )
    {
        await using var group = await ReplicaGroup.StartAsync(
            3,
            catchUpEntries: catchUpEntries,
            snapshotLogBytes: 1 << 20
        );
        var full = (await group.LeaderAsync() + 1) % 3;
        var writer = group[(full + 1) % 3];

        // Each segment of the log takes 64 KiB, so some room remains.
        group.DiskOf(full).Change(disk => disk.CapacityBytes = disk.UsedBytes + (1 << 20) + 30_000);
        for (var i = 0; i < blocks; i++)
        {
            await writer.ProposeAsync(Put($"filler{i % 40}", new string('x', 10_000)), Patience);
        }

        Assert.True(group[full].IsDiskFull);
        await writer.ProposeAsync(
            new WriteCommand(new DeleteOperation(KeyRange.Prefix("filler"u8.ToArray()))),
            Patience
        );
        await writer.ProposeAsync(new CompactCommand(writer.View.Revision), Patience);

        await group.AssertEqualAsync();
        await ReplicaGroup.UntilAsync(() => group.Running.All(replica => replica.Conditions.Count == 0));
    }

    [Fact]
    public async Task A_member_whose_state_is_not_the_majoritys_stops_serving_and_says_so()
    {
        await using var group = await ReplicaGroup.StartAsync(3, snapshotEntries: 10);
        var victim = (await group.LeaderAsync() + 1) % 3;
        await group[0].ProposeAsync(Put("k", "the truth"), Patience);
        for (var i = 0; i < 30; i++)
        {
            await group[0].ProposeAsync(Put("j", $"{i}"), Patience);
        }

        await group.AssertEqualAsync();
        await ReplicaGroup.UntilAsync(() =>
            group.DiskOf(victim).List("snapshots").Any(name => name.EndsWith(".snapshot", StringComparison.Ordinal))
        );
        await group.StopAsync(victim);
        Falsify(group.DiskOf(victim), new(1, ReplicaGroup.IdOf(victim).Value, $"n{victim}"));

        await group.StartAsync(victim);
        for (var i = 0; !group[victim].Failure.IsCompleted; i++)
        {
            // A new round of the check needs a revision that was not compared yet.
            await group[(victim + 1) % 3].ProposeAsync(Put("more", $"{i}"), Patience);
        }

        var failure = Assert.IsType<StateDivergedException>(await group[victim].Failure);
        Assert.Contains("differs from the majority's", failure.Message, StringComparison.Ordinal);
        Assert.All(group.Running.Where(replica => replica != group[victim]), replica =>
            Assert.False(replica.Failure.IsCompleted)
        );
    }

    /// <summary>Replaces the newest snapshot by a valid one with a different value.</summary>
    private static void Falsify(SharedDisk disk, Concord.Storage.MemberIdentity identity)
    {
        using var storage = Concord.Storage.ReplicaStorage.Open(
            disk,
            identity,
            new() { SegmentBytes = 64 << 10 },
            out var found
        );
        var reader = new KeySpaceSnapshotReader();
        using (var file = storage.Snapshots.Open(storage.Log.Snapshot))
        {
            while (file.TryReadChunk(out var chunk))
            {
                reader.Feed(chunk.Span);
            }
        }

        var truth = reader.Complete();
        var lie = new KeySpace();
        lie.Apply(Put("k", "the lie"));
        for (var i = 0; lie.Publish().Revision < truth.View.Revision; i++)
        {
            lie.Apply(Put("j", $"{i}"));
        }

        var body = new System.Buffers.ArrayBufferWriter<byte>();
        var source = new KeySpaceSnapshotWriter(lie.View);
        while (source.WriteNext(body, 64 << 10)) { }

        using var writer = storage.Snapshots.Create(found.Snapshot!);
        writer.Write(body.WrittenSpan);
        writer.Commit();
    }

    private static WriteCommand Put(string key, string value) =>
        new(new PutOperation(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value)));
}

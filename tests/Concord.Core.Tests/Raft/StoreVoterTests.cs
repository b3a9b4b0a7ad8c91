using Concord.Raft;
using Concord.Raft.Stores;

namespace Concord.Tests.Raft;

/// <summary>Tests the order of requests to a store, and what happens if an answer is lost.</summary>
public sealed class StoreVoterTests
{
    private static readonly MemberId Store = new(MemberId.FirstStore);
    private static readonly MemberId Server = new(5);
    private static readonly Membership Members = Membership.Of(Store) with { Learners = [Server] };
    private static readonly SnapshotMetadata Newer = new(new(2), new(1), Members);

    private readonly StoreVoter _voter = new(
        new()
        {
            ClusterId = 7,
            Server = Server,
            Store = Store,
        }
    );

    [Fact]
    public void A_snapshot_stays_if_only_the_answer_was_lost_that_the_store_has_it()
    {
        Lead();
        Save("new");
        var write = Assert.IsType<StoreRequest.Write>(_voter.Next());
        Assert.Equal("new", write.Record.SnapshotName);

        _voter.Answer(new StoreAnswer.Lost());
        _voter.Tick();
        Assert.IsType<StoreRequest.Read>(_voter.Next());
        _voter.Answer(new StoreAnswer.Found(2, write.Record, 0));

        Assert.Null(_voter.Next());
        Assert.Equal(new SnapshotWork.Remove("old"), Work());
        _voter.Snapshots.Removed("old", succeeded: true);
        Assert.Null(Work());
    }

    [Fact]
    public void The_store_gets_a_snapshot_although_entries_wait_all_the_time()
    {
        Lead();
        Save("new");
        LogEntry[] entries = [new(new(4), new(1), EntryKind.Empty, default)];
        _voter.Receive(new RaftMessage.AppendEntries(Server, Store, new(1), new(3), new(1), entries, new(3)));

        Assert.Equal("new", Assert.IsType<StoreRequest.Write>(_voter.Next()).Record.SnapshotName);
        _voter.Answer(new StoreAnswer.Done(2));
        Assert.NotNull(Assert.IsType<StoreRequest.Write>(_voter.Next()).Block);
    }

    [Fact]
    public void A_snapshot_is_not_copied_again_while_the_record_with_its_name_is_written()
    {
        Lead();
        Save("new");
        Assert.IsType<StoreRequest.Write>(_voter.Next());

        Assert.Null(Work());
        _voter.Answer(new StoreAnswer.Done(2));
        Assert.Equal(new SnapshotWork.Remove("old"), Work());
    }

    [Fact]
    public void A_copy_that_the_store_finds_incomplete_is_removed_and_made_again()
    {
        Lead();
        var record = _voter.Record!;
        Save("new");
        Assert.True(Assert.IsType<StoreRequest.Write>(_voter.Next()).AdoptsSnapshot);

        _voter.Answer(new StoreAnswer.Incomplete());

        Assert.Equal(new SnapshotWork.Remove("new"), Work());
        _voter.Snapshots.Removed("new", succeeded: true);
        Assert.IsType<SnapshotWork.Save>(_voter.Snapshots.Next(record));
    }

    /// <summary>Another leader may have removed the copy.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_copy_is_used_after_an_election_only_if_no_other_server_has_led(bool hasOtherLed)
    {
        Lead();
        var save = Assert.IsType<SnapshotWork.Save>(Work());
        Assert.False(save.IsOwnTerm);
        var record = hasOtherLed ? save.Record with { Term = new(2), Vote = new(6) } : save.Record;
        _voter.Receive(new RaftMessage.RequestVote(Server, Store, new(3), new(3), new(1), Transfer: true));
        Assert.IsType<StoreRequest.Read>(_voter.Next());
        _voter.Answer(new StoreAnswer.Found(2, record, 0));
        Assert.IsType<StoreRequest.Write>(_voter.Next());
        _voter.Answer(new StoreAnswer.Done(3));

        _voter.Snapshots.Saved(Newer, "new");

        Assert.Equal(hasOtherLed ? null : "new", (_voter.Next() as StoreRequest.Write)?.Record.SnapshotName);
        Assert.Equal(hasOtherLed ? new SnapshotWork.Remove("new") : null, Work());
    }

    /// <summary>The copy may be on the node that a failover has replaced.</summary>
    [Fact]
    public void A_copy_is_not_used_after_the_store_has_lost_writes()
    {
        Lead();
        var record = Assert.IsType<SnapshotWork.Save>(Work()).Record;
        _voter.Receive(new RaftMessage.Heartbeat(Server, Store, new(1), new(3), 2));
        Assert.IsType<StoreRequest.Confirm>(_voter.Next());
        _voter.Answer(new StoreAnswer.Outdated());
        Assert.IsType<StoreRequest.Read>(_voter.Next());
        _voter.Answer(new StoreAnswer.Found(7, Log(2, Server) with { Term = record.Term }, 0));
        var term = Assert.IsType<StoreRequest.Write>(_voter.Next()).Record.Term;
        _voter.Answer(new StoreAnswer.Done(8));
        _voter.Receive(new RaftMessage.RequestVote(Server, Store, term.Next, new(3), new(1), Transfer: true));
        Assert.IsType<StoreRequest.Read>(_voter.Next());
        _voter.Answer(new StoreAnswer.Found(8, _voter.Record, 0));
        Assert.Equal(Server, Assert.IsType<StoreRequest.Write>(_voter.Next()).Record.Vote);
        _voter.Answer(new StoreAnswer.Done(9));

        _voter.Snapshots.Saved(Newer, "new");

        Assert.Null(_voter.Next());
        Assert.Equal(new SnapshotWork.Remove("new"), Work());
    }

    [Fact]
    public void A_leader_may_remove_unfinished_copies_although_the_first_answer_to_its_vote_was_lost()
    {
        Lead();
        var record = _voter.Record!;
        _voter.Receive(new RaftMessage.RequestVote(Server, Store, new(3), new(3), new(1), Transfer: true));
        foreach (var answer in new StoreAnswer[] { new StoreAnswer.Lost(), new StoreAnswer.Done(4) })
        {
            Assert.IsType<StoreRequest.Read>(_voter.Next());
            _voter.Answer(new StoreAnswer.Found(record.Term.Value, record, 0));
            record = Assert.IsType<StoreRequest.Write>(_voter.Next()).Record;
            _voter.Answer(answer);
            Pause(1);
        }

        Assert.True(Assert.IsType<SnapshotWork.Save>(Work()).IsOwnTerm);
    }

    [Fact]
    public void A_full_store_gets_room_again_before_the_next_copy()
    {
        Lead();
        Assert.IsType<SnapshotWork.Save>(Work());
        _voter.Snapshots.Saved(null, "part");

        Assert.Equal(new SnapshotWork.Remove("part"), Work());
        _voter.Snapshots.Removed("part", succeeded: false);
        Assert.Null(Work());
        Pause();
        Assert.Equal(new SnapshotWork.Remove("part"), Work());
        _voter.Snapshots.Removed("part", succeeded: true);
        Assert.IsType<SnapshotWork.Save>(Work());
    }

    /// <summary>Answers of many large blocks would take too long, or have more bytes than a client takes.</summary>
    [Theory]
    [InlineData(10, 64)]
    [InlineData(1 << 20, 8)]
    [InlineData(16 << 20, 2)]
    [InlineData(10, 10, 10)]
    [InlineData(10, 1, 0)]
    public void A_server_without_a_log_reads_as_many_blocks_at_once_as_their_size_allows(
        int size,
        int expected,
        int room = 1000
    )
    {
        var voter = new StoreVoter(
            new()
            {
                ClusterId = 7,
                Server = Server,
                Store = Store,
                BlocksInMemoryMax = room,
            }
        );
        var data = new byte[size];
        var record = StoreRecord.New(7, Store) with { Term = new(1), Vote = Server };
        var blocks = new List<RaftMessage.AppendEntries>();
        for (var index = 1; index <= 200; index++)
        {
            LogEntry[] entries =
            [
                index == 1
                    ? new(new(1), new(1), EntryKind.Membership, MembershipCodec.Encode(Members))
                    : new(new(index), new(1), EntryKind.Command, data),
            ];
            blocks.Add(new(Server, Store, new(1), record.Last, record.LastTerm, entries, LogIndex.Zero));
            record = record.With(entries);
        }

        voter.Receive(new RaftMessage.RequestPreVote(Server, Store, new(2), LogIndex.Zero, Term.Zero));
        var most = 0;
        var messages = new List<RaftMessage>();
        while (!messages.OfType<RaftMessage.TimeoutNow>().Any())
        {
            foreach (var append in messages.OfType<RaftMessage.AppendEntries>())
            {
                var last = append.PreviousIndex + append.Entries.Length;
                voter.Receive(
                    new RaftMessage.AppendEntriesResponse(
                        Server,
                        Store,
                        append.Term,
                        Accepted: true,
                        last,
                        LogIndex.Zero,
                        Term.Zero
                    )
                );
            }

            messages.Clear();
            switch (voter.Next())
            {
                case StoreRequest.Read:
                    voter.Answer(new StoreAnswer.Found(1, record, 0));
                    break;
                case StoreRequest.Write:
                    voter.Answer(new StoreAnswer.Done(2));
                    break;
                case StoreRequest.ReadBlocks read:
                    var count = (int)(read.End - read.First);
                    most = Math.Max(most, count);
                    voter.Answer(new StoreAnswer.Blocks(blocks.GetRange((int)read.First, count)));
                    break;
            }

            voter.TakeMessages(messages);
        }

        Assert.InRange(most, Math.Max(1, expected / 2), expected);
    }

    /// <summary>Nobody would ever lead if this server went on asking for them.</summary>
    [Fact]
    public void Entries_that_the_store_lacks_are_named_and_others_may_lead()
    {
        var record = Log(3, Server);
        var (version, reads) = (1L, 0);
        for (var tick = 1; tick <= 150; tick++)
        {
            _voter.Tick();
            if (tick == 15 || (tick > 80 && tick % 15 == 0))
            {
                _voter.Receive(
                    new RaftMessage.RequestPreVote(Server, Store, record.Term.Next, LogIndex.Zero, Term.Zero)
                );
            }

            while (_voter.Next() is { } request)
            {
                Assert.False(request is StoreRequest.Write && _voter.Missing is not null, "it does not wait");
                reads += request is StoreRequest.ReadBlocks ? 1 : 0;
                record = (request as StoreRequest.Write)?.Record ?? record;
                _voter.Answer(
                    request switch
                    {
                        StoreRequest.Read => new StoreAnswer.Found(version, record, 0),
                        StoreRequest.ReadBlocks => new StoreAnswer.Blocks([]),
                        _ => new StoreAnswer.Done(version = request is StoreRequest.Write ? version + 1 : version),
                    }
                );
                Acknowledge(LogIndex.Zero);
            }

            Acknowledge(LogIndex.Zero);
        }

        Assert.Equal((new LogIndex(1), new LogIndex(3)), _voter.Missing);
        Assert.InRange(reads, 2, 50);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Others_wait_for_a_server_that_catches_up_only_while_it_makes_progress(bool loadsSnapshot)
    {
        var record = loadsSnapshot ? Log(3, Server).With(Newer, "old") : Log(3, Server);
        _voter.Receive(new RaftMessage.RequestPreVote(Server, Store, new(2), LogIndex.Zero, Term.Zero));
        Assert.IsType<StoreRequest.Read>(_voter.Next());
        _voter.Answer(new StoreAnswer.Found(1, record, 0));
        Assert.IsType<StoreRequest.Write>(_voter.Next());
        _voter.Answer(new StoreAnswer.Done(2));
        Assert.Null(_voter.Next());

        Assert.True(ShowsLifeAfter(20));
        Assert.False(ShowsLifeAfter(20));
        if (loadsSnapshot)
        {
            Assert.IsType<SnapshotWork.Load>(Work());
            _voter.Snapshots.PieceLoaded();
        }
        else
        {
            Acknowledge(LogIndex.Zero);
        }

        // The disk was only slow, so it gets more time.
        Assert.True(ShowsLifeAfter(40));
        Assert.False(ShowsLifeAfter(40));

        bool ShowsLifeAfter(int ticks)
        {
            Pause(ticks);
            if (_voter.Next() is not StoreRequest.Confirm)
            {
                return false;
            }

            _voter.Answer(new StoreAnswer.Done(2));
            return true;
        }
    }

    /// <summary>The membership in an old copy of the store does not have this server. Its own log has it.</summary>
    [Fact]
    public void An_older_copy_of_the_store_gets_a_leader_that_it_does_not_know()
    {
        Lead();
        _voter.Receive(new RaftMessage.Heartbeat(Server, Store, new(1), new(3), 2));
        Assert.IsType<StoreRequest.Confirm>(_voter.Next());
        _voter.Answer(new StoreAnswer.Outdated());
        Assert.IsType<StoreRequest.Read>(_voter.Next());
        _voter.Answer(new StoreAnswer.Found(7, Log(2, new MemberId(9)), 0));

        var election = Assert.IsType<StoreRequest.Write>(_voter.Next());
        Assert.Null(election.Block);
        Assert.Equal(Store, election.Record.Vote);
        _voter.Answer(new StoreAnswer.Done(8));
        Assert.Equal(1, _voter.Rollbacks);
        Assert.Null(_voter.Next());
        Acknowledge(new(2));
        Assert.Null(_voter.Next());
        var messages = new List<RaftMessage>();
        _voter.TakeMessages(messages);
        var start = Assert.Single(messages.OfType<RaftMessage.TimeoutNow>());

        _voter.Receive(new RaftMessage.RequestVote(Server, Store, start.Term.Next, new(3), new(1), Transfer: true));
        Assert.IsType<StoreRequest.Read>(_voter.Next());
        _voter.Answer(new StoreAnswer.Found(8, election.Record, 0));
        var vote = Assert.IsType<StoreRequest.Write>(_voter.Next());
        Assert.Null(vote.Block);
        Assert.Equal(Server, vote.Record.Vote);
    }

    /// <summary>A firewall or a wrong address refuses connections too, while the leader is healthy.</summary>
    [Fact]
    public void A_refused_connection_proves_once_that_the_leader_has_ended()
    {
        MemberId leader = new(6);
        var record = Log(3, Server, leader) with { Vote = leader };
        _voter.Gone(leader);
        Assert.False(Wins(1));

        _voter.Returned(leader);
        _voter.Gone(leader);
        Assert.True(Wins(2));

        // It was elected again, so it lives.
        record = record with { Term = record.Term.Next, Vote = leader };
        _voter.Gone(leader);
        Assert.False(Wins(4));

        bool Wins(long version)
        {
            _voter.Receive(
                new RaftMessage.RequestVote(Server, Store, record.Term.Next, new(3), new(1), Transfer: false)
            );
            Assert.IsType<StoreRequest.Read>(_voter.Next());
            _voter.Answer(new StoreAnswer.Found(version, record, 0));
            if (_voter.Next() is not StoreRequest.Write write)
            {
                return false;
            }

            record = write.Record;
            _voter.Answer(new StoreAnswer.Done(version + 1));
            return true;
        }
    }

    /// <summary>The other server shows no sign of life while it sends the same block over a slow link.</summary>
    [Theory]
    [InlineData(3, 100, false)]
    [InlineData(3, 150, true)]
    [InlineData(4, 10, true)]
    public void A_server_whose_block_took_long_leaves_the_next_leader_time_for_it(int last, int silence, bool isElected)
    {
        Lead();
        LogEntry[] entries = [new(new(4), new(1), EntryKind.Empty, default)];
        _voter.Receive(new RaftMessage.AppendEntries(Server, Store, new(1), new(3), new(1), entries, new(3)));
        Assert.IsType<StoreRequest.Write>(_voter.Next());
        Pause(50);
        _voter.Answer(new StoreAnswer.Outdated());
        var record = Log(last, Server, new(6)) with { Term = new(2), Vote = new(6) };
        Assert.IsType<StoreRequest.Read>(_voter.Next());
        _voter.Answer(new StoreAnswer.Found(2, record, 0));

        Pause(silence);
        _voter.Receive(new RaftMessage.RequestVote(Server, Store, new(3), new(4), new(1), Transfer: false));
        Assert.IsType<StoreRequest.Read>(_voter.Next());
        _voter.Answer(new StoreAnswer.Found(2, record, 0));

        Assert.Equal(isElected, _voter.Next() is StoreRequest.Write);
    }

    /// <summary>Entries of one term count as equal, so the servers would keep different data.</summary>
    [Fact]
    public void Two_servers_do_not_lead_in_one_term_if_the_store_forgets_the_first()
    {
        var terms = new ulong[] { 5, 6 }.Select(static id =>
        {
            var core = new RaftCore(
                new() { Id = new(id), Seed = id },
                RecoveredState.NewGroup(Membership.Of(Store) with { Learners = [new(5), new(6)] })
            );
            core.Campaign();
            core.Receive(new RaftMessage.RequestPreVoteResponse(Store, new(id), new(1), Granted: true));
            return core.Term;
        });
        Assert.Equal(2, terms.Distinct().Count());
    }

    /// <summary>The record of a store whose members are these servers.</summary>
    private static StoreRecord Log(int entries, params MemberId[] servers) =>
        StoreRecord
            .New(7, Store)
            .With([
                new(
                    new(1),
                    new(1),
                    EntryKind.Membership,
                    MembershipCodec.Encode(Membership.Of(Store) with { Learners = servers })
                ),
                .. Enumerable
                    .Range(2, entries - 1)
                    .Select(static index => new LogEntry(new(index), new(1), EntryKind.Empty, default)),
            ]) with
        {
            Term = new(1),
        };

    /// <summary>The server answers the store's question about the last entry at which their logs agree.</summary>
    private void Acknowledge(LogIndex last)
    {
        var messages = new List<RaftMessage>();
        _voter.TakeMessages(messages);
        foreach (var append in messages.OfType<RaftMessage.AppendEntries>())
        {
            _voter.Receive(
                new RaftMessage.AppendEntriesResponse(
                    Server,
                    Store,
                    append.Term,
                    Accepted: true,
                    last,
                    LogIndex.Zero,
                    Term.Zero
                )
            );
        }
    }

    /// <summary>The server leads, and the store has three entries and an old snapshot.</summary>
    private void Lead()
    {
        LogEntry[] entries =
        [
            new(new(1), new(1), EntryKind.Membership, MembershipCodec.Encode(Members)),
            new(new(2), new(1), EntryKind.Empty, default),
            new(new(3), new(1), EntryKind.Empty, default),
        ];
        var record = (StoreRecord.New(7, Store) with { Term = new(1), Vote = Server }).With(entries) with
        {
            Commit = new(3),
        };
        _voter.Receive(new RaftMessage.Heartbeat(Server, Store, new(1), new(3), 1));
        Assert.IsType<StoreRequest.Read>(_voter.Next());
        _voter.Answer(new StoreAnswer.Found(1, record.With(Newer with { Index = new(1) }, "old"), 0));
        Assert.IsType<StoreRequest.Confirm>(_voter.Next());
        _voter.Answer(new StoreAnswer.Done(1));
        _voter.Snapshots.Offer(Newer);
    }

    private void Save(string name)
    {
        Assert.Equal(Newer, Assert.IsType<SnapshotWork.Save>(Work()).Snapshot);
        _voter.Snapshots.Saved(Newer, name);
    }

    private SnapshotWork? Work() => _voter.Snapshots.Next(_voter.Record);

    private void Pause(int ticks = 1000)
    {
        for (var tick = 0; tick < ticks; tick++)
        {
            _voter.Tick();
        }
    }
}

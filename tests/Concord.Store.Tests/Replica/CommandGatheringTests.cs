using Concord.Mvcc;
using Concord.Replica;
using Concord.Simulator.Disk;
using Concord.Store;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Replica;

public sealed class CommandGatheringTests
{
    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Moment = TimeSpan.FromMicroseconds(1);

    /// <summary>Ends a test if a command is forgotten. It does not measure speed.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly FakeTimeProvider _time = new();
    private readonly SharedDisk _disk = new(new SimulatedDisk(1));
    private readonly List<ReplicaRequest> _ready = [];
    private readonly CommandGathering _gathering;

    public CommandGatheringTests() => _gathering = new(_time, Wait, groupMin: 5);

    private ReplicaOptions Options =>
        new()
        {
            Identity = new(1, 1, "n1"),
            TickInterval = TimeSpan.FromHours(1),
            GatheringTime = Wait,
            Time = _time,
            Storage = new() { SegmentBytes = 64 << 10 },
        };

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void A_few_callers_never_wait(int callers)
    {
        for (var round = 0; round < 3; round++)
        {
            Assert.All(Send(callers), static added => Assert.Equal(1, added));
            _gathering.Answered(callers);
        }
    }

    [Fact]
    public void Callers_that_were_answered_together_go_on_in_two_halves_and_in_their_order()
    {
        Answer(10);
        var commands = Enumerable.Range(0, 10).Select(static _ => Command()).ToArray();

        int[] added = [.. commands.Select(command => _gathering.Add(command, _ready))];

        Assert.Equal([0, 0, 0, 0, 5, 0, 0, 0, 0, 5], added);
        Assert.Equal(commands, _ready);
    }

    [Fact]
    public void One_half_stays_together_while_the_other_is_in_progress()
    {
        Send(12);
        for (var round = 0; round < 3; round++)
        {
            _gathering.Answered(6);
            Assert.Equal([0, 0, 0, 0, 0, 6], Send(6));
        }
    }

    [Fact]
    public void Callers_of_answers_that_follow_each_other_are_all_expected()
    {
        Send(10);
        _gathering.Answered(5);
        Send(1);
        _time.Advance(Wait - Moment);
        _gathering.Answered(5);

        Assert.Equal([0, 0, 0, 5], Send(4));
    }

    [Fact]
    public void Small_groups_do_not_add_up_and_do_not_renew_an_expectation()
    {
        Send(24);
        _gathering.Answered(4);
        _gathering.Answered(4);
        Assert.Equal([1], Send(1));

        _gathering.Answered(10);
        _time.Advance(Wait);
        _gathering.Answered(4);
        Assert.Equal([1], Send(1));
    }

    [Fact]
    public void Callers_that_were_answered_long_ago_are_not_expected()
    {
        Answer(20);
        _time.Advance(Wait);
        Assert.Equal([1], Send(1));

        _gathering.Answered(1);
        Answer(6);
        Assert.Equal([0, 0, 3], Send(3));
    }

    [Fact]
    public void The_time_of_a_wait_counts_from_its_first_command()
    {
        Answer(20);
        Send(1);
        _time.Advance(Wait - Moment);
        Send(1);
        _gathering.ReleaseIfDue(_ready);
        Assert.Empty(_ready);

        _time.Advance(Moment);
        _gathering.ReleaseIfDue(_ready);
        Assert.Equal(2, _ready.Count);
        Assert.False(_gathering.IsHolding);
    }

    [Theory]
    [InlineData(100, 1_000)]
    [InlineData(1_000, 2_000)]
    [InlineData(10_000, 3_000)]
    public void A_wait_lasts_two_rounds_within_its_limits(int roundMicroseconds, int waitMicroseconds)
    {
        var wait = TimeSpan.FromMicroseconds(waitMicroseconds);
        Succeed();
        Answer(20, TimeSpan.FromMicroseconds(roundMicroseconds));
        _time.Advance(wait - Moment);

        Assert.Equal([0], Send(1));
        Assert.Equal(wait, _gathering.TimeLeft);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_after_one_slow_burst_has_the_shortest_wait(bool hasSucceededLongAgo)
    {
        if (hasSucceededLongAgo)
        {
            Succeed();
            _time.Advance(CommandGathering.PauseFactor * CommandGathering.WaitMaxFactor * Wait);
        }

        Answer(20, 10 * Wait);

        Assert.Equal([0], Send(1));
        Assert.Equal(Wait, _gathering.TimeLeft);
    }

    [Fact]
    public void A_round_ends_with_the_answers_of_its_own_commands_and_a_fast_one_shortens_the_wait_again()
    {
        Succeed();
        Send(15);
        _time.Advance(Wait);
        _gathering.Answered(5);
        Assert.Equal(2 * Wait, _gathering.TimeLeft);

        Send(5);
        _gathering.Answered(10);
        Assert.Equal(2 * Wait, _gathering.TimeLeft);

        _gathering.Answered(5);
        Assert.Equal(Wait, _gathering.TimeLeft);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(10, CommandGathering.WaitMaxFactor)]
    public void After_a_useless_wait_there_is_a_pause_that_grows_with_it(int roundMilliseconds, int factor)
    {
        Succeed();
        Answer(20, TimeSpan.FromMilliseconds(roundMilliseconds));
        Send(1);
        _time.Advance(factor * Wait);
        _gathering.ReleaseIfDue(_ready);
        _gathering.Answered(1);

        _time.Advance((CommandGathering.PauseFactor * factor * Wait) - Moment);
        Answer(20);
        Assert.Equal([1], Send(1));

        _time.Advance(Moment);
        Assert.Equal([0], Send(1));
    }

    [Fact]
    public void Callers_that_did_not_come_are_forgotten_although_others_go_on()
    {
        Send(25);
        _gathering.Answered(20);
        Send(1);
        _time.Advance(Wait - Moment);
        _gathering.Answered(5);
        _time.Advance(Moment);
        _gathering.ReleaseIfDue(_ready);
        _gathering.Answered(1);

        for (var i = 0; i < 2 * CommandGathering.PauseFactor; i++)
        {
            Answer(6);
            _time.Advance(Wait / 2);
        }

        Assert.Equal([0, 0, 3], Send(3));
    }

    [Fact]
    public void Many_bytes_end_a_wait()
    {
        Answer(20);

        Assert.Equal([0, 2, 0, 2], Send(4, CommandGathering.BytesMax / 2));
    }

    [Fact]
    public void The_inbox_wakes_the_loop_for_a_wait_and_makes_a_turn_for_a_group_during_a_flush()
    {
        var (wakes, turns) = (0, 0);
        var inbox = new ReplicaInbox(0, Options) { Woken = () => wakes++, InputAdded = () => turns++ };
        Add(20);
        inbox.Take(new());
        inbox.Answered(20);
        inbox.MayBatch = true;
        inbox.FlushBegins();
        turns = 0;

        Add(9);
        Assert.Equal((1, 0), (wakes, turns));
        Assert.False(inbox.HasWork);

        Add(1);
        Assert.Equal((1, 1), (wakes, turns));

        void Add(int commands) => Assert.True(Enumerable.Range(0, commands).All(_ => inbox.TryAdd(Command())));
    }

    [Fact]
    public async Task A_turn_that_expects_commands_is_followed_by_one_that_knows_that_they_did_not_come()
    {
        var (wakes, turn) = (0, new ReplicaTurn());
        var inbox = new ReplicaInbox(0, Options) { Woken = () => wakes++ };
        Assert.True(Enumerable.Range(0, 20).All(_ => inbox.TryAdd(Command())));
        inbox.Take(turn);
        Assert.False(turn.ExpectsCommands);

        inbox.Answered(20);
        inbox.Take(turn);
        Assert.Equal((false, 0), (turn.ExpectsCommands, wakes));

        inbox.LeadsOthers = true;
        inbox.Take(turn);
        inbox.Take(turn);
        Assert.Equal((true, 1), (turn.ExpectsCommands, wakes));

        _time.Advance(Wait);
        await Task.Run(() => inbox.Wait(TimeSpan.FromHours(1))).WaitAsync(Patience);
        inbox.Take(turn);
        Assert.False(turn.ExpectsCommands || inbox.IsGathering);
    }

    [Fact]
    public async Task A_replica_never_holds_the_commands_of_a_single_caller()
    {
        await using var replica = await StartAsync();
        for (var i = 1; i <= 30; i++)
        {
            Assert.Equal(1 + i, (await PutAsync(replica, "k"u8.ToArray()).WaitAsync(Patience)).Revision);
        }
    }

    [Fact]
    public async Task A_replica_applies_a_held_command_without_a_tick_and_answers_reads_meanwhile()
    {
        await using var replica = await StartAsync();
        var held = await HoldAsync(replica);
        var view = await replica.ReadAsync(CancellationToken.None).AsTask().WaitAsync(Patience);
        Assert.Null(view.Get("held"u8));

        _time.Advance(Wait);

        Assert.Equal(view.Revision + 1, (await held.WaitAsync(Patience)).Revision);
    }

    [Fact]
    public async Task A_replica_that_stops_applies_a_held_command()
    {
        var replica = await StartAsync();
        var held = await HoldAsync(replica);

        await replica.DisposeAsync();

        Assert.True((await held.WaitAsync(Patience)).IsOk);
    }

    private static ReplicaRequest<CommandResult> Command(int bytes = 10) =>
        ReplicaRequest<CommandResult>.Of(RequestKind.Propose, new byte[bytes], LeaseId.None);

    /// <summary>Sends a command after many others. Their callers are expected while the clock stands still.</summary>
    private async Task<Task<CommandResult>> HoldAsync(LocalReplica replica)
    {
        Task<CommandResult>[] many;

        // An early answer could make the last of these commands wait. At least ten of thirty are answered together.
        using (_disk.HoldFlushes())
        using (CallBatch.Begin())
        {
            many = [.. Enumerable.Range(0, 30).Select(_ => PutAsync(replica, "one of many"u8.ToArray()))];
        }

        await Task.WhenAll(many).WaitAsync(Patience);
        return PutAsync(replica, "held"u8.ToArray());
    }

    private static Task<CommandResult> PutAsync(LocalReplica replica, byte[] key) =>
        replica.ProposeAsync(new WriteCommand(new PutOperation(key, key)), CancellationToken.None).AsTask();

    private Task<LocalReplica> StartAsync() =>
        LocalReplica.StartAsync(Options, _disk, NullLogger<LocalReplica>.Instance, CancellationToken.None);

    private int[] Send(int commands, int bytes = 10) =>
        [.. Enumerable.Range(0, commands).Select(_ => _gathering.Add(Command(bytes), _ready))];

    /// <summary>A group of callers comes back in time, and then stops.</summary>
    private void Succeed()
    {
        Answer(10);
        Assert.Equal([0, 0, 0, 0, 5, 0, 0, 0, 0, 5], Send(10));

        // Such small groups are not expected again.
        Array.ForEach([4, 4, 2], _gathering.Answered);
        _ready.Clear();
    }

    private void Answer(int callers, TimeSpan round = default)
    {
        Send(callers);
        _time.Advance(round);
        _gathering.Answered(callers);
        _ready.Clear();
    }
}

using Concord.AccessControl;

namespace Concord.Tests.Auth;

public sealed class PasswordQueueTests : IDisposable
{
    private const string Useless = "useless";

    /// <summary>Holds the first turn until all attempts wait.</summary>
    private readonly ManualResetEventSlim _gate = new();
    private readonly List<string> _done = [];

    public void Dispose() => _gate.Dispose();

    [Fact]
    public async Task Turns_go_round_among_addresses_and_among_the_names_of_each()
    {
        var turns = Turns(waitingMax: 100);
        string[] names = ["a 1", "a 1", "a 1", "a 1", "a 2", "b 1", "b 1", "c 1"];

        await FinishAsync([.. names.Select(one => Enter(turns, one))]);

        Assert.Equal(["a 1", "b 1", "c 1", "a 2", "b 1", "a 1", "a 1", "a 1"], _done);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void New_names_and_addresses_do_not_keep_a_known_one_waiting(bool hasNewAddresses)
    {
        const int WaitingMax = 10;
        var order = new TurnOrder<string>(WaitingMax);
        order.Add("a", "alice", "first");
        order.TakeNext();
        order.Add("a", "alice", "second");

        var taken = new List<string?>();
        for (var i = 0; i <= WaitingMax; i++)
        {
            order.Add(hasNewAddresses ? $"b{i}" : "a", $"name{i}", $"new{i}");
            taken.Add(order.TakeNext());
        }

        Assert.Contains("second", taken);
    }

    [Fact]
    public async Task When_too_many_wait_the_address_that_sent_most_is_refused()
    {
        var turns = Turns(waitingMax: 10);

        var hadTurn = await FinishAsync([
            .. Enumerable.Range(0, 21).Select(i => Enter(turns, $"a {i}")),
            Enter(turns, "b 1"),
        ]);

        Assert.Equal([.. Enumerable.Repeat(true, 10), .. Enumerable.Repeat(false, 11), true], hadTurn);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(30)]
    public async Task Refusals_and_the_number_of_hashes_do_not_depend_on_which_users_exist(int existing)
    {
        var turns = Turns(waitingMax: 10);

        var hadTurn = await FinishAsync([
            .. Enumerable.Range(0, 30).Select(i => Enter(turns, $"a {i}", exists: i >= 30 - existing)),
        ]);

        Assert.Equal([.. Enumerable.Repeat(true, 11), .. Enumerable.Repeat(false, 19)], hadTurn);
        Assert.Equal(11, _done.Count);
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(50, false)]
    public async Task Invented_names_from_the_same_address_do_not_delay_a_real_user(int invented, bool hasTurn)
    {
        var turns = Turns(waitingMax: 10);
        var flood = Enumerable.Range(0, invented).Select(i => Enter(turns, $"a {i}", exists: false)).ToList();
        var user = Enter(turns, "a alice");

        Assert.Equal(hasTurn, (await FinishAsync([.. flood, user]))[^1]);

        Assert.True(await user.Result);
        Assert.Equal([Useless, "a alice", Useless], _done[..3]);
    }

    [Fact]
    public async Task An_error_goes_to_its_own_attempt_and_not_to_the_turn_that_did_the_work()
    {
        var turns = Turns(waitingMax: 10);
        List<PasswordQueue.Attempt<bool>> unknown = [Enter(turns, "a 1", false), Enter(turns, "a 2", false)];
        var failing = turns.RunAsync<bool>("a", static () => throw new FormatException());

        Assert.DoesNotContain(false, await FinishAsync(unknown));

        await Assert.ThrowsAsync<FormatException>(() => failing);
    }

    [Fact]
    public async Task A_hash_does_not_take_a_thread_that_other_calls_need() =>
        Assert.False(await Turns(waitingMax: 10).RunAsync("a", static () => Thread.CurrentThread.IsThreadPoolThread));

    private PasswordQueue Turns(int waitingMax) => new(places: 1, waitingMax, () => Work(Useless));

    /// <param name="who">The address, a space and the name.</param>
    private PasswordQueue.Attempt<bool> Enter(PasswordQueue turns, string who, bool exists = true) =>
        turns.Enter<bool>(who[..1], who[2..], exists ? () => Work(who) : null);

    private Task<bool[]> FinishAsync(List<PasswordQueue.Attempt<bool>> attempts)
    {
        _gate.Set();
        return Task.WhenAll(attempts.Select(static one => one.Turn));
    }

    private bool Work(string what)
    {
        if (!_gate.IsSet)
        {
            _gate.Wait();
        }

        _done.Add(what);
        return true;
    }
}

using Concord.Store;

namespace Concord.Tests.Store;

/// <summary>A long call runs the queued work before it ends. This simulates the other threads of the pool.</summary>
public sealed class CompletionPumpTests
{
    private readonly Queue<Action> _pool = [];
    private readonly List<string> _ended = [];
    private readonly CompletionPump<Call> _pump;
    private int _wakeUps;

    public CompletionPumpTests() => _pump = new(Complete, static call => call.LongWork is null, _pool.Enqueue);

    [Fact]
    public void Calls_behind_long_ones_end_first()
    {
        _pump.Complete([new("long 1", RunPool), new("long 2", RunPool), new("brief")]);
        RunPool();

        Assert.Equal(["brief", "long 2", "long 1"], _ended);
    }

    [Fact]
    public void A_call_that_arrives_during_a_long_one_ends_first()
    {
        _pump.Complete(new Call("long", AddBrief));
        RunPool();
        AddBrief();

        Assert.Equal(["brief", "long", "brief"], _ended);

        void AddBrief()
        {
            _pump.Complete(new Call("brief"));
            RunPool();
        }
    }

    [Theory]
    [InlineData(30, true, 1)]
    [InlineData(1, false, 1)]
    [InlineData(30, false, 2)]
    public void Calls_that_end_quickly_share_their_wake_ups(int calls, bool isBrief, int wakeUps)
    {
        _pump.Complete([.. Enumerable.Repeat(new Call("", isBrief ? null : static () => { }), calls)]);
        RunPool();

        Assert.Equal((calls, wakeUps), (_ended.Count, _wakeUps));
    }

    private void Complete(Call call)
    {
        call.LongWork?.Invoke();
        _ended.Add(call.Name);
    }

    private void RunPool()
    {
        while (_pool.TryDequeue(out var work))
        {
            _wakeUps++;
            work();
        }
    }

    private sealed record Call(string Name, Action? LongWork = null);
}

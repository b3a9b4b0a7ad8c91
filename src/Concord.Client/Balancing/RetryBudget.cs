namespace Concord.Client.Balancing;

/// <summary>
/// Limits retries. Retries are harmless while one instance fails. But they keep an overloaded service down, because
/// each call becomes three. Calls add to the budget, retries use it, and unused budget expires after the window.
/// </summary>
internal sealed class RetryBudget
{
    private readonly Lock _gate = new();
    private readonly RetryBudgetOptions _options;
    private readonly Func<TimeSpan> _now;
    private readonly long[] _calls;
    private readonly long[] _retries;
    private long _second;

    internal RetryBudget(RetryBudgetOptions options, Func<TimeSpan> now)
    {
        _options = options;
        _now = now;
        _calls = new long[(int)options.Window.TotalSeconds];
        _retries = new long[_calls.Length];
    }

    /// <summary>Counts a first attempt.</summary>
    public void Deposit()
    {
        lock (_gate)
        {
            _calls[Advance_NeedsGate()]++;
        }
    }

    /// <summary>Asks for one retry. False: it must not be made.</summary>
    public bool TryWithdraw()
    {
        lock (_gate)
        {
            var slot = Advance_NeedsGate();
            var granted = (_options.Ratio * _calls.Sum()) + (_options.MinPerSecond * _calls.Length);
            if (_retries.Sum() + 1 > granted)
            {
                return false;
            }

            _retries[slot]++;
            return true;
        }
    }

    /// <summary>Clears the slots of the seconds that have passed. Returns the slot of the present second.</summary>
    private int Advance_NeedsGate()
    {
        var second = (long)_now().TotalSeconds;
        for (var steps = Math.Min(second - _second, _calls.Length); steps > 0; steps--)
        {
            var slot = (int)((second - steps + 1) % _calls.Length);
            _calls[slot] = _retries[slot] = 0;
        }

        _second = Math.Max(_second, second);
        return (int)(_second % _calls.Length);
    }
}

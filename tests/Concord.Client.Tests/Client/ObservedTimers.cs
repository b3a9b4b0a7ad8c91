using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Client;

/// <summary>A fake clock that tells when the code has set a timer, so that a test does not move it too early.</summary>
internal sealed class ObservedTimers : FakeTimeProvider
{
    private readonly ConcurrentDictionary<ITimer, TimeSpan> _changes = [];

    /// <summary>Whether the last change of some timer has set this time.</summary>
    public bool IsOneSetTo(TimeSpan dueTime) => _changes.Values.Contains(dueTime);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new Timer(base.CreateTimer(callback, state, dueTime, period), _changes);

    private sealed class Timer(ITimer inner, ConcurrentDictionary<ITimer, TimeSpan> changes) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var isChanged = inner.Change(dueTime, period);
            changes[inner] = dueTime;
            return isChanged;
        }

        public void Dispose() => inner.Dispose();

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}

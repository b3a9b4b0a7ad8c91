using Concord.Configuration.Storage;
using Concord.Mvcc;

namespace Concord.Configuration.Delivery;

/// <summary>
/// Tells whether a read of any configuration would have the same result in two states of the store. It asks the state
/// itself, because a notification may be late. Thread-safe.
/// </summary>
/// <remarks>Each change of the store is examined once, however many readers ask.</remarks>
public sealed class ReadVersions
{
    /// <summary>After more changes of other keys, one new read costs less than the search.</summary>
    private const int ExaminedMax = 4096;

    private readonly Lock _lock = new();
    private readonly List<KeyVersion> _found = [];
    private long _examinedTo = -1;
    private Version? _newest;

    /// <summary>
    /// It has value equality, and differs after each change of configurations, rollouts or rights. Null for a state
    /// that a newer one has replaced.
    /// </summary>
    public object? Of(KeySpaceView state)
    {
        lock (_lock)
        {
            var changedAt = _newest is { } known && !HasChanged(state) ? known.ChangedAt : state.Revision;
            _examinedTo = Math.Max(_examinedTo, state.Revision);
            if (state.Revision < changedAt)
            {
                return null;
            }

            var (rights, isEnabled) = (state.Auth.Changes, state.Auth.IsEnabled);
            return (_newest?.ChangedAt, _newest?.AuthChanges, _newest?.IsAuthEnabled) == (changedAt, rights, isEnabled)
                ? _newest
                : _newest = new(changedAt, rights, isEnabled);
        }
    }

    private bool HasChanged(KeySpaceView state)
    {
        if (state.Revision <= _examinedTo)
        {
            return false;
        }

        var next = state.ReadChanges(ConfigKeys.All, _examinedTo + 1, 1, _found, examinedMax: ExaminedMax);
        var hasChanged = next <= state.Revision || _found.Count > 0;
        _found.Clear();
        return hasChanged;
    }

    private sealed record Version(long ChangedAt, long AuthChanges, bool IsAuthEnabled);
}

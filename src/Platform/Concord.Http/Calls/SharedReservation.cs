using Concord.Admission;
using Concord.Store;

namespace Concord.Http.Calls;

/// <summary>
/// The memory of something that several calls share, such as a view that they follow. It counts for the address that
/// asked for it first, until nobody uses it. This is necessary because a short request can ask for a view of several
/// megabytes.
/// </summary>
public sealed class SharedReservation(CallMemory memory, string address)
{
    private long _taken;
    private long _spare;

    public string Address => address;

    public static StoreException NoRoom() =>
        new(
            StoreFailure.TooManyRequests,
            "The followed views use too much memory, so this server accepts no more views. "
                + "Follow fewer different views, or ask another member."
        );

    /// <summary>Creates the counter for the object that replaces this one.</summary>
    public SharedReservation Another() => new(memory, address);

    /// <exception cref="StoreException">There is not enough memory.</exception>
    public void Begin(long bytes)
    {
        if (!memory.TryTake(address, bytes))
        {
            throw NoRoom();
        }

        _taken = bytes;
    }

    /// <summary>
    /// Changes the size after a change of the store (<see cref="CallMemory.TryGrow"/>). If this returns false, the
    /// object must be given up.
    /// </summary>
    public bool TryFollow(long bytes)
    {
        if (bytes > _taken && memory.TryGrow(address, bytes - _taken))
        {
            _taken = bytes;
        }

        return bytes <= _taken && TryResize(bytes);
    }

    /// <summary>
    /// Returns the earlier versions that there is room for, and counts them: all, the newest, or none.
    /// </summary>
    /// <param name="versions">The newest one is the last.</param>
    public IReadOnlyList<T> KeepSpare<T>(IReadOnlyList<T> versions, Func<T, long> bytesOf)
    {
        if (TrySetSpare(versions.Sum(bytesOf)))
        {
            return versions;
        }

        if (TrySetSpare(bytesOf(versions[^1])))
        {
            return [versions[^1]];
        }

        TrySetSpare(0);
        return [];
    }

    /// <summary>Changes the size. False if it would grow and there is not enough memory.</summary>
    public bool TryResize(long bytes)
    {
        if (bytes <= _taken)
        {
            memory.Give(address, _taken - bytes);
            _taken = bytes;
        }
        else if (memory.TryTake(address, bytes - _taken))
        {
            _taken = bytes;
        }

        return _taken == bytes;
    }

    public void End()
    {
        TryResize(0);
        TrySetSpare(0);
    }

    private bool TrySetSpare(long bytes)
    {
        var hasRoom = memory.TryChangeSpare(bytes - _spare);
        _spare = hasRoom ? bytes : _spare;
        return hasRoom;
    }
}

using Concord.Store;

namespace Concord.Server.Calls;

/// <summary>
/// The memory of something that several calls share, such as a view that they follow. It counts for the address that
/// asked for it first, until nobody uses it. This is necessary because a short request can ask for a view of several
/// megabytes.
/// </summary>
internal sealed class KeptMemory(CallMemory memory, string address)
{
    private long _taken;

    /// <summary>Creates the counter for the object that replaces this one.</summary>
    public KeptMemory Another() => new(memory, address);

    /// <exception cref="StoreException">There is not enough memory.</exception>
    public void Begin(long bytes)
    {
        if (!memory.TryTake(address, bytes))
        {
            throw new StoreException(
                StoreFailure.TooManyRequests,
                "The followed views use too much memory, so this server accepts no more views. "
                    + "Follow fewer different views, or ask another member."
            );
        }

        _taken = bytes;
    }

    /// <summary>
    /// Changes the size. Memory that is already in use is never refused. New calls are refused until there is room.
    /// </summary>
    public void Resize(long bytes)
    {
        memory.Give(address, _taken - bytes);
        _taken = bytes;
    }

    /// <summary>Changes the size. False if it would grow and there is not enough memory.</summary>
    public bool TryResize(long bytes)
    {
        if (bytes <= _taken)
        {
            Resize(bytes);
        }
        else if (memory.TryTake(address, bytes - _taken))
        {
            _taken = bytes;
        }

        return _taken == bytes;
    }

    public void End() => Resize(0);
}

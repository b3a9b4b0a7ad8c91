namespace Concord.Admission;

/// <summary>
/// Limits the memory of open calls. A connection may have any number of calls, and each takes memory until its client
/// ends it. Without a limit, one client with one connection could use up all memory, even without signing in.
/// </summary>
/// <remarks>
/// An address may take only as much memory as stays free. So one address can use at most half of the limit.
/// </remarks>
/// <param name="most">Bytes that all calls may take together.</param>
public sealed class CallMemory(long most)
{
    /// <summary>The memory of a call that waits for its client, as measured with watches.</summary>
    public const int BytesPerCall = 16 << 10;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _ofAddress = [];

    /// <summary>For each shared message, how many calls of each address keep it.</summary>
    private readonly Dictionary<ReadOnlyMemory<byte>, Dictionary<string, int>> _shared = [];
    private long _taken;
    private long _spare;

    public long Most { get; } = most;

    public long Taken => Interlocked.Read(ref _taken);

    /// <summary>The bytes that count for one address.</summary>
    public long Of(string address)
    {
        lock (_lock)
        {
            return _ofAddress.GetValueOrDefault(address);
        }
    }

    /// <summary>False if there was no room and nothing was counted.</summary>
    public bool TryTake(string address, long bytes) => TryTake(address, bytes, Most);

    /// <summary>Takes the rest of something. It has room if the whole would have had room in one step.</summary>
    /// <param name="begunBytes">The part that the address has taken already.</param>
    public bool TryTakeRest(string address, long bytes, long begunBytes) => TryTake(address, bytes, Most + begunBytes);

    /// <summary>
    /// For something that exists already and grows without a request. It may go beyond the limit by half, because a
    /// refusal would end the calls that use it.
    /// </summary>
    public bool TryGrow(string address, long bytes) => TryTake(address, bytes, Most + (Most / 2));

    /// <summary>
    /// Counts a change of the memory that only saves work, such as earlier versions of a view. It has a limit of its
    /// own, so that no call is refused because of it. False if it would grow and there is no room.
    /// </summary>
    public bool TryChangeSpare(long bytes)
    {
        lock (_lock)
        {
            var hasRoom = _spare + bytes <= Most / 4;
            _spare += hasRoom ? bytes : 0;
            return hasRoom;
        }
    }

    /// <summary>
    /// Counts bytes that many calls may keep. They count once in the sum. They also count once for each address that
    /// keeps them, so a client that does not read uses up only its own share. False if there is no room.
    /// </summary>
    public bool TryShare(string address, ReadOnlyMemory<byte> message)
    {
        lock (_lock)
        {
            var keepers = _shared.GetValueOrDefault(message) ?? [];
            var calls = keepers.GetValueOrDefault(address);
            if (calls == 0 && !TryTake(address, message.Length, Most, isInSum: keepers.Count > 0))
            {
                return false;
            }

            keepers[address] = calls + 1;
            _shared[message] = keepers;
            return true;
        }
    }

    /// <summary>Ends one <see cref="TryShare"/>.</summary>
    public void Unshare(string address, ReadOnlyMemory<byte> message)
    {
        lock (_lock)
        {
            var keepers = _shared[message];
            if (--keepers[address] > 0)
            {
                return;
            }

            keepers.Remove(address);
            Give(address, message.Length, staysInSum: keepers.Count > 0);
            if (keepers.Count == 0)
            {
                _shared.Remove(message);
            }
        }
    }

    private bool TryTake(string address, long bytes, long limit, bool isInSum = false)
    {
        lock (_lock)
        {
            var own = _ofAddress.GetValueOrDefault(address);
            if (own + (isInSum ? 0 : bytes) > limit - _taken)
            {
                return false;
            }

            _ofAddress[address] = own + bytes;
            _taken += isInSum ? 0 : bytes;
            return true;
        }
    }

    public void Give(string address, long bytes) => Give(address, bytes, staysInSum: false);

    private void Give(string address, long bytes, bool staysInSum)
    {
        lock (_lock)
        {
            _taken -= staysInSum ? 0 : bytes;
            var left = _ofAddress.GetValueOrDefault(address) - bytes;
            if (left == 0)
            {
                _ofAddress.Remove(address);
            }
            else
            {
                _ofAddress[address] = left;
            }
        }
    }
}

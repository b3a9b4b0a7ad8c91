namespace Concord.Server.Calls;

/// <summary>
/// Limits the memory of open calls. A connection may have any number of calls, and each takes memory until its client
/// ends it. Without a limit, one client with one connection could use up all memory, even without signing in.
/// </summary>
/// <remarks>
/// An address may take only as much memory as stays free. So one address can use at most half of the limit.
/// </remarks>
/// <param name="most">Bytes that all calls may take together.</param>
internal sealed class CallMemory(long most)
{
    /// <summary>The memory of a call that waits for its client, as measured with watches.</summary>
    public const int BytesPerCall = 16 << 10;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _ofAddress = [];
    private long _taken;

    public long Most { get; } = most;

    public long Taken => Interlocked.Read(ref _taken);

    /// <summary>False if there was no room and nothing was counted.</summary>
    public bool TryTake(string address, long bytes)
    {
        lock (_lock)
        {
            var own = _ofAddress.GetValueOrDefault(address);
            if (own + bytes > Most - _taken)
            {
                return false;
            }

            _ofAddress[address] = own + bytes;
            _taken += bytes;
            return true;
        }
    }

    public void Give(string address, long bytes)
    {
        lock (_lock)
        {
            _taken -= bytes;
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

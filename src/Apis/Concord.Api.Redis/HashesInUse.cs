using Concord.Admission;

namespace Concord.Api.Redis;

/// <summary>
/// Counts the large hashes that answers are written from. Such a hash stays in memory until its slowest client has read
/// it, even if the catalog has dropped it. Each counts once, for the address that has asked for it first.
/// </summary>
internal sealed class HashesInUse(MemoryBudget memory)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<EncodedHash, (string Address, int Users)> _uses = [];

    /// <summary>False if there is no room. Otherwise <see cref="Leave"/> must follow.</summary>
    public bool TryEnter(EncodedHash hash, string address)
    {
        lock (_lock)
        {
            if (!_uses.TryGetValue(hash, out var use) && !memory.TryTake(address, hash.Bytes))
            {
                return false;
            }

            _uses[hash] = (use.Users == 0 ? address : use.Address, use.Users + 1);
            return true;
        }
    }

    public void Leave(EncodedHash hash)
    {
        lock (_lock)
        {
            var (address, users) = _uses[hash];
            if (users > 1)
            {
                _uses[hash] = (address, users - 1);
                return;
            }

            _uses.Remove(hash);
            memory.Give(address, hash.Bytes);
        }
    }
}

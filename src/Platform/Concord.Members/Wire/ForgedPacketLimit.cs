namespace Concord.Members.Wire;

/// <summary>
/// Limits the work for packets with an unknown key. Each of them costs an exception for every known key. Within the
/// limit, all packets are decrypted. Beyond it, a packet is only decrypted if its sender address is that of a member. A
/// forger who knows such an address can cause work with forged packets, but cannot keep out the packets of others.
/// </summary>
internal sealed class ForgedPacketLimit
{
    /// <summary>
    /// This takes about ten milliseconds of work per second. There are far fewer valid packets with a key that was just
    /// removed.
    /// </summary>
    public const int PerSecond = 256;

    private double _left = PerSecond;
    private long _last;

    public bool IsSpent(long nowMs)
    {
        _left = Math.Min(PerSecond, _left + ((nowMs - _last) * (PerSecond / 1000.0)));
        _last = nowMs;
        return _left < 1;
    }

    public void Spend() => _left = Math.Max(0, _left - 1);
}

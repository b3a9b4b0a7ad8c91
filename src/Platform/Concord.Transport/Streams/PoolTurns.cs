using System.Threading.Channels;

namespace Concord.Transport.Streams;

/// <summary>
/// Lets work of one kind wait outside of the thread pool. A short request passes through the pool's queue about twenty
/// times, and it would wait for all that work each time.
/// </summary>
public sealed class PoolTurns
{
    /// <summary>Enough to keep all processors busy.</summary>
    public static readonly int QueuedMax = Math.Max(16, 4 * Environment.ProcessorCount);

    /// <summary>Has one item for each caller in the pool's queue.</summary>
    private readonly Channel<bool> _queued = Places();

    /// <summary>
    /// Callers first wait in the line of their address, so others wait for only a few of them. Addresses share the
    /// lines by chance, which needs no table that clients could fill.
    /// </summary>
    private readonly Channel<bool>[] _lines = [.. Enumerable.Range(0, 64).Select(static _ => Places())];

    /// <summary>Returns after the earlier callers of the address, and after the work that waits in the pool.</summary>
    public async Task WaitAsync(string address)
    {
        var line = _lines[(uint)address.GetHashCode(StringComparison.Ordinal) % _lines.Length];
        await line.Writer.WriteAsync(true);
        await _queued.Writer.WriteAsync(true);
        await Task.Yield();
        _queued.Reader.TryRead(out _);
        line.Reader.TryRead(out _);
    }

    private static Channel<bool> Places() => Channel.CreateBounded<bool>(QueuedMax);
}

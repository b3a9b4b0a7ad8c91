using Concord.Replica.Peers;

namespace Concord.Simulator.Network;

/// <summary>
/// The buffers in which all members write and read their frames, one frame at a time. Each connection of a server has
/// its own, but a run has thousands of connections.
/// </summary>
internal sealed class Wire
{
    private readonly FrameBuffer _frames = new();
    private readonly MemoryStream _arrived = new();
    private FrameReader? _reader;

    /// <summary>An empty buffer, which is valid until the next call.</summary>
    public FrameBuffer Empty()
    {
        _frames.Clear();
        return _frames;
    }

    /// <summary>A reader that has this frame next, and is valid until the next call.</summary>
    public FrameReader Reading(byte[] frame)
    {
        _arrived.SetLength(0);
        _arrived.Write(frame);
        _arrived.Position = 0;
        return _reader ??= new(_arrived);
    }

    /// <summary>Forgets what the reader has kept of a damaged frame.</summary>
    public void Reset() => _reader = null;
}

using System.Buffers;

namespace Concord.Mvcc.Encoding;

/// <summary>
/// Collects the bytes of a command for an array of exactly their size. Long keys and values are copied only into that
/// array. A buffer for them would be a large object, and each of these brings the next full garbage collection nearer.
/// </summary>
internal sealed class CommandBuffer : IBufferWriter<byte>
{
    /// <summary>Shorter texts are copied into the buffer, which has room for about 128 of them.</summary>
    internal const int LongBytes = 512;

    /// <summary>A thread keeps a buffer of at most this size for its next command.</summary>
    private const int KeptBytes = 64 << 10;

    [ThreadStatic]
    private static CommandBuffer? _spare;

    private readonly ArrayBufferWriter<byte> _short = new(KeptBytes);

    /// <summary>Each long text, and the number of short bytes that come before it.</summary>
    private readonly List<(int After, ReadOnlyMemory<byte> Text)> _long = [];
    private long _longBytes;

    private CommandBuffer() { }

    /// <summary>Returns an empty buffer. After an error it is simply dropped.</summary>
    public static CommandBuffer Take()
    {
        var buffer = _spare ?? new();
        _spare = null;
        return buffer;
    }

    public void Advance(int count) => _short.Advance(count);

    public Memory<byte> GetMemory(int sizeHint = 0) => _short.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => _short.GetSpan(sizeHint);

    /// <param name="text">It must not change before <see cref="Finish"/>.</param>
    public void AddLong(ReadOnlyMemory<byte> text)
    {
        _long.Add((_short.WrittenCount, text));
        _longBytes += text.Length;
    }

    /// <summary>Returns all bytes. The buffer must not be used afterwards.</summary>
    public byte[] Finish()
    {
        var written = _short.WrittenSpan;
        var all = GC.AllocateUninitializedArray<byte>(checked((int)(written.Length + _longBytes)));
        var rest = all.AsSpan();
        var copied = 0;
        foreach (var (after, text) in _long)
        {
            written[copied..after].CopyTo(rest);
            text.Span.CopyTo(rest[(after - copied)..]);
            rest = rest[(after - copied + text.Length)..];
            copied = after;
        }

        written[copied..].CopyTo(rest);
        if (_short.Capacity <= KeptBytes && _long.Capacity <= KeptBytes / LongBytes)
        {
            _short.ResetWrittenCount();
            _long.Clear();
            (_longBytes, _spare) = (0, this);
        }

        return all;
    }
}

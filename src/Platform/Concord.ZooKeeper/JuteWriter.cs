using System.Buffers.Binary;
using System.Text;

namespace Concord.ZooKeeper;

/// <summary>
/// One frame: its length, then fields in network order. Texts, bytes and lists begin with their length, or with -1 if
/// there is none.
/// </summary>
internal sealed class JuteWriter
{
    private byte[] _bytes = new byte[256];
    private int _length = sizeof(int);

    /// <summary>The whole frame, with its length in front.</summary>
    public ReadOnlyMemory<byte> Frame
    {
        get
        {
            BinaryPrimitives.WriteInt32BigEndian(_bytes, _length - sizeof(int));
            return _bytes.AsMemory(0, _length);
        }
    }

    public void Int(int value) => BinaryPrimitives.WriteInt32BigEndian(Take(sizeof(int)), value);

    public void Long(long value) => BinaryPrimitives.WriteInt64BigEndian(Take(sizeof(long)), value);

    public void Flag(bool value) => Take(1)[0] = value ? (byte)1 : (byte)0;

    public void Bytes(byte[]? value)
    {
        Int(value?.Length ?? -1);
        value?.CopyTo(Take(value.Length));
    }

    public void Text(string value)
    {
        var count = Encoding.UTF8.GetByteCount(value);
        Int(count);
        Encoding.UTF8.GetBytes(value, Take(count));
    }

    private Span<byte> Take(int count)
    {
        if (_bytes.Length - _length < count)
        {
            Array.Resize(ref _bytes, Math.Max(2 * _bytes.Length, _length + count));
        }

        _length += count;
        return _bytes.AsSpan(_length - count, count);
    }
}

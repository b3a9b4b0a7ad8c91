using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Concord.Agent.Forwarding;

/// <summary>Counts the texts and inner messages of one message while its parts arrive. Not thread-safe.</summary>
internal sealed class ObjectCount(MessageDescriptor type)
{
    /// <summary>The messages that contain the present byte, the innermost first.</summary>
    private readonly Stack<(MessageDescriptor Type, long End)> _open = new([(type, long.MaxValue)]);
    private long _position;
    private long _nextNumber;
    private long _count;
    private uint _number;
    private int _shift;

    /// <summary>0: the next number is a tag.</summary>
    private uint _tag;

    /// <summary>Returns the count so far.</summary>
    public long Add(ReadOnlySpan<byte> part)
    {
        foreach (var octet in part)
        {
            if (_position++ < _nextNumber)
            {
                continue;
            }

            _number |= _shift < 32 ? (uint)(octet & 0x7f) << _shift : 0;
            _shift += 7;
            if (octet < 0x80)
            {
                Take(_number);
                (_number, _shift) = (0, 0);
            }
        }

        return _count;
    }

    private void Take(uint number)
    {
        if (_tag == 0)
        {
            (_tag, _nextNumber) = WireFormat.GetTagWireType(number) switch
            {
                WireFormat.WireType.Fixed32 => (0u, _position + sizeof(int)),
                WireFormat.WireType.Fixed64 => (0u, _position + sizeof(long)),
                _ => (number, _position),
            };
            return;
        }

        if (WireFormat.GetTagWireType(_tag) == WireFormat.WireType.LengthDelimited)
        {
            _count++;
            while (_open.Peek().End < _position)
            {
                _open.Pop();
            }

            var field = _open.Peek().Type.FindFieldByNumber(WireFormat.GetTagFieldNumber(_tag));
            if (field?.FieldType == FieldType.Message)
            {
                _open.Push((field.MessageType, _position + number));
            }
            else
            {
                _nextNumber = _position + number;
            }
        }

        _tag = 0;
    }
}

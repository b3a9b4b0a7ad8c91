using System.Buffers;
using System.Buffers.Text;

namespace Concord.Resp;

/// <summary>
/// Reads the commands of one connection from its bytes, however they were split. Each byte is copied once and read
/// once. While no part of a command waits, the reader holds no memory.
/// </summary>
/// <remarks> A command is an array of bulk strings, <c>*2\r\n$7\r\nHGETALL\r\n$6\r\norders\r\n</c>, or a line of words,
/// as people type it. </remarks>
public sealed class CommandReader : IDisposable
{
    /// <summary>
    /// The limits for a line of words, and for the digits of a length with the characters around them. Redis has the
    /// same limits.
    /// </summary>
    private const int LineBytesMax = 64 * 1024;

    private const int LengthBytesMax = 32;

    /// <summary>
    /// How many slots for arguments are kept between two commands. This is more than most commands need.
    /// </summary>
    private const int ArgumentsKept = 64;

    private byte[] _buffer = [];

    /// <summary>Where the present command begins, how far it was understood, and where the bytes end.</summary>
    private int _start;
    private int _position;
    private int _end;

    /// <summary>The number of announced arguments. -1 if none were announced yet.</summary>
    private int _announced = -1;

    /// <summary>The arguments that have arrived.</summary>
    private int _read;
    private (int Start, int Length)[] _arguments = new (int, int)[8];

    /// <summary>The limits may change between two commands.</summary>
    public CommandLimits Limits { get; set; } = CommandLimits.BeforeSignIn;

    /// <summary>Arguments of the command that was read last.</summary>
    public int Count { get; private set; }

    /// <summary>Bytes that wait for the rest of their command.</summary>
    public int Waiting => _end - _start;

    /// <summary>Bytes of memory that are held, for the command and for the places of its arguments.</summary>
    public int Held => _buffer.Length + (8 * _arguments.Length);

    /// <summary>Valid until the next call.</summary>
    public ReadOnlySpan<byte> this[int index]
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(index, Count);
            var (start, length) = _arguments[index];
            return _buffer.AsSpan(start, length);
        }
    }

    /// <param name="bytes">Only a few kilobytes, because they are copied. Read the complete commands before you add
    /// more.</param>
    public void Append(ReadOnlySequence<byte> bytes)
    {
        Count = 0;
        var length = checked((int)bytes.Length);
        Reserve(length);
        bytes.CopyTo(_buffer.AsSpan(_end));
        _end += length;
    }

    /// <summary>Reads the next command. False if it is not complete.</summary>
    /// <exception cref="RespProtocolException">The bytes are not a command, or it is too large. The connection cannot
    /// be used any more.</exception>
    public bool TryRead()
    {
        while (true)
        {
            Count = 0;
            if (_start == _end)
            {
                Release();
                return false;
            }

            if (_announced < 0 && _buffer[_start] != (byte)'*')
            {
                if (!TryReadLine())
                {
                    return false;
                }
            }
            else if (!TryReadArray())
            {
                return false;
            }

            _start = _position;
            _announced = -1;

            // An empty line or array is no command and gets no answer.
            if (Count > 0)
            {
                return true;
            }
        }
    }

    public void Dispose()
    {
        _start = _end;
        Count = 0;
        Release();
    }

    private bool TryReadArray()
    {
        if (_announced < 0)
        {
            if (!TryReadLength('*', "multibulk", out var announced))
            {
                return false;
            }

            // Redis treats a negative count as an empty command.
            _announced =
                announced > Limits.Arguments
                    ? throw new RespProtocolException(
                        Limits == CommandLimits.BeforeSignIn
                            ? "unauthenticated multibulk length"
                            : "invalid multibulk length"
                    )
                    : Math.Max(0, announced);
            _read = 0;
        }

        while (_read < _announced)
        {
            var before = _position;
            if (!TryReadLength('$', "bulk", out var length))
            {
                return false;
            }

            if (length < 0 || length > Limits.ArgumentBytes)
            {
                throw new RespProtocolException(
                    Limits == CommandLimits.BeforeSignIn && length > 0
                        ? "unauthenticated bulk length"
                        : "invalid bulk length"
                );
            }

            if (_end - _position < length + 2)
            {
                _position = before;
                return false;
            }

            Add(_position, length);
            _position += length + 2;
            if (_position - _start > Limits.CommandBytes)
            {
                throw new RespProtocolException("the command is too long");
            }
        }

        Count = _announced;
        return true;
    }

    private void Add(int start, int length)
    {
        if (_read == _arguments.Length)
        {
            // The list grows with the arguments that have come, not with the number that was announced.
            Array.Resize(ref _arguments, 2 * _read);
        }

        _arguments[_read++] = (start, length);
    }

    /// <summary>Reads <c>*3\r\n</c> or <c>$7\r\n</c>.</summary>
    private bool TryReadLength(char sign, string what, out int length)
    {
        length = 0;
        var rest = _buffer.AsSpan(_position, _end - _position);
        if (rest.IsEmpty)
        {
            return false;
        }

        if (rest[0] != (byte)sign)
        {
            throw new RespProtocolException(
                $"expected '{sign}', got '{(rest[0] is > 0x20 and < 0x7f ? (char)rest[0] : ' ')}'"
            );
        }

        var line = rest[..Math.Min(rest.Length, LengthBytesMax)].IndexOf((byte)'\r');
        if (line < 0 || line + 1 == rest.Length)
        {
            return rest.Length < LengthBytesMax
                ? false
                : throw new RespProtocolException($"too big {(sign == '*' ? "mbulk" : "bulk")} count string");
        }

        if (!Utf8Parser.TryParse(rest[1..line], out length, out var used) || used != line - 1)
        {
            throw new RespProtocolException($"invalid {what} length");
        }

        _position += line + 2;
        return true;
    }

    /// <summary>Words between spaces. Quotation marks have no meaning here, since programs send arrays.</summary>
    private bool TryReadLine()
    {
        var length = _buffer.AsSpan(_position, _end - _position).IndexOf((byte)'\n');
        if (length < 0 || length > LineBytesMax)
        {
            // The same bytes are searched again when more come. The limit keeps that cheap.
            return Waiting <= Math.Min(LineBytesMax, Limits.CommandBytes)
                ? false
                : throw new RespProtocolException("too big inline request");
        }

        _read = 0;
        var line = _buffer.AsSpan(_position, length);
        foreach (var range in line.SplitAny(" \t\r"u8))
        {
            var (start, size) = range.GetOffsetAndLength(length);
            if (size > 0)
            {
                if (_read == Limits.Arguments)
                {
                    throw new RespProtocolException("too big inline request");
                }

                Add(_position + start, size);
            }
        }

        _position += length + 1;
        Count = _read;
        return true;
    }

    /// <summary>Makes room after the present bytes. Those before the present command are dropped.</summary>
    private void Reserve(int length)
    {
        if (_buffer.Length - _end >= length)
        {
            return;
        }

        var waiting = _end - _start;
        var target =
            _buffer.Length - waiting >= length
                ? _buffer
                : ArrayPool<byte>.Shared.Rent(Math.Max(waiting + length, 2 * waiting));
        _buffer.AsSpan(_start, waiting).CopyTo(target);
        if (target != _buffer)
        {
            Return();
            _buffer = target;
        }

        for (var i = 0; i < _read && _announced >= 0; i++)
        {
            _arguments[i].Start -= _start;
        }

        _position -= _start;
        _end = waiting;
        _start = 0;
    }

    private void Release()
    {
        Return();
        _buffer = [];
        (_start, _position, _end) = (0, 0, 0);
        if (_arguments.Length > ArgumentsKept)
        {
            _arguments = new (int, int)[ArgumentsKept];
        }
    }

    private void Return()
    {
        if (_buffer.Length > 0)
        {
            // It may have held a password.
            _buffer.AsSpan(0, _end).Clear();
            ArrayPool<byte>.Shared.Return(_buffer);
        }
    }
}

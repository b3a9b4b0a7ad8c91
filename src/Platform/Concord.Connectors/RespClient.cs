using System.Buffers;
using Concord.Resp;

namespace Concord.Connectors;

/// <summary>One connection to a Redis. It runs one command at a time.</summary>
/// <remarks>Errors are answers, except for a <see cref="RedisRedirectException"/>.</remarks>
internal sealed class RespClient : IAsyncDisposable
{
    private const int BufferBytesMin = 16 << 10;

    /// <summary>An error is copied several times for its explanation. Those of Redis are far shorter.</summary>
    private const int ErrorBytesMax = 16 << 10;

    private readonly Stream _stream;
    private byte[] _buffer = new byte[BufferBytesMin];
    private int _length;

    public RespClient(Stream stream) => _stream = stream;

    public (string Host, int Port) Node { get; init; }

    /// <summary>The node is importing the slot, so each command or transaction must follow an ASKING.</summary>
    public bool IsAsking { get; set; }

    public bool IsClosed { get; private set; }

    /// <summary>The limit for one answer. At first it is only enough for signing in.</summary>
    public int AnswerBytesMax { get; set; } = BufferBytesMin;

    /// <summary>The most values in one answer. Short ones take twenty times their size when they are decoded.</summary>
    public int ItemsMax { get; set; } = 1024;

    /// <summary>Makes the error for a larger answer. Null if it is a fault of the protocol.</summary>
    public Func<Exception>? TooLarge { get; set; }

    public Task<RespValue> AskAsync(IReadOnlyList<string> command, CancellationToken cancellation) =>
        AskAllAsync([command], cancellation);

    /// <summary>Sends one command whose arguments may be any bytes.</summary>
    public async Task<RespValue> AskAsync(IReadOnlyList<ReadOnlyMemory<byte>> command, CancellationToken cancellation)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new ReplyWriter(output, isVersion3: false);
        writer.Array(command.Count);
        foreach (var argument in command)
        {
            writer.Bulk(argument.Span);
        }

        await SendAsync(output.WrittenMemory, cancellation).ConfigureAwait(false);
        return UnlessRedirected(await ReadAsync(cancellation).ConfigureAwait(false));
    }

    /// <summary>
    /// Sends all commands at once. Returns the first error if there is one, else the answer to the last command.
    /// </summary>
    public async Task<RespValue> AskAllAsync(
        IReadOnlyList<IReadOnlyList<string>> commands,
        CancellationToken cancellation
    )
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new ReplyWriter(output, isVersion3: false);
        foreach (var command in commands)
        {
            // A command is encoded like an answer: as an array of bulk strings.
            writer.Array(command.Count);
            foreach (var argument in command)
            {
                writer.Bulk(argument);
            }
        }

        await SendAsync(output.WrittenMemory, cancellation).ConfigureAwait(false);
        RespValue? error = null;
        var last = RespValue.Null;
        for (var i = 0; i < commands.Count; i++)
        {
            last = await ReadAsync(cancellation).ConfigureAwait(false);
            error ??= last.IsError ? last : null;
        }

        return UnlessRedirected(error ?? last);
    }

    public ValueTask DisposeAsync()
    {
        IsClosed = true;
        return _stream.DisposeAsync();
    }

    private RespValue UnlessRedirected(RespValue answer) =>
        RedisRedirectException.Of(answer, Node.Host) is { } redirect ? throw redirect : answer;

    private async ValueTask SendAsync(ReadOnlyMemory<byte> commands, CancellationToken cancellation)
    {
        if (IsAsking)
        {
            // If the user may not run it, the node redirects the commands until the migration has ended.
            await _stream.WriteAsync("*1\r\n$6\r\nASKING\r\n"u8.ToArray(), cancellation).ConfigureAwait(false);
            await ReadAsync(cancellation).ConfigureAwait(false);
        }

        await _stream.WriteAsync(commands, cancellation).ConfigureAwait(false);
    }

    private async Task<RespValue> ReadAsync(CancellationToken cancellation)
    {
        int taken;
        long items;
        while ((taken = ReplyReader.Measure(_buffer.AsSpan(0, _length), out items)) == 0)
        {
            if (_length >= AnswerBytesMax)
            {
                throw TooLarge?.Invoke()
                    ?? new RespProtocolException($"the answer has more than {AnswerBytesMax} bytes");
            }

            if (_length == _buffer.Length)
            {
                Array.Resize(ref _buffer, Math.Min(2 * _length, AnswerBytesMax));
            }

            var count = await _stream.ReadAsync(_buffer.AsMemory(_length), cancellation).ConfigureAwait(false);
            _length += count > 0 ? count : throw new EndOfStreamException();
        }

        if (items > ItemsMax)
        {
            throw TooLarge?.Invoke() ?? new RespProtocolException($"the answer has more than {ItemsMax} values");
        }

        // The answer needs a copy, because the buffer is used for the next one.
        var answer = ReplyReader.Read(_buffer.AsSpan(0, taken).ToArray());
        _buffer.AsSpan(taken, _length - taken).CopyTo(_buffer);
        _length -= taken;
        if (taken + _length <= BufferBytesMin)
        {
            // A connection lives as long as the server, and a catch-up can leave a buffer of many megabytes.
            Array.Resize(ref _buffer, BufferBytesMin);
        }

        return answer is { IsError: true, Bytes.Length: > ErrorBytesMax }
            ? throw new RespProtocolException($"an error has more than {ErrorBytesMax} bytes")
            : answer;
    }
}

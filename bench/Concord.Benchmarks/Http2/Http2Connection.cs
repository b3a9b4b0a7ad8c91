using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Google.Protobuf;

namespace Concord.Benchmarks.Http2;

/// <summary>
/// A gRPC connection over HTTP/2 (RFC 9113) that uses little processor time, because it shares the machine with the
/// server that it measures. It has one socket and one reader. The reader runs the callbacks of the calls itself, and
/// sends all requests that they make in a single write.
/// </summary>
internal sealed class Http2Connection : IAsyncDisposable
{
    private const FrameFlags Acknowledged = FrameFlags.EndStream;

    /// <summary>
    /// The buffer must be able to hold the largest frame. A larger one saves system calls. A smaller one allows more
    /// connections.
    /// </summary>
    private const int ReceiveBufferBytes = 256 * 1024;
    private const int SmallReceiveBufferBytes = 20 * 1024;

    [ThreadStatic]
    private static Http2Connection? _reading;

    private readonly Stream _stream;
    private readonly string _authority;
    private readonly TaskCompletionSource _settingsReceived = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly System.Threading.Lock _sync = new();

    // Guarded by _sync.
    private readonly Dictionary<int, GrpcCall> _calls = [];
    private readonly FrameBuffer _output;
    private readonly MessageSender _sender;
    private bool _isSending;
    private int _nextStreamId = 1;
    private GrpcStatus _failure;

    // Used only by the reader.
    private readonly HeaderBlocks _headers = new();
    private ReceiveWindow _window;
    private Task _reader = Task.CompletedTask;

    private Http2Connection(Stream stream, string authority)
    {
        _stream = stream;
        _output = new(stream is SslStream ? "https" : "http");
        _authority = authority;
        _sender = new(_output);
    }

    /// <summary>How many streams the server allows at the same time.</summary>
    public long MaxConcurrentStreams { get; private set; } = long.MaxValue;

    /// <param name="isOneOfMany">Use little memory.</param>
    /// <exception cref="SocketException">Nothing listens at this address.</exception>
    /// <exception cref="GrpcException">The other side does not use HTTP/2.</exception>
    public static async Task<Http2Connection> ConnectAsync(
        DnsEndPoint endpoint,
        bool isOneOfMany,
        CancellationToken cancellation
    )
    {
        var stream = await Dialer.ConnectAsync(endpoint, SslApplicationProtocol.Http2, cancellation);
        try
        {
            var connection = new Http2Connection(stream, $"{endpoint.Host}:{endpoint.Port}");
            connection.Open(isOneOfMany ? SmallReceiveBufferBytes : ReceiveBufferBytes);
            await connection._settingsReceived.Task.WaitAsync(cancellation);
            return connection;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    /// <summary>All later calls have this token.</summary>
    public void UseToken(string token, bool hasDeadlines = true)
    {
        lock (_sync)
        {
            (_output.Token, _output.HasDeadlines) = (token, hasDeadlines);
        }
    }

    /// <summary>All later calls have the frames of gRPC's library for Java.</summary>
    public void ActAsJava()
    {
        lock (_sync)
        {
            _output.IsJava = true;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stream.DisposeAsync();
        await _reader;
    }

    internal void Start(GrpcCall call, string path, IMessage request, bool endStream)
    {
        GrpcStatus failure;
        lock (_sync)
        {
            failure = _failure;
            if (failure.IsOk)
            {
                call.Begin(_nextStreamId, _sender.StreamWindow);
                _nextStreamId += 2;
                _calls.Add(call.StreamId, call);
                _output.WriteHeaders(call.StreamId, _authority, path);
                _sender.Send(call, request, endStream ? FrameFlags.EndStream : FrameFlags.None);
            }
        }

        if (!failure.IsOk)
        {
            call.OnEnd(failure);
            return;
        }

        FlushUnlessReading();
    }

    internal void Send(GrpcCall call, IMessage request)
    {
        lock (_sync)
        {
            _sender.Send(call, request, FrameFlags.None);
        }

        FlushUnlessReading();
    }

    private void Open(int receiveBufferBytes)
    {
        lock (_sync)
        {
            _output.WritePreface();
            _output.WriteSettings([(Setting.EnablePush, 0), (Setting.InitialWindowSize, ReceiveWindow.Bytes)]);
            _output.WriteWindowUpdate(0, ReceiveWindow.Bytes - _sender.Window);
        }

        Flush();
        _reader = Task.Run(() => ReadAsync(new byte[receiveBufferBytes]));
    }

    /// <summary>
    /// The reader sends the requests of its callbacks together, after it has handled everything that it has received.
    /// </summary>
    private void FlushUnlessReading()
    {
        if (_reading != this)
        {
            Flush();
        }
    }

    private void Flush()
    {
        lock (_sync)
        {
            if (_isSending || _output.Length == 0 || !_failure.IsOk)
            {
                return;
            }

            _isSending = true;
        }

        _ = SendAsync();
    }

    private async Task SendAsync()
    {
        try
        {
            while (true)
            {
                ReadOnlyMemory<byte> data;
                lock (_sync)
                {
                    if (_output.Length == 0)
                    {
                        _isSending = false;
                        return;
                    }

                    data = _output.Take();
                }

                await _stream.WriteAsync(data).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (exception is IOException or ObjectDisposedException)
        {
            Fail(exception.Message);
        }
    }

    private async Task ReadAsync(byte[] buffer)
    {
        var length = 0;
        try
        {
            while (true)
            {
                var received = await _stream.ReadAsync(buffer.AsMemory(length)).ConfigureAwait(false);
                if (received == 0)
                {
                    Fail("the server closed the connection");
                    return;
                }

                length += received;
                _reading = this;
                var used = ReadFrames(buffer.AsSpan(0, length));
                _reading = null;
                buffer.AsSpan(used, length - used).CopyTo(buffer);
                length -= used;
                Flush();
            }
        }
        catch (Exception exception)
            when (exception
                    is IOException
                        or ObjectDisposedException
                        or InvalidDataException
                        or InvalidProtocolBufferException
            )
        {
            _reading = null;
            Fail(exception.Message);
        }
    }

    private void Fail(string message)
    {
        List<GrpcCall> calls;
        lock (_sync)
        {
            if (!_failure.IsOk)
            {
                return;
            }

            _failure = GrpcStatus.Unavailable(message);
            calls = [.. _calls.Values];
            _calls.Clear();
        }

        _settingsReceived.TrySetException(new GrpcException(_failure));
        foreach (var call in calls)
        {
            call.OnEnd(_failure);
        }
    }

    private int ReadFrames(ReadOnlySpan<byte> data)
    {
        var used = 0;
        while (data.Length - used >= FrameBuffer.HeaderBytes)
        {
            var header = data.Slice(used, FrameBuffer.HeaderBytes);
            var length = BinaryPrimitives.ReadInt32BigEndian(header) >>> 8;
            if (data.Length - used < FrameBuffer.HeaderBytes + length)
            {
                break;
            }

            var streamId = BinaryPrimitives.ReadInt32BigEndian(header[5..]) & int.MaxValue;
            OnFrame(
                (FrameType)header[3],
                (FrameFlags)header[4],
                streamId,
                data.Slice(used + FrameBuffer.HeaderBytes, length)
            );
            used += FrameBuffer.HeaderBytes + length;
        }

        return used;
    }

    private void OnFrame(FrameType type, FrameFlags flags, int streamId, ReadOnlySpan<byte> payload)
    {
        switch (type)
        {
            case FrameType.Data:
                OnData(flags, streamId, payload);
                break;
            case FrameType.Headers or FrameType.Continuation:
                if (_headers.Read(type, flags, payload) is { } status)
                {
                    End(streamId, status);
                }

                break;
            case FrameType.ResetStream:
                End(
                    streamId,
                    GrpcStatus.Unavailable(
                        $"the server reset the stream, error {BinaryPrimitives.ReadInt32BigEndian(payload)}"
                    )
                );
                break;
            case FrameType.Settings when !flags.HasFlag(Acknowledged):
                OnSettings(payload);
                break;
            case FrameType.Ping when !flags.HasFlag(Acknowledged):
                lock (_sync)
                {
                    _output.WriteFrame(FrameType.Ping, Acknowledged, 0, payload);
                }

                break;
            case FrameType.GoAway:
                throw new InvalidDataException(
                    $"the server closes the connection, error {BinaryPrimitives.ReadInt32BigEndian(payload[4..])}"
                );
            case FrameType.WindowUpdate:
                OnWindowUpdate(streamId, BinaryPrimitives.ReadInt32BigEndian(payload));
                break;
        }
    }

    private void OnData(FrameFlags flags, int streamId, ReadOnlySpan<byte> payload)
    {
        GrpcCall? call;
        lock (_sync)
        {
            if (_window.Receive(payload.Length) is > 0 and var grant)
            {
                _output.WriteWindowUpdate(0, grant);
            }

            if (
                _calls.TryGetValue(streamId, out call) && call.Window.Receive(payload.Length) is > 0 and var streamGrant
            )
            {
                _output.WriteWindowUpdate(streamId, streamGrant);
            }
        }

        call?.OnData(flags.HasFlag(FrameFlags.Padded) ? payload[1..^payload[0]] : payload);
        if (flags.HasFlag(FrameFlags.EndStream))
        {
            End(streamId, GrpcStatus.Unavailable("the server ended the call without a status"));
        }
    }

    private void OnSettings(ReadOnlySpan<byte> payload)
    {
        lock (_sync)
        {
            for (; payload.Length >= 6; payload = payload[6..])
            {
                var value = BinaryPrimitives.ReadUInt32BigEndian(payload[2..]);
                switch ((Setting)BinaryPrimitives.ReadUInt16BigEndian(payload))
                {
                    case Setting.InitialWindowSize:
                        foreach (var call in _calls.Values)
                        {
                            call.SendWindow += (int)value - _sender.StreamWindow;
                        }

                        _sender.StreamWindow = (int)value;
                        break;
                    case Setting.HeaderTableSize:
                        _output.LimitHeaderTable(value);
                        break;
                    case Setting.MaxConcurrentStreams:
                        MaxConcurrentStreams = value;
                        break;
                }
            }

            _output.WriteFrame(FrameType.Settings, Acknowledged, 0, []);
            _sender.SendWaiting();
        }

        _settingsReceived.TrySetResult();
    }

    private void OnWindowUpdate(int streamId, int bytes)
    {
        lock (_sync)
        {
            if (streamId == 0)
            {
                _sender.Window += bytes;
            }
            else if (_calls.TryGetValue(streamId, out var call))
            {
                call.SendWindow += bytes;
            }

            _sender.SendWaiting();
        }
    }

    private void End(int streamId, GrpcStatus status)
    {
        GrpcCall? call;
        lock (_sync)
        {
            if (!_calls.Remove(streamId, out call))
            {
                return;
            }

            call.IsOver = true;
            _sender.SendWaiting();
        }

        call.OnEnd(status);
    }
}

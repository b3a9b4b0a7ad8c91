using System.Buffers.Binary;

namespace Concord.ZooKeeper;

/// <param name="Body">What follows the header; empty with an error.</param>
internal readonly record struct ZooKeeperAnswer(ZooKeeperError Error, ReadOnlyMemory<byte> Body);

/// <summary>Sends and receives frames. It also sends pings, so that the server does not end the session.</summary>
internal sealed class ZooKeeperSession : IAsyncDisposable
{
    /// <summary>
    /// Servers send at most 1 MiB by default. This limit leaves room for those with a greater jute.maxbuffer.
    /// </summary>
    private const int AnswerBytesMax = 16 * 1024 * 1024;

    /// <summary>The limit while no caller waits. It is enough for signing in and for pings.</summary>
    private const int ShortAnswerBytesMax = 1024;

    /// <summary>Number, transaction and error.</summary>
    private const int HeaderBytes = 16;

    /// <summary>The ids of requests that do not come from a caller.</summary>
    private const int NoticeId = -1;
    private const int PingId = -2;
    private const int AuthId = -4;

    /// <summary>How long to wait for a server that does not take the last message.</summary>
    private static readonly TimeSpan CloseTimeLimit = TimeSpan.FromSeconds(1);

    private readonly Stream _stream;
    private readonly TimeSpan _pause;
    private readonly SemaphoreSlim _writing = new(1);
    private readonly CancellationTokenSource _ending = new();
    private readonly Queue<(int Id, TaskCompletionSource<ZooKeeperAnswer> Waiting)> _asked = new();
    private Task _work = Task.CompletedTask;
    private int _lastId;
    private long _bytesLeft = long.MaxValue;
    private Exception? _end;

    /// <param name="timeout">The session timeout that the server has granted.</param>
    private ZooKeeperSession(Stream stream, TimeSpan timeout) => (_stream, _pause) = (stream, timeout / 3);

    public static async Task<ZooKeeperSession> OpenAsync(
        Stream stream,
        TimeSpan timeout,
        byte[]? digest,
        CancellationToken cancellation
    )
    {
        ArgumentNullException.ThrowIfNull(stream);
        try
        {
            await stream.WriteAsync(Connect(timeout), cancellation).ConfigureAwait(false);
            var session = new ZooKeeperSession(
                stream,
                Granted(await ReadFrameAsync(stream, null, cancellation).ConfigureAwait(false))
            );
            if (digest is not null)
            {
                await stream.WriteAsync(Auth(digest), cancellation).ConfigureAwait(false);
                var (_, answer) = Header(await ReadFrameAsync(stream, null, cancellation).ConfigureAwait(false));
                if (answer.Error != ZooKeeperError.None)
                {
                    throw new ZooKeeperException(answer.Error, "/");
                }
            }

            session._work = Task.WhenAll(session.ListenAsync(), session.PingAsync());
            return session;
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <exception cref="IOException">
    /// The connection is lost. It is unknown whether the server has executed the request.
    /// </exception>
    public async Task<ZooKeeperAnswer> AskAsync(RequestType type, Action<JuteWriter> write)
    {
        var waiting = new TaskCompletionSource<ZooKeeperAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        var size = 0;

        // Answers come in the order of requests, so the queue must have the order of the wire.
        await _writing.WaitAsync(_ending.Token).ConfigureAwait(false);
        try
        {
            _lastId = _lastId == int.MaxValue ? 1 : _lastId + 1;
            var request = Request(_lastId, type, write);
            size = request.Length - sizeof(int);
            if (Expect(_lastId, waiting))
            {
                await _stream.WriteAsync(request, _ending.Token).ConfigureAwait(false);
            }
        }
        catch (IOException error)
        {
            // All waiting callers get the error, also this one.
            End(error);
        }
        finally
        {
            _writing.Release();
        }

        try
        {
            return await waiting.Task.ConfigureAwait(false);
        }
        catch (IOException error) when (size > ZooKeeperSizeException.BytesUsual)
        {
            throw new ZooKeeperSizeException(size, error);
        }
    }

    /// <inheritdoc cref="ZooKeeperClient.LimitAnswers"/>
    public void LimitAnswers(long bytes) => Volatile.Write(ref _bytesLeft, bytes);

    /// <summary>Counts memory that an answer is about to take.</summary>
    /// <exception cref="ZooKeeperLimitException">There is no room for it.</exception>
    public void Count(long bytes)
    {
        if (Interlocked.Add(ref _bytesLeft, -bytes) < 0)
        {
            throw new ZooKeeperLimitException();
        }
    }

    /// <summary>Closes the session, so that the server does not wait for its time-out.</summary>
    public async ValueTask DisposeAsync()
    {
        _ending.CancelAfter(CloseTimeLimit);
        try
        {
            if (_end is null && await _writing.WaitAsync(0).ConfigureAwait(false))
            {
                await _stream
                    .WriteAsync(Request(0, RequestType.CloseSession, static _ => { }), _ending.Token)
                    .ConfigureAwait(false);
            }
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            // The connection is lost. The server ends the session by itself.
        }

        await _ending.CancelAsync().ConfigureAwait(false);
        await _stream.DisposeAsync().ConfigureAwait(false);
        await _work.ConfigureAwait(false);
        _ending.Dispose();
        _writing.Dispose();
    }

    private async Task ListenAsync()
    {
        try
        {
            while (true)
            {
                var (id, answer) = Header(await ReadFrameAsync(_stream, this, _ending.Token).ConfigureAwait(false));
                if (id is NoticeId or PingId)
                {
                    continue;
                }

                (int Id, TaskCompletionSource<ZooKeeperAnswer> Waiting) next;
                lock (_asked)
                {
                    // The caller stays in the queue, so that it fails with the others when the session ends.
                    if (!_asked.TryPeek(out next) || next.Id != id)
                    {
                        throw new ZooKeeperProtocolException($"an answer to {id}, which is not the next open request");
                    }

                    _asked.Dequeue();
                }

                next.Waiting.SetResult(answer);
            }
        }
        catch (Exception error)
        {
            // All waiting and later callers get the error.
            End(error);
        }
    }

    private async Task PingAsync()
    {
        try
        {
            using var timer = new PeriodicTimer(_pause);
            while (await timer.WaitForNextTickAsync(_ending.Token).ConfigureAwait(false))
            {
                await _writing.WaitAsync(_ending.Token).ConfigureAwait(false);
                try
                {
                    await _stream
                        .WriteAsync(Request(PingId, RequestType.Ping, static _ => { }), _ending.Token)
                        .ConfigureAwait(false);
                }
                finally
                {
                    _writing.Release();
                }
            }
        }
        catch (Exception error)
        {
            End(error);
        }
    }

    /// <summary>False if the session has ended; the caller has got the error.</summary>
    private bool Expect(int id, TaskCompletionSource<ZooKeeperAnswer> waiting)
    {
        lock (_asked)
        {
            if (_end is null)
            {
                _asked.Enqueue((id, waiting));
                return true;
            }
        }

        waiting.SetException(_end);
        return false;
    }

    private void End(Exception error)
    {
        lock (_asked)
        {
            _end ??= error;
            while (_asked.TryDequeue(out var next))
            {
                next.Waiting.SetException(_end);
            }
        }
    }

    private static ReadOnlyMemory<byte> Connect(TimeSpan timeout)
    {
        var writer = new JuteWriter();
        writer.Int(0); // the version of the protocol
        writer.Long(0); // the last transaction seen
        writer.Int((int)timeout.TotalMilliseconds);
        writer.Long(0); // a new session …
        writer.Bytes(new byte[16]); // … has no password yet
        writer.Flag(false); // only with servers that take writes
        return writer.Frame;
    }

    private static TimeSpan Granted(byte[] frame)
    {
        var reader = new JuteReader(frame);
        reader.Int();
        var milliseconds = reader.Int();
        return milliseconds > 0
            ? TimeSpan.FromMilliseconds(milliseconds)
            : throw new ZooKeeperProtocolException("the server has granted no session");
    }

    private static ReadOnlyMemory<byte> Auth(byte[] digest) => Request(AuthId, RequestType.Auth, writer =>
        {
            writer.Int(0);
            writer.Text("digest");
            writer.Bytes(digest);
        });

    private static ReadOnlyMemory<byte> Request(int id, RequestType type, Action<JuteWriter> write)
    {
        var writer = new JuteWriter();
        writer.Int(id);
        writer.Int((int)type);
        write(writer);
        return writer.Frame;
    }

    private static (int Id, ZooKeeperAnswer Answer) Header(byte[] frame)
    {
        var reader = new JuteReader(frame);
        var id = reader.Int();
        reader.Long();
        return (id, new((ZooKeeperError)reader.Int(), frame.AsMemory(HeaderBytes)));
    }

    private bool IsAsking()
    {
        lock (_asked)
        {
            return _asked.Count > 0;
        }
    }

    /// <param name="session">Null while it is being opened.</param>
    private static async Task<byte[]> ReadFrameAsync(
        Stream stream,
        ZooKeeperSession? session,
        CancellationToken cancellation
    )
    {
        var length = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(length, cancellation).ConfigureAwait(false);
        var count = BinaryPrimitives.ReadInt32BigEndian(length);
        var asking = session?.IsAsking() == true ? session : null;
        var most = asking is null ? ShortAnswerBytesMax : AnswerBytesMax;
        if (count < 0 || count > most)
        {
            throw new ZooKeeperProtocolException($"an answer of {(uint)count} bytes; the limit is {most}");
        }

        asking?.Count(count);
        var frame = new byte[count];
        await stream.ReadExactlyAsync(frame, cancellation).ConfigureAwait(false);
        return frame;
    }
}

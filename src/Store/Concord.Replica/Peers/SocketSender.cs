using System.Net.Sockets;

namespace Concord.Replica.Peers;

/// <summary>
/// A sender with a thread that keeps a connection and sends many queued messages in one write. While that thread
/// sleeps, the caller sends short messages itself, because waking the thread would cost more.
/// </summary>
internal sealed class SocketSender : PeerSender
{
    private static readonly TimeSpan SuspicionInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// How long <see cref="Dispose"/> waits for the last messages to be sent. A local network needs a few milliseconds.
    /// </summary>
    private static readonly TimeSpan LastWordsTime = TimeSpan.FromMilliseconds(200);

    /// <summary>A caller sends at most this much itself, because a turn of the replica waits meanwhile.</summary>
    private const int HereBytesMax = 32 << 10;

    /// <summary>A write ends after this size. A leader would otherwise copy its whole queue for each member.</summary>
    private const int WriteBytes = 256 << 10;

    private readonly Thread _thread;
    private readonly CancellationTokenSource _stop = new();
    private readonly FrameBuffer _frames = new();
    private bool _isSleeping;

    /// <summary>Other threads may use the connection while they hold the lock and its own thread sleeps.</summary>
    private PeerConnection? _connection;

    /// <summary>Another thread could not finish its send.</summary>
    private bool _hasRest;

    /// <summary>The send of another thread has failed, so the connection must end.</summary>
    private Exception? _failure;

    /// <summary>
    /// Until this time the thread checks again and again whether the other side has closed the connection. 0 if no
    /// check is needed.
    /// </summary>
    private long _suspectUntil;

    public SocketSender(PeerRoute route)
        : base(route)
    {
        _thread = new Thread(Run) { IsBackground = true, Name = $"concord to {route.Member}" };
        _thread.Start();
    }

    /// <summary>It costs nothing if the queue is empty or the thread is already sending.</summary>
    public override void Flush()
    {
        if (Volatile.Read(ref _isSleeping))
        {
            lock (Gate)
            {
                if (_isSleeping && HasWaiting && !TrySendHere())
                {
                    _isSleeping = false;
                    Monitor.Pulse(Gate);
                }
            }
        }
    }

    public override void Suspect()
    {
        lock (Gate)
        {
            _suspectUntil = Environment.TickCount64 + (long)SuspicionTime.TotalMilliseconds;
            _isSleeping = false;
            Monitor.Pulse(Gate);
        }
    }

    public override void Dispose()
    {
        bool hasMore;
        lock (Gate)
        {
            IsEnding = true;
            hasMore = IsConnected;
            Monitor.Pulse(Gate);
        }

        if (hasMore && Thread.CurrentThread != _thread)
        {
            _thread.Join(LastWordsTime);
        }

        _stop.Cancel();
        if (Thread.CurrentThread != _thread)
        {
            _thread.Join();
        }

        _stop.Dispose();
    }

    public override void DisposeSoon() =>
        ThreadPool.UnsafeQueueUserWorkItem(static sender => sender.Dispose(), this, preferLocal: false);

    /// <summary>Sends a few messages on the caller's thread. False if the sender's thread has work now.</summary>
    private bool TrySendHere()
    {
        if (!SendingStream.CanWriteWithoutWaiting || IsMoved || WaitingBytes > HereBytesMax || !TryTake())
        {
            return false;
        }

        EncodeTaken();
        try
        {
            _hasRest = !_connection!.SendWithoutWaiting(_frames);
            Route.Traffic.Sent(_frames.Written.Length);
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            (_hasRest, _failure) = (true, error);
        }

        _frames.Clear();
        return !_hasRest;
    }

    private void EncodeTaken()
    {
        foreach (var message in Taken)
        {
            PeerCodec.Encode(message, _frames);
        }

        Taken.Clear();
    }

    private void Run()
    {
        while (!IsEnding)
        {
            using var connection = Connect();
            if (connection is null)
            {
                _stop.Token.WaitHandle.WaitOne(NextPause(Random.Shared.NextDouble()));
                continue;
            }

            using var ending = connection.EndWith(_stop.Token);
            try
            {
                SendAll(connection);
            }
            catch (Exception error) when (error is IOException or SocketException or ObjectDisposedException)
            {
                _frames.Clear();
                Lost(error);
            }
        }
    }

    private PeerConnection? Connect()
    {
        foreach (var url in BeginRound())
        {
            try
            {
                var connection = PeerConnection.Open(new(url), Hello, Route.Options, _stop.Token);
                lock (Gate)
                {
                    _suspectUntil = 0;
                }

                Connected(url, connection.Version, connection.Release);
                return connection;
            }
            catch (Exception error) when (error is IOException or SocketException or ObjectDisposedException)
            {
                Failed(url, error);
            }
            catch (OperationCanceledException)
            {
                return null;
            }
        }

        return null;
    }

    private void SendAll(PeerConnection connection)
    {
        (_connection, _hasRest, _failure) = (connection, false, null);
        while (Take(connection))
        {
            if (_failure is { } failure)
            {
                throw new IOException(failure.Message, failure);
            }

            _hasRest = false;
            connection.SendRest();
            for (var i = 0; i < Taken.Count; i++)
            {
                PeerCodec.Encode(Taken[i], _frames);
                if (_frames.Length >= WriteBytes || i == Taken.Count - 1)
                {
                    connection.Send(_frames);
                    Route.Traffic.Sent(_frames.Written.Length);
                    _frames.Clear();
                }
            }

            Taken.Clear();
        }
    }

    /// <summary>Waits for messages. False if the sender is stopping.</summary>
    private bool Take(PeerConnection connection)
    {
        lock (Gate)
        {
            while (!TryTake() && !_hasRest)
            {
                if (IsEnding)
                {
                    return false;
                }

                if (IsMoved)
                {
                    throw new PeerProtocolException("the member has another address now");
                }

                var isSuspect = _suspectUntil > Environment.TickCount64;
                if (isSuspect && connection.IsClosed)
                {
                    throw new PeerProtocolException("the other side closed the connection");
                }

                _isSleeping = true;
                Monitor.Wait(Gate, isSuspect ? SuspicionInterval : Timeout.InfiniteTimeSpan);
                _isSleeping = false;
            }

            return true;
        }
    }
}

using System.Net.Sockets;

namespace Concord.Replica.Peers;

/// <summary>A sender with a thread that keeps a connection and sends all queued messages in one write.</summary>
internal sealed class SocketSender : PeerSender
{
    private static readonly TimeSpan SuspicionInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// How long <see cref="Dispose"/> waits for the last messages to be sent. A local network needs a few milliseconds.
    /// </summary>
    private static readonly TimeSpan LastWordsTime = TimeSpan.FromMilliseconds(200);

    private readonly Thread _thread;
    private readonly CancellationTokenSource _stop = new();
    private readonly FrameBuffer _frames = new();
    private bool _isSleeping;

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

    /// <summary>Wakes the thread. It costs nothing if the queue is empty or the thread is already sending.</summary>
    public override void Flush()
    {
        if (Volatile.Read(ref _isSleeping))
        {
            lock (Gate)
            {
                if (_isSleeping && HasWaiting)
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

                Connected(url, connection.Version);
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
        while (Take(connection))
        {
            foreach (var message in Taken)
            {
                Encode(message, _frames);
            }

            Taken.Clear();
            connection.Send(_frames);
            Route.Traffic.Sent(_frames.Written.Length);
            _frames.Clear();
        }
    }

    /// <summary>Waits for messages. False if the sender is stopping.</summary>
    private bool Take(PeerConnection connection)
    {
        lock (Gate)
        {
            while (!TryTake())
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

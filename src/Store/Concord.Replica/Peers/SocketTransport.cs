using System.Net;
using System.Net.Sockets;
using Concord.Raft;

namespace Concord.Replica.Peers;

/// <summary>The transport of a server: each connection has a socket and a thread with blocking calls.</summary>
internal sealed class SocketTransport : IPeerTransport
{
    private readonly PeerOptions _options;
    private readonly PeerListener _listener;

    /// <summary>Binds the addresses. Connections are accepted after <see cref="Start"/>.</summary>
    /// <param name="snapshot">Receives a snapshot from a connection, on its thread.</param>
    /// <exception cref="SocketException">An address cannot be bound.</exception>
    public SocketTransport(PeerOptions options, Action<MemberId, PeerConnection> snapshot, PeerLog events)
    {
        _options = options;
        _listener = new(options, snapshot, events);
    }

    public IReadOnlyList<IPEndPoint> Endpoints => _listener.Endpoints;

    /// <summary>Returns the callback that gives the frames of a connection to a receiver until it has enough.</summary>
    public static Action<MemberId, PeerConnection> Feeding(SnapshotReceiver receiver) =>
        (from, connection) =>
        {
            using var transfer = receiver.Begin(from, connection);
            var answer = new FrameBuffer();
            for (var isMore = true; isMore; answer.Clear())
            {
                isMore = transfer.Take(connection.Reader, answer);
                if (answer.Length > 0)
                {
                    connection.Send(answer);
                }
            }
        };

    public void Start(PeerNetwork network) => _listener.Start(network);

    public PeerSender Connect(PeerRoute route) => new SocketSender(route);

    public void Send(SnapshotUpload upload)
    {
        var thread = new Thread(() => Run(upload))
        {
            IsBackground = true,
            Name = "concord snapshot out",
            Priority = ThreadPriority.BelowNormal,
        };
        try
        {
            thread.Start();
        }
        catch (OutOfMemoryException error)
        {
            // The system has no thread left. Raft tries again.
            _ = upload.Fail(error);
            upload.Dispose();
        }
    }

    public void Close(IReadOnlySet<MemberId> members) => _listener.Close(members);

    public void Dispose() => _listener.Dispose();

    private void Run(SnapshotUpload upload)
    {
        while (!upload.Stop.IsCancellationRequested)
        {
            try
            {
                SendOnce(upload);
                break;
            }
            catch (Exception error) when (SnapshotUpload.IsExpected(error))
            {
                if (upload.Fail(error) is not { } pause)
                {
                    break;
                }

                upload.Stop.WaitHandle.WaitOne(pause);
            }
        }

        upload.Dispose();
    }

    private void SendOnce(SnapshotUpload upload)
    {
        using var connection = Open(upload.Begin(), upload.Hello, upload.Stop);
        using var ending = connection.EndWith(upload.Stop);
        var frames = new FrameBuffer();
        upload.WriteOffer(frames);
        connection.Send(frames);
        if (!upload.ReadAnswer(connection.Reader))
        {
            return;
        }

        for (var isMore = true; isMore; )
        {
            if (upload.Pause is var pause && pause > TimeSpan.FromMilliseconds(1))
            {
                upload.Stop.WaitHandle.WaitOne(pause);
            }

            frames.Clear();
            isMore = upload.WriteNext(frames);
            connection.Send(frames);
        }

        connection.ReadWithin(SnapshotFrames.ConfirmTimeout);
        upload.ReadConfirmation(connection.Reader);
    }

    private PeerConnection Open(IReadOnlyList<string> urls, PeerHello hello, CancellationToken stop)
    {
        for (var i = 0; ; i++)
        {
            try
            {
                return PeerConnection.Open(new(urls[i]), hello, _options, stop);
            }
            catch (Exception error) when (error is IOException or SocketException && i + 1 < urls.Count)
            {
                // The next address may work. The failure of the last one is reported.
            }
        }
    }
}

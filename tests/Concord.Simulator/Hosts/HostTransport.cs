using System.Net.Sockets;
using Concord.Raft;
using Concord.Replica.Peers;
using Concord.Simulator.Runs;

namespace Concord.Simulator.Hosts;

/// <summary>
/// Takes the place of the sockets and threads below the real <see cref="PeerNetwork"/>. It opens and accepts simulated
/// connections, and gives their frames to the code of the server.
/// </summary>
internal sealed class HostTransport(HostProcess process, PeerOptions options, SnapshotReceiver snapshots, Dice dice)
    : IPeerTransport
{
    private readonly List<HostConnection> _opened = [];
    private readonly List<HostConnection> _accepted = [];
    private PeerNetwork? _network;

    private SimulatedHost Host => process.Host;

    private Simulation World => process.World;

    public void Start(PeerNetwork network) => _network = network;

    public PeerSender Connect(PeerRoute route) => new HostSender(process, this, dice, route);

    public void Send(SnapshotUpload upload) => new HostUpload(process, this, upload).Start();

    public void Close(IReadOnlySet<MemberId> members) =>
        _accepted.FindAll(one => members.Contains(new((ulong)one.There))).ForEach(static one => one.Dispose());

    /// <summary>The process has ended, and the operating system closes its connections.</summary>
    public void Dispose()
    {
        _opened.ForEach(static one => one.Dispose());
        _accepted.ForEach(static one => one.Dispose());
    }

    /// <summary>Connects and sends the hello. A failure ends the connection, with the error of a real socket.</summary>
    /// <param name="welcomed">Gets the protocol version when the other member has accepted the connection.</param>
    public HostConnection Open(string url, PeerHello hello, Action<int> welcomed)
    {
        var other = World.Hosts.First(host => host.Url == url);
        var connection = Keep(_opened, new(process, dice, other.Number, hello.Lane));
        bool isWelcomed = false;
        connection.Received = reader =>
        {
            var version = PeerWelcome.Read(reader).Version;
            isWelcomed = true;
            welcomed(version);
        };
        process.After(dice.Around(World.RunSettings.Network.DelayMean), Reach);
        return connection;

        void Reach()
        {
            if (connection.IsClosed)
            {
                return;
            }

            if (
                World.Network.Link(Host.Number, other.Number).IsCut
                || World.Network.Link(other.Number, Host.Number).IsCut
            )
            {
                process.After(options.ConnectTimeout, TimeOut);
            }
            else if (other.Process?.Transport is { _network: not null } port)
            {
                port.Accept(connection);
                var frame = World.Wire.Empty();
                hello.Encode(frame);
                connection.Send(frame);
                process.After(options.HandshakeTimeout, TimeOut);
            }
            else
            {
                connection.Close(new SocketException((int)SocketError.ConnectionRefused));
            }
        }

        void TimeOut()
        {
            if (!isWelcomed)
            {
                connection.Close(new SocketException((int)SocketError.TimedOut));
            }
        }
    }

    private static HostConnection Keep(List<HostConnection> connections, HostConnection connection)
    {
        connections.RemoveAll(static one => one.IsClosed);
        connections.Add(connection);
        return connection;
    }

    private void Accept(HostConnection opened)
    {
        var connection = Keep(_accepted, opened.AcceptedBy(process, dice));
        connection.Received = reader => Greet(connection, reader);
    }

    private void Greet(HostConnection connection, FrameReader first)
    {
        _ = first.TryRead(out var payload, PeerHello.BytesMax);
        var hello = PeerHello.Decode(payload);
        var answer = World.Wire.Empty();
        var lane = _network!.Greet(hello, hello.Name, answer);
        connection.Send(answer);
        switch (lane)
        {
            case PeerConnectionKind.Messages:
                connection.Received = reader => _network.Receive(hello.From, reader);
                connection.Ended = reason => _network.Ended(hello.From, reason.Message);
                break;
            case PeerConnectionKind.Snapshot:
                ReceiveSnapshot(hello.From, connection);
                break;
            default:
                connection.Dispose();
                break;
        }
    }

    private void ReceiveSnapshot(MemberId from, HostConnection connection)
    {
        var transfer = snapshots.Begin(from, connection);
        int untilBreak = World.Nemesis.FramesUntilBreak();
        World.Nemesis.DelayAnswers(Host.Number, connection.There);
        connection.Ended = _ => transfer.Dispose();
        connection.Received = reader =>
        {
            var answer = World.Wire.Empty();
            bool isMore = transfer.Take(reader, answer);
            if (--untilBreak == 0)
            {
                connection.Break();
            }

            connection.Send(answer);
            if (!isMore)
            {
                connection.Dispose();
            }
        };
    }
}
